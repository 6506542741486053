//! `max_run_duration` and work that has finished in time.

use std::sync::Arc;

use model::{Job, Nanos, Restart, Task};

use crate::script::{hook, play_after_downtime, play_alone, task, with_tasks};

const STARTED: &str = "0s prepared\n1s web prepared\n1s web started";
const COMPLETED: &str = "complete (All tasks have completed)";

fn limited(tasks: Vec<Task>, group_delay: Option<Nanos>) -> Arc<Job> {
    let mut job = testkit::batch_job("sum");
    let group = &mut job.task_groups[0];
    (group.max_run_duration, group.shutdown_delay) = (Some(Nanos::from_secs(60)), group_delay);
    with_tasks(job, tasks)
}

#[test]
fn work_that_has_finished_while_its_agent_was_down_has_not_expired() {
    let job = limited(vec![task("web")], None);
    let shown = play_after_downtime(&job, STARTED, Nanos::from_secs(99), "101s web exit 0");
    assert!(shown.contains(COMPLETED) && !shown.contains("web: stop"), "{shown}");
}

#[test]
fn work_that_still_runs_is_stopped_soon_after_its_agents_return() {
    let job = limited(vec![task("web")], None);
    for later in ["103s web exit 0", "101s stop\n101s web exit 0"] {
        let shown = play_after_downtime(&job, STARTED, Nanos::from_secs(99), later);
        assert!(shown.contains("web: stop") && shown.contains("exceeded max_run_duration"), "{shown}");
    }
}

#[test]
fn work_that_has_failed_while_its_agent_was_down_is_not_retried_after_the_limit() {
    let mut job = Job::clone(&limited(vec![task("web")], None));
    job.task_groups[0].restart =
        Some(Restart { attempts: 3, interval: Nanos::from_mins(10), ..Restart::default() });
    let shown =
        play_after_downtime(&Arc::new(job), STARTED, Nanos::from_secs(99), "100s web exit 1\n110s connected");
    assert!(!shown.contains("web: prepare") && shown.contains("exceeded max_run_duration"), "{shown}");
}

#[test]
fn a_limit_that_passes_while_a_sidecar_awaits_its_stop_does_not_count() {
    let job = limited(vec![task("web"), hook("log", "poststart", true)], Some(Nanos::from_secs(20)));
    let script = format!("{STARTED}\n2s log prepared\n2s log started\n50s web exit 0\n71s log exit 0");
    let shown = play_alone(&job, &script);
    assert!(shown.contains(COMPLETED), "{shown}");
}
