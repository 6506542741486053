//! Batch work whose client reports its end after it was lost, evicted or drained.

use std::sync::Arc;

use model::{
    Alloc, AllocUpdate, ClientStatus, Job, LifecycleHook, Nanos, TaskEvent, TaskEventKind, TaskState,
    Timestamp,
};
use testkit::node_id;

use crate::cut_off::{add_hook, fenced, idle, lose};
use crate::dependencies::{after, live, run};
use crate::drains::drain;
use crate::farm::gpu_job;
use crate::gangs::preempting;
use crate::returns::{BOTH, SECOND, play, service, start};
use crate::twins::Twins;

#[test]
fn lost_batch_work_counts_as_done_only_if_it_ended_by_itself() {
    for (events, runs) in [(vec![clean_exit()], 0), (vec![kill(""), clean_exit()], 1), (Vec::new(), 1)] {
        let (mut twins, originals) = start(fenced_batch(1));
        lose(&mut twins, &originals[0]);
        report_complete(&mut twins, &originals[0], &events);
        play(&mut twins, &BOTH, 400);
        assert_eq!(twins.live().len(), runs, "{events:?}");
    }
}

#[test]
fn a_result_that_comes_after_its_replacement_stops_no_other_instance() {
    let (mut twins, originals) = start(fenced_batch(2));
    play(&mut twins, &SECOND, 400);
    report_complete(&mut twins, &originals[0], &[clean_exit()]);
    twins.submit();
    assert_eq!(twins.homes(), [(0, node_id(2)), (1, node_id(2))]);
}

#[test]
fn a_result_after_the_wait_counts_if_no_replacement_has_found_room() {
    let (mut twins, originals) = start(fenced_batch(1));
    twins.drain(node_id(2), true);
    lose(&mut twins, &originals[0]);
    twins.drain(node_id(1), true);
    play(&mut twins, &SECOND, 400);
    report_complete(&mut twins, &originals[0], &[clean_exit()]);
    assert_eq!(twins.cluster.state.job(&twins.key()).unwrap().status, "dead", "{}", twins.cluster.show("db"));
}

#[test]
fn a_clients_return_does_not_give_its_room_to_the_work_that_it_has_finished() {
    for job in [fenced_batch(1), plain_batch()] {
        let (mut twins, original) = lose_without_room(job);
        report_complete(&mut twins, &original, &[clean_exit()]);
        play(&mut twins, &BOTH, 30);
        assert_eq!(twins.cluster.state.alloc_count(), 1, "{}", twins.cluster.show("db"));
        assert_eq!(twins.cluster.state.job(&twins.key()).unwrap().status, "dead");
    }
}

#[test]
fn unfinished_work_runs_again_once_its_returned_client_has_reported_or_had_time_to() {
    let (mut twins, original) = lose_without_room(plain_batch());
    report_complete(&mut twins, &original, &[kill(""), clean_exit()]);
    assert_eq!(twins.homes(), [(0, node_id(1))]);

    let (mut twins, _) = lose_without_room(plain_batch());
    play(&mut twins, &BOTH, 25);
    assert_eq!(twins.homes(), [(0, node_id(1))]);
}

#[test]
fn lost_work_may_finish_within_the_shutdown_delay_that_follows_its_clients_return() {
    let mut job = plain_batch();
    job.task_groups[0].tasks[0].shutdown_delay = Nanos::from_mins(1);
    let (mut twins, original) = lose_without_room(job);
    play(&mut twins, &BOTH, 50);
    report_complete(
        &mut twins,
        &original,
        &[kill(""), hook(TaskEventKind::FINISHED_BEFORE_SIGNAL), clean_exit()],
    );
    assert_eq!(twins.cluster.state.alloc_count(), 1, "{}", twins.cluster.show("db"));
}

#[test]
fn lost_work_has_time_for_its_poststop_task_after_its_clients_return() {
    let mut job = plain_batch();
    add_hook(&mut job, "upload", LifecycleHook::Poststop);
    let (mut twins, original) = lose_without_room(job);
    play(&mut twins, &BOTH, 120);
    report_complete(&mut twins, &original, &[clean_exit()]);
    assert_eq!(twins.cluster.state.alloc_count(), 1, "{}", twins.cluster.show("db"));
}

/// Starts a job, and keeps its client away for long while no other node takes work.
fn lose_without_room(job: Job) -> (Twins, Arc<Alloc>) {
    let (mut twins, mut originals) = start(job);
    twins.drain(node_id(2), true);
    play(&mut twins, &SECOND, 400);
    (twins, originals.remove(0))
}

#[test]
fn work_that_finishes_within_its_shutdown_delay_counts_as_done() {
    let (mut twins, originals) = start(fenced_batch(1));
    lose(&mut twins, &originals[0]);
    report_complete(
        &mut twins,
        &originals[0],
        &[kill(""), hook(TaskEventKind::FINISHED_BEFORE_SIGNAL), clean_exit()],
    );
    play(&mut twins, &BOTH, 400);
    assert_eq!(twins.homes(), []);
}

#[test]
fn lost_work_that_has_failed_keeps_the_date_of_its_end() {
    let (mut twins, originals) = start(fenced_batch(1));
    let ended = testkit::finished(Alloc::clone(&originals[0]), true, twins.cluster.now);
    play(&mut twins, &SECOND, 200);
    let tasks = Arc::clone(&ended.tasks);
    twins.report(&ended, AllocUpdate { tasks, ..testkit::update(ended.id, ClientStatus::Failed) });
    assert_eq!(twins.cluster.state.alloc(ended.id).unwrap().tasks, ended.tasks);
}

#[test]
fn a_client_that_has_forgotten_work_does_not_change_its_outcome() {
    for (failed, status) in [(true, ClientStatus::Failed), (false, ClientStatus::Complete)] {
        let (mut twins, originals) = start(fenced_batch(1));
        let ended = testkit::finished(Alloc::clone(&originals[0]), failed, twins.cluster.now);
        let never_started = testkit::finished(ended.clone(), false, Timestamp::NEVER);
        for report in [&ended, &never_started] {
            let tasks = Arc::clone(&report.tasks);
            twins.report(report, AllocUpdate { tasks, ..testkit::update(report.id, report.client) });
        }
        let stored = twins.cluster.state.alloc(ended.id).unwrap();
        assert_eq!((stored.client, &stored.tasks), (status, &ended.tasks));
    }
}

#[test]
fn a_client_that_has_lost_the_result_of_finished_work_does_not_fail_it() {
    let (mut twins, originals) = start(plain_batch());
    report_complete(&mut twins, &originals[0], &[clean_exit()]);
    let lost = testkit::finished(Alloc::clone(&originals[0]), true, twins.cluster.now);
    twins.report(
        &lost,
        AllocUpdate { tasks: Arc::clone(&lost.tasks), ..testkit::update(lost.id, lost.client) },
    );
    assert_eq!(twins.cluster.state.alloc(lost.id).unwrap().client, ClientStatus::Complete);
}

#[test]
fn a_killed_poststart_task_leaves_lost_work_unfinished() {
    let mut job = fenced_batch(1);
    add_hook(&mut job, "upload", LifecycleHook::Poststart);
    let (mut twins, originals) = start(job);
    lose(&mut twins, &originals[0]);
    let events =
        |task: &str| if task == "upload" { vec![kill(""), clean_exit()] } else { vec![clean_exit()] };
    report_tasks(&mut twins, &originals[0], events);
    assert_eq!(twins.live().len(), 1);
}

#[test]
fn a_batch_job_ends_with_its_last_result_and_not_with_the_wait() {
    for events in [vec![clean_exit()], vec![kill(TaskEventKind::EXPIRED), clean_exit()]] {
        let (mut twins, originals) = start(fenced_batch(2));
        lose(&mut twins, &originals[0]);
        for (alloc, status) in originals.iter().zip(["pending", "dead"]) {
            report_complete(&mut twins, alloc, &events);
            assert_eq!(twins.cluster.state.job(&twins.key()).unwrap().status, status, "{events:?}");
        }
    }
}

#[test]
fn a_higher_number_does_not_stand_in_for_batch_work_that_is_awaited() {
    let (mut twins, originals) = start(fenced_batch(1));
    lose(&mut twins, &originals[0]);
    for count in [2, 1] {
        twins.job.task_groups[0].count = count;
        twins.submit();
    }
    play(&mut twins, &SECOND, 400);
    assert_eq!(twins.homes(), [(0, node_id(2))]);
}

#[test]
fn a_batch_job_ends_with_its_work_and_not_with_the_lost_after_of_an_earlier_absence() {
    let mut job = testkit::batch_job("db");
    job.task_groups[0].count = 1;
    job.task_groups[0].disconnect.clone_from(&service(1, false).task_groups[0].disconnect);
    let (mut twins, originals) = start(job);
    play(&mut twins, &SECOND, 70);
    play(&mut twins, &BOTH, 10);
    report_complete(&mut twins, &originals[0], &[clean_exit()]);
    assert_eq!(twins.cluster.state.job(&twins.key()).unwrap().status, "dead", "{}", twins.cluster.show("db"));
}

#[test]
fn evicted_work_runs_again_only_if_it_was_interrupted() {
    for (events, status) in [(vec![clean_exit()], "dead"), (vec![kill(""), clean_exit()], "pending")] {
        let mut farm = preempting(&[1]);
        farm.submit(Job { priority: 10, ..gpu_job("filler", 1, 1) });
        let victim = farm.cluster.state.allocs().next().cloned().expect("it is placed");
        farm.submit(gpu_job("urgent", 1, 1));

        let mut twins = Twins { cluster: farm.cluster, job: Job::clone(&victim.job) };
        report_at_once(&mut twins, &victim, |_| events.clone());
        assert_eq!(twins.cluster.state.job(&twins.key()).unwrap().status, status);
    }
}

#[test]
fn drained_work_releases_its_dependents_only_if_it_finished_by_itself() {
    use TaskEventKind::{Killed, LeaderDead, Started};

    for (events, released) in [
        (vec![clean_exit()], 1),
        (vec![kill(""), clean_exit()], 0),
        (vec![hook(TaskEventKind::FINISHED_BEFORE_SIGNAL), clean_exit(), Killed { error: "".into() }], 1),
        (vec![hook(TaskEventKind::MAIN_DEAD), kill(""), clean_exit()], 1),
        (vec![kill(""), hook(TaskEventKind::STOP_GIVEN_UP), clean_exit()], 1),
        // These were still starting when they were told to stop.
        (vec![kill(""), Started, clean_exit(), Killed { error: "".into() }], 0),
        (vec![LeaderDead, kill(""), Started, kill(""), clean_exit()], 1),
    ] {
        let (mut twins, original) = drain_before_report(plain_batch());
        // It is pending between its main task and a poststop task.
        twins.report(&original, testkit::update(original.id, ClientStatus::Pending));
        report_at_once(&mut twins, &original, |_| events.clone());
        assert_eq!(live(&twins.cluster, "report").len(), released, "{events:?}");
    }
}

#[test]
fn drained_work_that_is_lost_fails_its_dependents_only_when_the_wait_is_over() {
    for (absence, released) in [(100, 1), (400, 0)] {
        let (mut twins, original) = drain_before_report(fenced_batch(1));
        lose(&mut twins, &original);
        play(&mut twins, &SECOND, absence);
        report_complete(&mut twins, &original, &[clean_exit()]);
        assert_eq!(live(&twins.cluster, "report").len(), released, "{absence} s");
    }
}

/// Starts a job on which the job `report` depends, and has a drain tell its allocation to stop.
fn drain_before_report(job: Job) -> (Twins, Arc<Alloc>) {
    let mut report = after("db", "succeeded", job.clone());
    (report.id, report.name) = ("report".to_owned(), "report".to_owned());
    let (mut twins, mut originals) = start(job);
    run(&mut twins.cluster, report);

    drain(&mut twins.cluster, Some(Nanos::from_secs(1)));
    idle(&mut twins, &BOTH, 5);
    assert_eq!(twins.homes(), []);
    (twins, originals.remove(0))
}

fn hook(kind: &str) -> TaskEventKind {
    TaskEventKind::hook(kind, "")
}

pub(crate) fn kill(reason: &str) -> TaskEventKind {
    TaskEventKind::Killing { reason: reason.into(), kill_timeout: Nanos::ZERO }
}

pub(crate) fn fenced_batch(count: i64) -> Job {
    let mut job = testkit::batch_job("db");
    job.task_groups[0].count = count;
    job.task_groups[0].disconnect.clone_from(&fenced(1).task_groups[0].disconnect);
    job
}

pub(crate) fn plain_batch() -> Job {
    let mut job = fenced_batch(1);
    job.task_groups[0].disconnect = None;
    job
}

pub(crate) fn clean_exit() -> TaskEventKind {
    TaskEventKind::Terminated { exit_code: 0, signal: 0, oom_killed: false, message: "".into() }
}

/// Has the first client return and report an allocation as complete, with these events after its start.
fn report_complete(twins: &mut Twins, alloc: &Alloc, events: &[TaskEventKind]) {
    report_tasks(twins, alloc, |_| events.to_vec());
}

fn report_tasks(twins: &mut Twins, alloc: &Alloc, events: impl Fn(&str) -> Vec<TaskEventKind>) {
    play(twins, &BOTH, 2);
    report_at_once(twins, alloc, events);
}

fn report_at_once(twins: &mut Twins, alloc: &Alloc, events: impl Fn(&str) -> Vec<TaskEventKind>) {
    let time = twins.cluster.now;
    let finished = testkit::finished(alloc.clone(), false, time);
    let tasks = finished.tasks.iter().map(|(name, task)| {
        let events = events(name).into_iter().map(|kind| TaskEvent { time, kind }).collect();
        (name.clone(), TaskState { events, ..task.clone() })
    });
    let tasks = Arc::new(tasks.collect());
    twins.report(alloc, AllocUpdate { tasks, ..testkit::update(alloc.id, ClientStatus::Complete) });
}
