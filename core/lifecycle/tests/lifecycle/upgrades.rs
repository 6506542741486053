//! Stops for `stop_on_client_after` that a release before 0.4 has begun.

use model::{Nanos, Task};

use crate::script::{absence_after_upgrade, events_after_restart, events_after_upgrade, task, with_tasks};
use crate::stops::{STARTED, fenced};

#[test]
fn only_a_recent_stop_without_another_reason_shows_an_absence() {
    let mut job = fenced(testkit::batch_job("web"), Nanos::from_secs(2));
    job.task_groups[0].shutdown_delay = Some(Nanos::from_secs(10));
    let job = with_tasks(job, vec![Task { leader: true, ..task("lead") }, task("web")]);
    for (script, absence) in [
        ("3s stop", Some(Nanos::from_secs(1))),
        ("3s stop\n14s lead exit 130", Some(Nanos::from_secs(1))),
        ("3s restart", None),
        ("3s lead exit 0", None),
        ("3s lead exit 0\n14s connected", None),
    ] {
        let script = format!("{STARTED}0s lead prepared\n0s lead started\n{script}");
        assert_eq!(absence_after_upgrade(&job, &script, Nanos::from_mins(1)), absence, "{script}");
        assert_eq!(absence_after_upgrade(&job, &script, Nanos::from_mins(20)), None, "{script}");
    }
}

#[test]
fn the_groups_delay_after_max_run_duration_shows_no_absence() {
    let mut job = fenced(testkit::batch_job("web"), Nanos::from_secs(2));
    job.task_groups[0].shutdown_delay = Some(Nanos::from_secs(10));
    job.task_groups[0].max_run_duration = Some(Nanos::from_secs(3));
    let job = with_tasks(job, vec![task("web")]);
    assert_eq!(absence_after_upgrade(&job, &format!("{STARTED}5s connected"), Nanos::ZERO), None);
}

#[test]
fn a_stop_that_the_agent_has_outlived_was_given_up() {
    let job = with_tasks(fenced(testkit::job("web"), Nanos::from_secs(2)), vec![task("web")]);
    let absence =
        |end: u32| absence_after_upgrade(&job, &format!("{STARTED}3s stop\n{end}s connected"), Nanos::ZERO);
    assert_eq!((absence(7), absence(10)), (Some(Nanos::from_secs(1)), None));
}

#[test]
fn a_service_is_stopped_at_once_if_its_delay_has_passed() {
    let mut job = fenced(testkit::job("web"), Nanos::from_secs(2));
    job.task_groups[0].shutdown_delay = Some(Nanos::from_secs(10));
    let web = Task { shutdown_delay: Nanos::from_secs(20), ..task("web") };
    let job = with_tasks(job, vec![Task { kill_timeout: Nanos::from_secs(25), ..task("db") }, web]);
    for (downtime, is_stopped) in [(25, false), (31, true), (60, true), (1_200, false)] {
        let events = events_after_upgrade(&job, &format!("{STARTED}3s stop"), Nanos::from_secs(downtime), "");
        assert_eq!(events.contains("Killing"), is_stopped, "after {downtime} s: {events}");
    }
}

#[test]
fn a_service_whose_stop_was_given_up_waits_for_the_servers() {
    let mut job = fenced(testkit::job("web"), Nanos::from_secs(2));
    job.task_groups[0].shutdown_delay = Some(Nanos::from_secs(10));
    let (job, script) = (with_tasks(job, vec![task("web")]), format!("{STARTED}3s stop"));
    let events = events_after_restart(&job, &script, Nanos::from_secs(5), Nanos::from_mins(1));
    assert!(!events.contains("Killing"), "{events}");
}

#[test]
fn work_goes_on_after_a_restart_unless_it_may_have_been_signalled() {
    let web = Task { shutdown_delay: Nanos::from_secs(10), ..task("web") };
    let job = with_tasks(fenced(testkit::batch_job("web"), Nanos::from_secs(2)), vec![web]);
    for (restart, upgrade, goes_on) in [(5, 8, true), (5, 60, true), (14, 60, false), (25, 60, true)] {
        let (restart, upgrade) = (Nanos::from_secs(restart), Nanos::from_secs(upgrade));
        let events = events_after_restart(&job, &format!("{STARTED}3s stop"), restart, upgrade);
        assert_eq!(events.contains("Stop Given Up"), goes_on, "{restart}, {upgrade}: {events}");
        assert_eq!(events.contains("without servers"), !goes_on, "{restart}, {upgrade}: {events}");
    }
}

#[test]
fn the_stop_of_batch_work_goes_on() {
    let web = Task { shutdown_delay: Nanos::from_secs(10), ..task("web") };
    let job = with_tasks(fenced(testkit::batch_job("web"), Nanos::from_secs(2)), vec![web]);
    for (exit, is_finished) in [(8, true), (15, false)] {
        let script = format!("{STARTED}3s stop\n5s connected");
        let events = events_after_upgrade(&job, &script, Nanos::ZERO, &format!("{exit}s web exit 0"));
        assert!(events.contains("without servers"), "{events}");
        assert_eq!(events.contains("Finished Before Signal"), is_finished, "{events}");
    }
}

#[test]
fn the_result_of_work_counts_only_if_the_agent_has_outlived_its_stop() {
    let web = Task { shutdown_delay: Nanos::from_secs(10), ..task("web") };
    let job = with_tasks(fenced(testkit::batch_job("web"), Nanos::from_secs(2)), vec![web]);
    for (script, counts) in [
        ("3s stop\n25s connected", true),
        // This stop names its reason, as one does that began before a downgrade.
        ("1s disconnected\n25s disconnected", true),
        ("3s stop\n14s connected", false),
    ] {
        let script = format!("{STARTED}{script}");
        let events = events_after_upgrade(&job, &script, Nanos::from_mins(20), "21m web exit 0");
        assert_eq!(events.contains("Stop Given Up"), counts, "{events}");
    }
}
