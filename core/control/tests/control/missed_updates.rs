//! Updates in place that shorten the wait for `stop_on_client_after`, and that a client may not have received.

use control::Event;
use model::{Disconnect, EphemeralDisk, Job, Nanos};
use testkit::node_id;

use crate::cut_off::{assert_waits, fall_silent, fenced, lose, purge};
use crate::returns::{BOTH, SECOND, play, start, update};
use crate::twins::Twins;

type Change = fn(&mut Twins);

const CHANGES: [(&str, Change); 2] = [("shorter", shorten), ("none", remove)];

fn shorten(twins: &mut Twins) {
    twins.job.task_groups[0].disconnect =
        Some(Disconnect { stop_on_client_after: Some(Nanos::from_secs(10)), ..Disconnect::default() });
    twins.submit();
}

fn remove(twins: &mut Twins) {
    twins.job.task_groups[0].disconnect = None;
    twins.submit();
}

/// A service of which no version becomes stable, so that all are pruned in their turn.
fn without_deployments() -> Job {
    let mut job = fenced(1);
    update(&mut job).max_parallel = 0;
    job
}

#[test]
fn a_shorter_time_or_none_counts_only_once_the_client_has_it() {
    for (case, change) in CHANGES {
        let (mut twins, _) = start(fenced(1));
        change(&mut twins);
        assert_waits(&mut twins, case);

        let (mut twins, _) = start(fenced(1));
        change(&mut twins);
        play(&mut twins, &BOTH, 10);
        play(&mut twins, &SECOND, 100);
        assert_eq!(twins.homes(), [(0, node_id(2))], "{case}");
    }
}

#[test]
fn the_longest_of_several_missed_times_counts() {
    let (mut twins, _) = start(fenced(1));
    shorten(&mut twins);
    remove(&mut twins);
    assert_waits(&mut twins, "shortened, then removed");
}

#[test]
fn the_earlier_time_outlasts_being_unknown() {
    let (mut twins, _) = start(fenced(1));
    let after = Some(Nanos::from_secs(10));
    twins.job.task_groups[0].disconnect =
        Some(Disconnect { stop_on_client_after: after, replace: Some(false), ..Disconnect::default() });
    twins.submit();
    assert_waits(&mut twins, "replace = false");
}

#[test]
fn the_earlier_time_outlasts_a_purge() {
    for (case, change) in CHANGES {
        for moment in ["before the silence is noticed", "in the grace", "when lost"] {
            let (mut twins, originals) = start(fenced(1));
            change(&mut twins);
            match moment {
                "in the grace" => fall_silent(&mut twins),
                "when lost" => lose(&mut twins, &originals[0]),
                _ => {}
            }
            purge(&mut twins);
            twins.cluster.send(Event::ForceGc);
            twins.submit();
            lose(&mut twins, &originals[0]);
            twins.cluster.fail_over(Nanos::ZERO);
            assert_waits(&mut twins, &format!("{case}, {moment}"));
        }
    }
}

#[test]
fn the_earlier_time_outlasts_its_version() {
    for (case, change) in CHANGES {
        for is_lost in [false, true] {
            let (mut twins, originals) = start(without_deployments());
            change(&mut twins);
            if is_lost {
                lose(&mut twins, &originals[0]);
            }
            for priority in 60..68 {
                twins.job.priority = priority;
                twins.submit();
            }
            twins.cluster.send(Event::ForceGc);
            assert!(twins.cluster.state.job_version(&twins.key(), 0).is_none());
            lose(&mut twins, &originals[0]);
            twins.cluster.fail_over(Nanos::ZERO);
            assert_waits(&mut twins, &format!("{case}, lost: {is_lost}"));
        }
    }
}

#[test]
fn a_shortening_holds_back_neither_a_reschedule_nor_the_end_of_its_job() {
    let (mut twins, originals) = start(without_deployments());
    shorten(&mut twins);
    twins.end(&originals[0], true);
    play(&mut twins, &BOTH, 60);
    assert_eq!(twins.live().len(), 1);

    remove(&mut twins);
    twins.stop();
    assert_eq!(twins.cluster.state.job(&twins.key()).unwrap().status, "dead");
    twins.cluster.send(Event::ForceGc);
    assert_eq!(twins.cluster.state.evals_of_job(&twins.key()).count(), 0);
}

#[test]
fn an_heir_that_is_lost_before_it_starts_does_not_shorten_its_predecessors_wait() {
    let mut job = fenced(1);
    job.task_groups[0].ephemeral_disk = Some(EphemeralDisk { sticky: true, migrate: false, size_mb: 300 });
    let (mut twins, _) = start(job);
    twins.job.task_groups[0].tasks[0].env.insert("VERSION".to_owned(), "2".to_owned());
    shorten(&mut twins);
    assert_waits(&mut twins, "stopping");
}
