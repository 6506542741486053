//! The server setting `job_tracked_versions`.

use control::{Event, ServerOptions};
use state::State;

use crate::cluster::Cluster;
use crate::servers::{counted, register};

/// Registers ten versions of a job and returns how many are kept.
fn versions_kept(cluster: &mut Cluster, id: &str) -> usize {
    for count in 1..=10 {
        let eval = cluster.state.index;
        register(cluster, counted(id, count), eval);
    }
    cluster.state.job_versions(&testkit::job(id).key()).count()
}

#[test]
fn the_setting_of_the_current_leader_applies() {
    let mut state = State::new();
    for (id, tracked_versions) in [("a", 9), ("b", 1), ("c", 6)] {
        let mut cluster =
            Cluster::on(state, 0, ServerOptions { tracked_versions, ..ServerOptions::default() });
        assert_eq!(versions_kept(&mut cluster, id), tracked_versions);

        let mut saved = Vec::new();
        cluster.state.write_snapshot(&mut saved).unwrap();
        state = State::read_snapshot(&mut saved.as_slice()).unwrap();
        assert_eq!(state.tracked_versions, tracked_versions);
    }
}

#[test]
fn the_setting_waits_until_every_server_is_upgraded() {
    let options = ServerOptions { tracked_versions: 9, known: 1, ..ServerOptions::default() };
    let mut cluster = Cluster::with_options(0, options);
    assert_eq!((versions_kept(&mut cluster, "before"), cluster.state.level), (6, 0));

    cluster.send(Event::AllKnow { level: 2 });
    assert_eq!((versions_kept(&mut cluster, "after"), cluster.state.level), (9, 2));
}

#[test]
fn the_default_does_not_prevent_a_downgrade() {
    assert_eq!(Cluster::new(0).state.level, 0);
}
