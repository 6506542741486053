//! Task events, in the order in which Nomad does it.

use expect_test::expect;
use model::Nanos;

use crate::script::{check_events, check_events_taken_over, hook, task, with_tasks};

const STARTED: &str = "0s prepared
     0s web prepared
     0s web started";

#[test]
fn a_stop_is_recorded_before_its_delay() {
    let mut web = task("web");
    web.shutdown_delay = Nanos::from_secs(3);
    let job = with_tasks(testkit::job("web"), vec![web]);
    check_events(
        &job,
        "web",
        &format!("{STARTED}\n 5s stop\n 9s web exit 0"),
        expect![[r#"
            Received
            Setup
            Started
            Killing
            WaitingShutdownDelay
            Terminated
            Killed"#]],
    );
}

#[test]
fn a_restart_that_was_asked_for_is_no_kill() {
    check_events(
        &with_tasks(testkit::job("web"), vec![task("web")]),
        "web",
        &format!("{STARTED}\n 5s restart\n 6s web exit 0\n 7s web prepared\n 7s web started"),
        expect![[r#"
            Received
            Setup
            Started
            RestartSignal
            Terminated
            Restarting
            Started"#]],
    );
}

#[test]
fn a_failed_task_makes_its_allocation_unhealthy_and_kills_what_has_not_started() {
    let mut job = testkit::job("web");
    job.task_groups[0].restart.as_mut().expect("a policy").attempts = 0;
    let job = with_tasks(job, vec![task("web"), hook("after", "poststart", false)]);
    let script = "0s prepared\n 0s web prepared\n 1s web start refused";
    check_events(
        &job,
        "web",
        script,
        expect![[r#"
            Received
            Setup
            DriverFailure
            Not Restarting Error was unrecoverable
            Alloc Unhealthy Unhealthy because of failed task"#]],
    );
    check_events(
        &job,
        "after",
        script,
        expect![[r#"
            Received
            SiblingFailed
            Killing"#]],
    );
}

#[test]
fn the_next_agent_does_not_blame_a_failed_task_again() {
    let mut job = testkit::job("web");
    job.task_groups[0].restart.as_mut().expect("a policy").attempts = 0;
    check_events_taken_over(
        &with_tasks(job, vec![task("web")]),
        "web",
        &format!("{STARTED}\n 5s web exit 3"),
        expect![[r#"
            Received
            Setup
            Started
            Terminated
            Not Restarting Policy allows no restarts
            Alloc Unhealthy Unhealthy because of failed task"#]],
    );
}

#[test]
fn a_service_that_ends_has_failed_whatever_its_exit_code() {
    let mut job = testkit::job("web");
    job.task_groups[0].restart.as_mut().expect("a policy").attempts = 0;
    check_events(
        &with_tasks(job, vec![task("web")]),
        "web",
        &format!("{STARTED}\n 5s web exit 0"),
        expect![[r#"
            Received
            Setup
            Started
            Terminated
            Not Restarting Policy allows no restarts
            Alloc Unhealthy Unhealthy because of failed task"#]],
    );
}

#[test]
fn a_wrong_config_fails_validation_and_is_not_tried_again() {
    check_events(
        &with_tasks(testkit::job("web"), vec![task("web")]),
        "web",
        "0s prepared\n 0s web prepared\n 1s web misconfigured",
        expect![[r#"
            Received
            Setup
            Failed Validation no such key
            Not Restarting Error was unrecoverable
            Alloc Unhealthy Unhealthy because of failed task"#]],
    );
}

#[test]
fn the_deadline_names_the_time_that_was_wanted() {
    check_events(
        &with_tasks(testkit::job("web"), vec![task("web")]),
        "web",
        "0s prepared\n 6m web prepared",
        expect![[r#"
            Received
            Setup
            Alloc Unhealthy Task not running for min_healthy_time of 10s by healthy_deadline of 5m0s"#]],
    );
}

#[test]
fn a_client_that_the_servers_had_missed_says_that_it_is_back() {
    check_events(
        &with_tasks(testkit::job("web"), vec![task("web")]),
        "web",
        &format!("{STARTED}\n 5s reconnected"),
        expect![[r#"
            Received
            Setup
            Started
            Reconnected Client reconnected"#]],
    );
}

#[test]
fn the_progress_of_a_download_is_replaced_by_the_next_event() {
    let job = with_tasks(testkit::job("web"), vec![task("web")]);
    let downloading = "0s prepared\n 0s web prepared\n 1s web downloads\n 2s web downloads";

    check_events(&job, "web", downloading, expect!["Received\nSetup\nDownload Progress"]);
    check_events(
        &job,
        "web",
        &format!("{downloading}\n 3s web started"),
        expect!["Received\nSetup\nStarted"],
    );
}
