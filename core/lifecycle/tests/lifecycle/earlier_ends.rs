//! Allocations that the servers know as ended, while their client does not.

use std::sync::Arc;

use model::Job;

use crate::script::{hook, play_after_takeover, play_alone, task, with_tasks};

/// The servers name the end while `web` runs, and its poststop task is prepared.
const SECOND_RUN: &str = "
    0s prepared
    0s web prepared
    0s web started
    1s ended before
    1s stop
    2s web exit 0";

const POSTSTOP_STARTS: &str = "
    4s publish prepared
    4s publish started";

fn job() -> Arc<Job> {
    with_tasks(testkit::job("web"), vec![task("web"), hook("publish", "poststop", false)])
}

#[test]
fn no_poststop_task_starts_if_nothing_runs() {
    let played = play_alone(&job(), "0s ended before\n0s stop\n0s prepared");
    assert!(played.contains("publish=dead") && !played.contains("publish: prepare"), "{played}");
}

#[test]
fn a_reconnect_spares_the_poststop_task_of_a_second_run() {
    let played =
        play_alone(&job(), &format!("{SECOND_RUN}\n3s ended before{POSTSTOP_STARTS}\n5s ended before"));
    assert!(played.contains("publish=running") && !played.contains("publish: stop"), "{played}");
}

#[test]
fn the_next_agent_spares_it_too() {
    let played =
        play_after_takeover(&job(), &format!("{SECOND_RUN}{POSTSTOP_STARTS}"), "5s ended before\n5s stop");
    assert!(played.contains("publish=running") && !played.contains("publish: stop"), "{played}");
}
