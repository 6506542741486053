//! Jumps of the leader's date. The simulation's world `clocks` combines them with everything else.

use control::Event;
use model::{DeploymentStatus, Nanos};

use crate::twins::Twins;

const YEAR: i64 = 365 * 24 * 60;

/// A cluster of our decade with a job.
fn running(job: model::Job) -> Twins {
    let mut twins = Twins::run(1, job);
    twins.cluster.jump(Nanos::from_mins(25 * YEAR));
    twins
}

#[test]
fn a_jump_ahead_cuts_no_drain_short() {
    let mut twins = running(testkit::batch_job("work"));
    twins.drain(testkit::node_id(0), true);

    twins.cluster.jump(Nanos::from_mins(YEAR));
    twins.cluster.pass(Nanos::from_mins(59));
    assert!(!twins.live().is_empty());
    twins.cluster.pass(Nanos::from_mins(2));
    assert!(twins.live().is_empty());
}

#[test]
fn a_deployment_fails_at_its_deadline_whichever_way_the_date_jumps() {
    for minutes in [YEAR, -YEAR] {
        let mut twins = running(testkit::job("web"));
        twins.edit();
        let status = |twins: &Twins| twins.cluster.state.latest_deployment(&twins.key()).unwrap().status;

        twins.cluster.jump(Nanos::from_mins(minutes));
        twins.cluster.pass(Nanos::from_mins(9));
        assert_eq!(status(&twins), DeploymentStatus::Running);
        twins.cluster.pass(Nanos::from_mins(2));
        assert_eq!(status(&twins), DeploymentStatus::Failed);
    }
}

#[test]
fn the_date_is_rewound_only_when_all_servers_know_how() {
    let mut twins = running(testkit::job("web"));
    twins.edit();
    let cluster = &mut twins.cluster;
    cluster.send(Event::AllKnow { level: 2 });

    cluster.jump(Nanos::from_mins(-YEAR));
    cluster.pass(Nanos::from_mins(1));
    assert!(cluster.state.now > cluster.now);

    cluster.send(Event::AllKnow { level: 3 });
    cluster.pass(Nanos::from_mins(1));
    assert!(cluster.state.now <= cluster.now);
}

#[test]
fn neither_skew_nor_a_moment_in_the_past_nor_a_lost_clock_rewinds_the_date() {
    for (minutes, lasting_secs) in [(1, 30), (YEAR, 5), (50 * YEAR, 600)] {
        let mut twins = running(testkit::job("web"));
        twins.edit();

        twins.cluster.jump(Nanos::from_mins(-minutes));
        twins.cluster.pass(Nanos::from_secs(lasting_secs));
        twins.cluster.jump(Nanos::from_mins(minutes));
        twins.cluster.pass(Nanos::from_mins(1));
        assert_eq!(twins.cluster.state.level, 0, "{minutes}");
    }
}

#[test]
fn a_leader_does_not_rewind_the_date_against_the_other_servers() {
    let mut twins = running(testkit::job("web"));
    twins.edit();
    let cluster = &mut twins.cluster;
    cluster.jump(Nanos::from_mins(-YEAR));

    for is_outvoted in [true, false] {
        cluster.send(Event::ClocksCompared { is_outvoted });
        cluster.pass(Nanos::from_mins(1));
        assert_eq!(cluster.state.now > cluster.now, is_outvoted);
    }
}
