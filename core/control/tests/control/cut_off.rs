//! Clients that stop their allocations by themselves once they have lost their servers (`stop_on_client_after`).

use std::sync::Arc;

use control::Event;
use control::request::{self, DeregisterJob, StopAlloc};
use model::{
    Alloc, ClientStatus, DeploymentStatus, Disconnect, EphemeralDisk, Eval, EvalId, Job, Lifecycle,
    LifecycleHook, Nanos, Periodic,
};
use state::Command;
use state::storage::DiskOutlook;
use testkit::node_id;

use crate::returns::{BOTH, SECOND, last_deployment, play, start, update};
use crate::servers::{counted, stop, try_register};
use crate::twins::Twins;

/// A service that its client stops after five minutes.
pub(crate) fn fenced(count: i64) -> Job {
    let mut job = counted("db", count);
    job.task_groups[0].disconnect =
        Some(Disconnect { stop_on_client_after: Some(Nanos::from_mins(5)), ..Disconnect::default() });
    job
}

/// Adds a copy of the job's task with a lifecycle hook.
pub(crate) fn add_hook(job: &mut Job, name: &str, hook: LifecycleHook) {
    let mut task = job.task_groups[0].tasks[0].clone();
    name.clone_into(&mut task.name);
    task.lifecycle = Some(Lifecycle { hook: hook.into(), ..Lifecycle::default() });
    job.task_groups[0].tasks.push(task);
}

/// Lets time pass in which some clients are heard, but report nothing.
pub(crate) fn idle(twins: &mut Twins, nodes: &[u64], seconds: i64) {
    for _ in 0..seconds {
        twins.cluster.send(Event::Pings(nodes.iter().copied().map(node_id).collect()));
        twins.cluster.pass(Nanos::from_secs(1));
    }
}

/// Lets the first client be silent until it is within its grace.
pub(crate) fn fall_silent(twins: &mut Twins) {
    while !twins.node(node_id(1)).awaited {
        play(twins, &SECOND, 1);
    }
}

pub(crate) fn stop_alloc(twins: &mut Twins, alloc: &Alloc) {
    let stop = StopAlloc { id: alloc.id, no_shutdown_delay: false, reschedule: false, eval: EvalId(77) };
    twins.cluster.commit(request::stop_alloc(&twins.cluster.state, twins.cluster.now, stop).expect("a stop"));
}

fn numbers_on_second(twins: &Twins) -> Vec<u32> {
    twins.homes().into_iter().filter(|(_, node)| *node == node_id(2)).map(|(index, _)| index).collect()
}

/// Checks that the only instance gets its next allocation only after five more minutes of silence.
#[track_caller]
pub(crate) fn assert_waits(twins: &mut Twins, case: &str) {
    play(twins, &SECOND, 290);
    assert_eq!(numbers_on_second(twins), [0_u32; 0], "{case}");
    play(twins, &SECOND, 100);
    assert_eq!(twins.homes(), [(0, node_id(2))], "{case}");
}

/// Lets the first client be silent until its allocation is lost.
pub(crate) fn lose(twins: &mut Twins, alloc: &Alloc) {
    while twins.cluster.state.alloc(alloc.id).is_some_and(|alloc| !alloc.client_terminal()) {
        play(twins, &SECOND, 1);
    }
}

#[test]
fn the_wait_includes_the_time_that_a_client_takes_to_notice() {
    let (mut twins, originals) = start(fenced(1));
    lose(&mut twins, &originals[0]);
    let state = &twins.cluster.state;
    let followup = state.eval(state.alloc(originals[0].id).unwrap().followup_eval).unwrap();
    let wait = followup.wait_until.since(followup.create_time);
    let least = Nanos::from_secs(309).0 + twins.job.task_groups[0].time_to_stop().0;
    assert!(wait.0 > least, "{wait}");
}

#[test]
fn garbage_collection_does_not_end_the_wait() {
    let (mut twins, originals) = start(fenced(1));
    lose(&mut twins, &originals[0]);
    twins.cluster.send(Event::ForceGc);
    twins.edit();
    assert_waits(&mut twins, "collected");
}

pub(crate) fn purge(twins: &mut Twins) {
    let purge = DeregisterJob {
        key: twins.key(),
        purge: true,
        no_shutdown_delay: false,
        enforce_index: None,
        eval_priority: None,
        eval: EvalId(77),
    };
    let command = request::deregister_job(&twins.cluster.state, twins.cluster.now, purge);
    twins.cluster.commit(command.expect("nothing is in its way"));
}

#[test]
fn a_purge_does_not_end_the_wait() {
    for case in ["purged and run in the grace", "purged in the grace", "purged when lost"] {
        let (mut twins, originals) = start(fenced(1));
        fall_silent(&mut twins);
        if case == "purged when lost" {
            lose(&mut twins, &originals[0]);
        }
        purge(&mut twins);
        if case == "purged in the grace" {
            lose(&mut twins, &originals[0]);
        }
        twins.cluster.send(Event::ForceGc);
        twins.submit();
        assert_waits(&mut twins, case);
    }
}

#[test]
fn a_job_that_stays_purged_leaves_nothing_after_the_wait() {
    let (mut twins, originals) = start(fenced(1));
    lose(&mut twins, &originals[0]);
    purge(&mut twins);
    for (seconds, left) in [(290, 1), (40, 0)] {
        play(&mut twins, &SECOND, seconds);
        assert_eq!(twins.cluster.state.alloc_count(), left);
    }
}

#[test]
fn a_system_job_cannot_take_the_name_during_the_wait() {
    let (mut twins, _) = start(fenced(1));
    purge(&mut twins);
    for (seconds, is_accepted) in [(0, false), (310, false), (100, true)] {
        play(&mut twins, &SECOND, seconds);
        let registered = try_register(&twins.cluster, testkit::system_job("db"), 78);
        assert_eq!(registered.is_ok(), is_accepted);
    }
}

/// Purges a service that has an evaluation five minutes ahead.
fn purged_with_leftover() -> Twins {
    let (mut twins, originals) = start(fenced(1));
    let wait_until = twins.cluster.now + Nanos::from_mins(5);
    twins.cluster.commit(Command::UpsertEvals(vec![Eval { wait_until, ..testkit::eval(9_000, &twins.job) }]));
    purge(&mut twins);
    twins.end(&originals[0], false);
    assert_eq!(twins.cluster.state.open_evals_of_job(&twins.key()).count(), 1);
    twins
}

#[test]
fn a_leftover_evaluation_treats_a_new_job_of_the_name_by_its_own_type() {
    let mut twins = purged_with_leftover();
    twins.job = testkit::system_job("db");
    twins.submit();
    let ids = |twins: &Twins| twins.live().iter().map(|alloc| alloc.id).collect::<Vec<_>>();
    let before = ids(&twins);
    assert_eq!(before.len(), 2);

    play(&mut twins, &BOTH, 400);
    assert_eq!(ids(&twins), before, "{}", twins.cluster.show("db"));
}

/// Has the first client return and report the end of its allocation.
fn come_back(twins: &mut Twins, alloc: &Alloc) {
    play(twins, &BOTH, 2);
    twins.end(alloc, false);
}

#[test]
fn the_wait_ends_when_the_client_reports_the_stop() {
    for is_purged in [false, true] {
        let (mut twins, originals) = start(fenced(1));
        lose(&mut twins, &originals[0]);
        if is_purged {
            purge(&mut twins);
            twins.submit();
        }
        come_back(&mut twins, &originals[0]);
        assert_eq!(twins.live().len(), 1, "{}", twins.cluster.show("db"));
    }
}

#[test]
fn a_client_that_has_just_returned_gets_the_time_to_report() {
    let (mut twins, originals) = start(fenced(1));
    lose(&mut twins, &originals[0]);
    idle(&mut twins, &SECOND, 290);
    for (seconds, copies) in [(300, 0), (60, 1)] {
        idle(&mut twins, &BOTH, seconds);
        assert_eq!(twins.live().len(), copies, "{}", twins.cluster.show("db"));
    }
}

#[test]
fn a_service_that_is_blocked_after_the_wait_takes_its_clients_room_at_once() {
    let (mut twins, _) = start(fenced(1));
    twins.drain(node_id(2), true);
    play(&mut twins, &SECOND, 400);
    idle(&mut twins, &BOTH, 3);
    assert_eq!(twins.homes(), [(0, node_id(1))]);
}

fn yearly() -> Periodic {
    Periodic { enabled: true, specs: vec!["@yearly".to_owned()], ..Periodic::default() }
}

#[test]
fn a_leftover_evaluation_does_not_run_a_periodic_job_of_the_name() {
    for job in [testkit::batch_job("db"), Job { job_type: "sysbatch".into(), ..testkit::batch_job("db") }] {
        let mut twins = purged_with_leftover();
        twins.job = Job { periodic: Some(yearly()), ..job };
        twins.submit();
        play(&mut twins, &BOTH, 400);
        assert_eq!(twins.homes(), []);
    }
}

#[test]
fn work_goes_on_when_its_own_job_has_become_periodic() {
    let (mut twins, originals) = start(testkit::batch_job("db"));
    twins.job.periodic = Some(yearly());
    twins.submit();
    twins.cluster.commit(Command::UpsertEvals(vec![testkit::eval(78, &twins.job)]));
    assert!(twins.live().iter().any(|alloc| alloc.id == originals[0].id), "{}", twins.cluster.show("db"));
}

#[test]
fn a_time_of_zero_leaves_the_client_the_time_to_notice_and_stop() {
    let mut job = fenced(1);
    job.task_groups[0].disconnect =
        Some(Disconnect { stop_on_client_after: Some(Nanos::ZERO), ..Disconnect::default() });
    let (mut twins, originals) = start(job);
    lose(&mut twins, &originals[0]);
    for (seconds, homes) in [(10, 0), (10, 1)] {
        play(&mut twins, &SECOND, seconds);
        assert_eq!(twins.homes().len(), homes);
    }
}

#[test]
fn a_new_leader_with_another_date_keeps_the_wait() {
    for (jump, skew) in [(0, 45), (0, 200), (0, 1_800), (0, -1_800), (1_800, 0), (1_800, -1_800)] {
        let (mut twins, originals) = start(fenced(1));
        lose(&mut twins, &originals[0]);
        twins.cluster.jump(Nanos::from_secs(jump));
        twins.cluster.fail_over(Nanos::from_secs(skew));
        assert_waits(&mut twins, &format!("jump of {jump} s, skew of {skew} s"));
    }
}

/// Starts an instance whose deployments have two minutes to make progress.
fn start_with_deadline() -> (Twins, Vec<Arc<Alloc>>) {
    let mut job = fenced(1);
    update(&mut job).progress_deadline = Nanos::from_mins(2);
    start(job)
}

/// Loses such an instance, and deploys a version with two.
fn deploy_during_wait() -> Twins {
    let (mut twins, originals) = start_with_deadline();
    lose(&mut twins, &originals[0]);
    twins.job.task_groups[0].count = 2;
    twins.edit();
    twins
}

#[test]
fn a_deployment_outlasts_a_wait_that_an_election_has_started_again() {
    let mut twins = deploy_during_wait();
    play(&mut twins, &SECOND, 280);
    twins.cluster.fail_over(Nanos::ZERO);
    play(&mut twins, &SECOND, 400);
    assert_eq!(last_deployment(&twins), (1, DeploymentStatus::Successful), "{}", twins.cluster.show("db"));
}

#[test]
fn a_jump_of_the_leaders_date_does_not_end_the_wait() {
    for minutes in [10, 1_000_000] {
        let (mut twins, originals) = start(fenced(1));
        lose(&mut twins, &originals[0]);
        twins.cluster.jump(Nanos::from_mins(minutes));
        twins.edit();
        assert_waits(&mut twins, &format!("{minutes} minutes"));
    }
}

#[test]
fn a_version_with_lost_after_gets_its_replacement_at_once() {
    let (mut twins, _) = start(fenced(1));
    twins.job.task_groups[0].disconnect =
        Some(Disconnect { lost_after: Some(Nanos::from_mins(60)), ..Disconnect::default() });
    twins.submit();
    play(&mut twins, &SECOND, 100);
    assert_eq!(numbers_on_second(&twins), [0]);
}

#[test]
fn a_replacement_waits_no_longer_once_the_client_is_back() {
    let (mut twins, originals) = start(fenced(1));
    fall_silent(&mut twins);
    stop_alloc(&mut twins, &originals[0]);
    play(&mut twins, &BOTH, 10);
    assert_eq!(twins.live().len(), 1, "{}", twins.cluster.show("db"));
}

#[test]
fn an_heir_that_was_placed_before_the_silence_is_told_to_wait() {
    let mut job = fenced(1);
    job.task_groups[0].ephemeral_disk = Some(EphemeralDisk { sticky: true, migrate: true, size_mb: 300 });
    let (mut twins, originals) = start(job);
    twins.drain(node_id(1), true);
    for (seconds, expected) in [(290, DiskOutlook::Awaited), (100, DiskOutlook::GivenUp)] {
        play(&mut twins, &SECOND, seconds);
        let state = &twins.cluster.state;
        assert_eq!(state.disk_outlook(twins.cluster.now, state.alloc(originals[0].id).unwrap()), expected);
    }
}

/// Fails the only live allocation, and checks that it is replaced while the first client stays silent.
#[track_caller]
fn assert_failure_is_rescheduled(twins: &mut Twins) {
    let failed = twins.live().remove(0);
    twins.end(&failed, true);
    play(twins, &SECOND, 60);
    assert_eq!(twins.live().iter().map(|alloc| alloc.previous).collect::<Vec<_>>(), [failed.id]);
}

#[test]
fn other_instances_are_placed_and_rescheduled_meanwhile() {
    let (mut twins, _) = start(fenced(1));
    play(&mut twins, &SECOND, 70);
    twins.job.task_groups[0].count = 2;
    twins.submit();
    play(&mut twins, &SECOND, 5);
    assert_eq!(twins.homes(), [(1, node_id(2))]);

    assert_failure_is_rescheduled(&mut twins);
}

#[test]
fn a_number_that_a_lower_count_has_ended_holds_back_no_other() {
    let (mut twins, _) = start(fenced(2));
    fall_silent(&mut twins);
    stop(&mut twins.cluster, "db", 77);
    let first = twins.cluster.state.allocs().find(|alloc| alloc.index == 0).cloned().expect("its record");
    twins.end(&first, false);
    twins.job.task_groups[0].count = 1;
    twins.submit();
    play(&mut twins, &SECOND, 5);
    assert_eq!(twins.homes(), [(0, node_id(2))]);
}

#[test]
fn a_deployment_outlasts_the_wait() {
    let (mut twins, _) = start_with_deadline();
    twins.edit();
    let heir = twins.live().remove(0);
    let other = if heir.node == node_id(1) { 2 } else { 1 };
    play(&mut twins, &[other], 450);
    assert_eq!(last_deployment(&twins), (1, DeploymentStatus::Successful), "{}", twins.cluster.show("db"));
}

#[test]
fn a_deployment_keeps_its_extension_through_a_purge_before_it_and_a_collection_in_it() {
    for is_purged in [true, false] {
        let (mut twins, originals) = start_with_deadline();
        lose(&mut twins, &originals[0]);
        if is_purged {
            purge(&mut twins);
        }
        twins.job.task_groups[0].count = 2;
        twins.edit();
        while twins.live().len() < 2 {
            play(&mut twins, &SECOND, 1);
        }

        twins.cluster.send(Event::ForceGc);
        let heir = twins.live().remove(0);
        twins.report(&heir, testkit::update(heir.id, ClientStatus::Running));
        play(&mut twins, &SECOND, 5);
        assert_eq!(last_deployment(&twins).1, DeploymentStatus::Successful, "purged: {is_purged}");
    }
}

#[test]
fn a_deployments_deadline_runs_from_the_clients_report() {
    let (mut twins, originals) = start_with_deadline();
    lose(&mut twins, &originals[0]);
    twins.edit();
    come_back(&mut twins, &originals[0]);
    idle(&mut twins, &BOTH, 150);
    assert_eq!(last_deployment(&twins), (1, DeploymentStatus::Failed));
}

#[test]
fn a_deployment_outlasts_the_time_that_a_returned_client_has_to_report() {
    let mut twins = deploy_during_wait();
    play(&mut twins, &SECOND, 290);
    play(&mut twins, &BOTH, 400);
    assert_eq!(last_deployment(&twins), (1, DeploymentStatus::Successful), "{}", twins.cluster.show("db"));
}

#[test]
fn a_deployments_deadline_runs_from_a_return_within_the_grace() {
    let (mut twins, originals) = start_with_deadline();
    twins.edit();
    while !twins.node(node_id(1)).awaited {
        idle(&mut twins, &SECOND, 1);
    }
    twins.cluster.send(Event::Pings(BOTH.map(node_id).to_vec()));
    twins.end(&originals[0], false);
    for (seconds, status) in [(117, DeploymentStatus::Running), (10, DeploymentStatus::Failed)] {
        idle(&mut twins, &BOTH, seconds);
        assert_eq!(last_deployment(&twins), (1, status));
    }
}

#[test]
fn an_heir_that_already_runs_is_rescheduled_meanwhile() {
    let (mut twins, _) = start(fenced(1));
    twins.drain(node_id(1), true);
    play(&mut twins, &SECOND, 70);
    assert_failure_is_rescheduled(&mut twins);
}

#[test]
fn a_lost_instance_returns_under_a_failed_deployment_after_its_client_has_reported_its_end() {
    let (mut twins, originals) = start(fenced(1));
    play(&mut twins, &SECOND, 70);
    twins.job.task_groups[0].count = 2;
    twins.submit();
    let id = twins.cluster.state.latest_deployment(&twins.key()).expect("a deployment").id;
    let failure = request::fail_deployment(&twins.cluster.state, twins.cluster.now, id, EvalId(77));
    twins.cluster.commit(failure.expect("it is active"));

    idle(&mut twins, &BOTH, 1);
    twins.end(&originals[0], false);
    play(&mut twins, &BOTH, 400);
    assert!(twins.live().iter().any(|alloc| alloc.index == 0), "{}", twins.cluster.show("db"));
}
