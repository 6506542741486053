//! Hosts that shut down, lose a network or a container engine, or have their date set.

use std::sync::Arc;

use expect_test::expect;
use model::{Job, Nanos};

use crate::script::{check_alone, check_taken_over, hook, task, with_tasks};

const RUNNING: &str = "0s prepared\n0s work prepared\n0s work started\n";
const WITH_SIDECAR: &str =
    "0s prepared\n0s proxy prepared\n0s proxy started\n0s work prepared\n0s work started\n";

fn batch() -> Job {
    testkit::batch_job("work")
}

fn with_hooks() -> Arc<Job> {
    with_tasks(
        batch(),
        vec![hook("proxy", "prestart", true), task("work"), hook("report", "poststop", false)],
    )
}

#[test]
fn a_shutdown_ends_tasks_in_order_and_leaves_their_work_unfinished() {
    let script = format!("{WITH_SIDECAR}1s shutdown\n2s work exit 0\n3s proxy exit 0\n90s shutdown");
    check_alone(&with_hooks(), &script, expect![[""]]);
}

#[test]
fn work_that_was_signalled_by_an_agent_that_died_runs_again() {
    let job = with_tasks(batch(), vec![task("work")]);
    check_taken_over(
        &job,
        &format!("{RUNNING}1s shutdown"),
        "2s work exit 0\n3s work prepared",
        expect![[""]],
    );
}

#[test]
fn a_lost_network_is_made_again_once_its_last_task_has_left() {
    let script = format!("{WITH_SIDECAR}1s work interrupted\n1s network lost\n2s proxy exit 0\n3s prepared");
    check_alone(&with_hooks(), &script, expect![[""]]);
}

#[test]
fn jumps_of_the_date_neither_end_work_nor_delay_its_restart() {
    let mut job = batch();
    job.task_groups[0].max_run_duration = Some(Nanos::from_secs(100));
    let script = format!(
        "{RUNNING}1s date jumps 2h\n2s work exit 1\n3s date jumps -9000h\n60s work prepared\n60s work started\n101s work exit 0"
    );
    check_alone(&with_tasks(job, vec![task("work")]), &script, expect![[""]]);
}
