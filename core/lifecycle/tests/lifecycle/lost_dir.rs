//! A service whose directory a reboot has taken.

use crate::script::{hook, play_in_lost_dir, task, with_tasks};

/// Its executor has recorded the exit of `web`, so that task is recovered as running.
#[test]
fn its_finished_tasks_run_again_in_their_order() {
    let tasks = vec![hook("init", "prestart", false), task("web"), hook("seed", "poststart", false)];
    let played = play_in_lost_dir(
        &with_tasks(testkit::job("web"), tasks),
        "0s prepared
         0s init prepared
         0s init started
         1s init exit 0
         1s web prepared
         1s web started
         1s seed prepared
         1s seed started
         2s seed exit 0",
        "3s web exit 1
         3s prepared
         3s init prepared
         3s init started
         5m init exit 0
         5m web prepared
         5m web started",
    );

    let is_step =
        |line: &&str| line.ends_with(": prepare") || line.contains("exit") || line.ends_with("web started");
    let steps: Vec<&str> = played.lines().map(str::trim).filter(is_step).collect();
    assert_eq!(
        steps,
        [
            "3s web exit 1",
            "init: prepare",
            "5m0s init exit 0",
            "web: prepare",
            "5m0s web started",
            "seed: prepare"
        ],
        "{played}"
    );
}

#[test]
fn a_prestart_task_that_has_ended_unseen_runs_again_too() {
    let played = play_in_lost_dir(
        &with_tasks(testkit::job("web"), vec![hook("init", "prestart", false), task("web")]),
        "0s prepared
         0s init prepared
         0s init started",
        "1s init exit 0
         1s web exit 1
         1s prepared",
    );
    assert!(played.contains("init: prepare"), "{played}");
}

#[test]
fn a_network_that_is_made_again_later_repeats_nothing() {
    let played = play_in_lost_dir(
        &with_tasks(testkit::job("web"), vec![hook("init", "prestart", false), task("web")]),
        "0s prepared",
        "1s init exit 0
         1s web exit 1
         1s prepared
         1s init prepared
         1s init started
         2s init exit 0
         1m network lost
         1m web prepared
         1m prepared",
    );
    assert_eq!(played.matches("init: prepare").count(), 1, "{played}");
    assert_eq!(played.matches("web: prepare").count(), 2, "{played}");
}
