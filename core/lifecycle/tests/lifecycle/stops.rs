//! Stops that cannot be carried out at once.

use std::sync::Arc;

use expect_test::expect;
use model::{Disconnect, Job, Nanos, Task};

use crate::script::{
    check_alone, check_events, check_taken_over, events_after_takeover, hook, play_after_takeover,
    play_alone, steps_after, task, with_tasks,
};

/// Has a client stop the job's allocations after so long without servers.
pub(crate) fn fenced(mut job: Job, after: Nanos) -> Job {
    job.task_groups[0].disconnect =
        Some(Disconnect { stop_on_client_after: Some(after), ..Disconnect::default() });
    job
}

#[test]
fn a_stop_is_repeated_until_the_task_is_gone_and_keeps_its_kill_timeout() {
    check_alone(
        &with_tasks(testkit::job("web"), vec![task("web")]),
        "0s prepared
         0s web prepared
         0s web started
         1s stop
         1s web stop failed
         12s web stop failed
         12s web kill failed
         23s web exit 0",
        expect![[r#"
            0s begin
                prepare
                report pending (No tasks have started) web=pending
            0s prepared
                web: prepare
            0s web prepared
                web: start
            0s web started
                report running (Tasks are running) web=running
            1s stop
                web: stop by SIGINT within 5s
            1s web stop failed
            3s (tick)
                web: stop by SIGINT within 5s
            12s web stop failed
                web: kill
            12s web kill failed
            14s (tick)
                web: stop by SIGINT within 5s
            23s web exit 0
                web: destroy
                cleanup
                report complete (All tasks have completed) web=dead
        "#]],
    );
}

#[test]
fn a_restart_waits_for_a_process_that_survives_its_kill() {
    check_alone(
        &with_tasks(testkit::job("web"), vec![task("web")]),
        "0s prepared
         0s web prepared
         0s web started
         1s restart
         12s web stop failed
         15s web untracked
         16s web kill failed
         19s web stop failed
         20s web killed
         21s web prepared",
        expect![[r#"
            0s begin
                prepare
                report pending (No tasks have started) web=pending
            0s prepared
                web: prepare
            0s web prepared
                web: start
            0s web started
                report running (Tasks are running) web=running
            1s restart
                web: stop by SIGINT within 5s
            11s (tick)
                web: kill
            12s web stop failed
            15s web untracked
            16s web kill failed
            18s (tick)
                web: stop by SIGINT within 5s
            19s web stop failed
                web: kill
            20s web killed
                web: destroy
                report pending (No tasks have started) web=pending
            20s (tick)
                web: prepare
            21s web prepared
                web: start
        "#]],
    );
}

#[test]
fn batch_work_that_is_cut_off_while_it_is_prepared_fails_without_a_failed_task() {
    let job = fenced(testkit::batch_job("web"), Nanos::from_secs(5));
    check_alone(
        &with_tasks(job, vec![task("web")]),
        "1s disconnected
         9s prepared",
        expect![[r#"
            0s begin
                prepare
                report pending (No tasks have started) web=pending
            1s disconnected
            6s (tick)
                web: destroy
                report failed (the client was without servers for longer than stop_on_client_after) web=dead
            9s prepared
                cleanup
        "#]],
    );
}

#[test]
fn a_stop_that_was_due_under_an_earlier_agent_gets_no_second_shutdown_delay() {
    let mut job = fenced(testkit::job("web"), Nanos::from_secs(2));
    job.task_groups[0].shutdown_delay = Some(Nanos::from_secs(50));
    check_alone(
        &with_tasks(job, vec![task("web")]),
        "0s prepared
         0s web prepared
         0s web started
         4s disconnected for 3s
         5s web exit 0",
        expect![[r#"
            0s begin
                prepare
                report pending (No tasks have started) web=pending
            0s prepared
                web: prepare
            0s web prepared
                web: start
            0s web started
                report running (Tasks are running) web=running
            4s disconnected for 3s
                web: stop by SIGINT within 5s
            5s web exit 0
                web: destroy
                cleanup
                report complete (All tasks have completed) web=dead
        "#]],
    );
}

#[test]
fn batch_work_that_an_earlier_agent_has_cut_off_still_fails() {
    let job = fenced(testkit::batch_job("web"), Nanos::from_secs(2));
    check_taken_over(
        &with_tasks(job, vec![task("web")]),
        "0s prepared
         0s web prepared
         0s web started
         4s disconnected for 3s",
        "5s web exit 0",
        expect![[r#"
            0s begin
                web: stop by SIGINT within 5s
                report running (Tasks are running) web=running
            5s web exit 0
                web: destroy
                cleanup
                report failed (Failed tasks) web=dead!
        "#]],
    );
}

#[test]
fn batch_work_that_finishes_in_an_earlier_agents_shutdown_delay_is_complete() {
    let job = fenced(testkit::batch_job("web"), Nanos::from_secs(2));
    check_taken_over(
        &with_tasks(job, vec![Task { shutdown_delay: Nanos::from_secs(50), ..task("web") }]),
        "0s prepared
         0s web prepared
         0s web started
         1s disconnected
         4s disconnected",
        "5s web exit 0",
        expect![[r#"
            0s begin
                report running (Tasks are running) web=running
            5s web exit 0
                web: destroy
                cleanup
                report complete (All tasks have completed) web=dead
        "#]],
    );
}

pub(crate) const STARTED: &str = "0s prepared\n0s web prepared\n0s web started\n";

/// Adds a poststop task to a job that its client stops after ten seconds. The time to stop is another ten.
fn with_poststop(job: Job) -> Arc<Job> {
    with_tasks(fenced(job, Nanos::from_secs(10)), vec![task("web"), hook("flush", "poststop", false)])
}

#[test]
fn a_poststop_task_is_killed_at_the_end_of_the_time_to_stop() {
    let later = "1s disconnected\n12s web exit 0\n12s flush prepared\n12s flush started\n23s flush exit 137";
    let steps = steps_after(&with_poststop(testkit::job("web")), Vec::new(), STARTED, later);
    expect![[r#"
        11s web: stop by SIGINT within 5s
        12s flush: prepare
        22s flush: stop by SIGINT within 0s"#]]
    .assert_eq(&steps);
}

#[test]
fn a_poststop_task_runs_to_its_end_if_the_servers_are_back_and_wait_for_it() {
    let later = "1s disconnected\n12s web exit 0\n12s flush prepared\n12s flush started\n15s connected\n9m flush exit 0";
    let steps = steps_after(&with_poststop(testkit::job("web")), Vec::new(), STARTED, later);
    assert!(!steps.contains("flush: stop"), "{steps}");
}

#[test]
fn a_restarted_agent_leaves_a_poststop_task_out_only_once_it_has_tried_the_servers() {
    for (outcome, is_left_out) in [("connected", false), ("disconnected for 1m", true)] {
        let script = format!("{STARTED}2m presumed absent for 1m\n2m web exit 0\n2m {outcome}");
        let shown = play_alone(&with_poststop(testkit::job("web")), &script);
        assert!(shown.contains("web: stop"), "{shown}");
        assert_eq!(
            shown.contains("flush: prepare\n") && !shown.contains("flush: interrupt"),
            !is_left_out,
            "{shown}"
        );
    }
}

#[test]
fn the_poststop_task_of_a_lost_allocation_ends_with_the_servers_wait() {
    let later = "1s lost in 8s\n1s stop\n2s web exit 0\n2s flush prepared\n2s flush started\n5s lost in 8s\n20s flush exit 137";
    let steps = steps_after(&with_poststop(testkit::job("web")), Vec::new(), STARTED, later);
    assert!(steps.ends_with("\n9s flush: stop by SIGINT within 0s"), "{steps}");
}

#[test]
fn a_poststop_task_does_not_start_after_the_wait_which_fails_only_batch_work() {
    let script = format!("{STARTED}1s lost for good\n1s stop\n2s web exit 0");
    for (job, end) in [
        (testkit::job("web"), "complete (All tasks have completed) flush=dead web=dead"),
        (testkit::batch_job("web"), "failed (Failed tasks) flush=dead! web=dead"),
    ] {
        let shown = play_alone(&with_poststop(job), &script);
        assert!(shown.trim_end().ends_with(end) && !shown.contains("flush: prepare"), "{shown}");
    }
}

#[test]
fn work_that_an_earlier_agent_may_have_signalled_does_not_count_as_finished() {
    let web = Task { shutdown_delay: Nanos::from_secs(5), ..task("web") };
    let events = events_after_takeover(
        &with_tasks(testkit::batch_job("web"), vec![web]),
        &format!("{STARTED}1s stop\n7s connected"),
        "7s stop\n8s web exit 0",
    );
    assert!(events.ends_with("Killing\nTerminated\nKilled"), "{events}");
}

#[test]
fn work_that_finishes_within_its_shutdown_delay_says_so() {
    check_events(
        &with_tasks(
            testkit::batch_job("web"),
            vec![Task { shutdown_delay: Nanos::from_secs(50), ..task("web") }],
        ),
        "web",
        &format!("{STARTED}1s stop\n5s web exit 0"),
        expect![[r#"
            Received
            Setup
            Started
            Killing
            WaitingShutdownDelay
            Finished Before Signal Task finished by itself before it was signalled
            Terminated
            Killed"#]],
    );
}

#[test]
fn a_leader_that_finishes_within_its_shutdown_delay_ends_its_group_in_order() {
    let leader = Task { leader: true, shutdown_delay: Nanos::from_secs(50), ..task("web") };
    let job = with_tasks(fenced(testkit::batch_job("web"), Nanos::from_secs(2)), vec![leader, task("logs")]);
    let script =
        format!("{STARTED}0s logs prepared\n0s logs started\n1s disconnected\n5s web exit 0\n6s logs exit 0");
    let shown = play_alone(&job, &script);
    assert!(shown.contains("report complete"), "{shown}");
}

#[test]
fn work_that_ends_within_the_delay_of_a_restart_for_a_move_is_not_repeated() {
    let web = Task { shutdown_delay: Nanos::from_secs(10), ..task("web") };
    let job = with_tasks(testkit::batch_job("web"), vec![web]);
    for (steps, is_done) in [("1s moved\n5s", true), ("1s moved\n12s", false), ("1s restart\n5s", false)] {
        let shown = play_alone(&job, &format!("{STARTED}{steps} web exit 0"));
        assert_eq!(shown.contains("report complete"), is_done, "{shown}");
    }
}

#[test]
fn work_whose_delay_was_cut_short_fails_under_the_next_agent_too() {
    let web = Task { shutdown_delay: Nanos::from_secs(50), ..task("web") };
    let job = with_tasks(fenced(testkit::batch_job("web"), Nanos::from_secs(2)), vec![web]);
    let events =
        events_after_takeover(&job, &format!("{STARTED}1s disconnected\n5s stop now"), "6s web exit 0");
    assert!(!events.contains("Finished Before Signal"), "{events}");
}

#[test]
fn a_stop_that_would_outlast_the_servers_wait_leaves_out_the_delays() {
    let web = Task { shutdown_delay: Nanos::from_secs(50), ..task("web") };
    let job = with_tasks(fenced(testkit::job("web"), Nanos::from_secs(2)), vec![web]);
    for (later, time) in [("2s lost in 8s\n2s stop\n9s connected", "5s"), ("1s stop\n2s lost for good", "2s")]
    {
        assert_eq!(
            steps_after(&job, Vec::new(), STARTED, later),
            format!("{time} web: stop by SIGINT within 5s")
        );
    }
}

#[test]
fn work_that_was_stopped_while_it_started_does_not_count_as_finished() {
    check_events(
        &with_tasks(testkit::batch_job("web"), vec![task("web")]),
        "web",
        "0s prepared\n0s web prepared\n1s stop\n2s web started\n3s web exit 0",
        expect![[r#"
            Received
            Setup
            Killing
            Started
            Killing
            Terminated
            Killed"#]],
    );
}

#[test]
fn a_task_that_has_finished_in_its_delay_does_not_hurry_its_sibling_under_the_next_agent() {
    let slow = |name| Task { shutdown_delay: Nanos::from_secs(50), ..task(name) };
    let job =
        with_tasks(fenced(testkit::batch_job("web"), Nanos::from_secs(2)), vec![slow("web"), slow("fast")]);
    let script = format!("{STARTED}0s fast prepared\n0s fast started\n1s disconnected\n5s fast exit 0");
    let events = events_after_takeover(&job, &script, "6s web exit 0");
    assert!(events.contains("Finished Before Signal"), "{events}");
}

#[test]
fn a_late_exit_is_a_result_only_if_it_came_before_the_signal() {
    let job = with_tasks(fenced(testkit::batch_job("web"), Nanos::from_secs(9)), vec![task("web")]);
    for (time, end) in [(11, "report complete"), (15, "report failed")] {
        let shown = play_alone(&job, &format!("{STARTED}1s disconnected\n{time}s web succeeded 5s ago"));
        assert!(shown.contains(end), "{shown}");
    }
}

#[test]
fn a_replacement_that_is_stopped_before_its_turn_runs_no_poststop_task() {
    let shown = play_alone(&with_poststop(testkit::job("web")), "1s stop\n2s prepared");
    assert!(shown.contains("cleanup") && !shown.contains("flush: prepare"), "{shown}");
}

#[test]
fn the_servers_wait_does_not_bind_a_group_that_has_dropped_the_key() {
    let job = with_tasks(testkit::batch_job("web"), vec![task("web"), hook("flush", "poststop", false)]);
    let shown = play_alone(&job, &format!("{STARTED}1s lost for good\n1s stop\n2s web exit 0"));
    assert!(shown.contains("flush: prepare"), "{shown}");
}

#[test]
fn a_stop_that_is_behind_its_schedule_is_hurried_when_the_wait_is_over() {
    let leader = Task { leader: true, ..task("lead") };
    let web = Task { shutdown_delay: Nanos::from_secs(30), ..task("web") };
    let job = with_tasks(fenced(testkit::job("web"), Nanos::from_secs(2)), vec![leader, web]);
    let script = format!("{STARTED}0s lead prepared\n0s lead started\n1s stop");
    let steps = steps_after(&job, Vec::new(), &script, "2m lead exit 0\n2m lost for good");
    assert!(steps.ends_with("2m0s web: stop by SIGINT within 5s"), "{steps}");
}

#[test]
fn work_that_ended_within_an_earlier_agents_delay_counts_as_finished() {
    let web = Task { shutdown_delay: Nanos::from_secs(10), ..task("web") };
    let (plain, with_key) =
        (testkit::batch_job("web"), fenced(testkit::batch_job("web"), Nanos::from_secs(2)));
    for (job, script, later) in [
        (&plain, "1s stop\n3s connected", "3s stop\n5s web exit 0"),
        (&with_key, "1s stop\n3s connected", "3s stop\n5s web exit 0"),
        // The jump stands for the time without an agent.
        (&with_key, "1s disconnected\n4s date jumps 10s", "4s web succeeded 5s ago"),
    ] {
        let job = with_tasks(job.clone(), vec![web.clone()]);
        let events = events_after_takeover(&job, &format!("{STARTED}{script}"), later);
        assert!(events.contains("Finished Before Signal"), "{events}");
    }
}

#[test]
fn a_cut_off_client_shortens_a_delay_only_if_its_stop_is_late() {
    let leader = Task { leader: true, ..task("lead") };
    let web = Task { shutdown_delay: Nanos::from_secs(30), ..task("web") };
    let job = with_tasks(fenced(testkit::job("web"), Nanos::from_secs(2)), vec![leader, web]);
    let script = format!("{STARTED}0s lead prepared\n0s lead started\n1s disconnected");
    for (exit, signal) in [(8, 38), (25, 39)] {
        let later = format!("{exit}s lead exit 0\n42s web exit 0");
        let steps = steps_after(&job, Vec::new(), &script, &later);
        assert!(steps.ends_with(&format!("\n{signal}s web: stop by SIGINT within 5s")), "{steps}");
    }
}

#[test]
fn signalled_work_does_not_count_as_finished_if_the_date_is_set_back() {
    let web = Task { shutdown_delay: Nanos::from_secs(60), ..task("web") };
    for job in [testkit::batch_job("web"), fenced(testkit::batch_job("web"), Nanos::from_secs(2))] {
        let job = with_tasks(job, vec![web.clone()]);
        for jump in [9, 62] {
            let script = format!("{STARTED}1s stop\n{jump}s date jumps -30s\n63s connected");
            let events = events_after_takeover(&job, &script, "63s stop\n64s web exit 0");
            assert!(!events.contains("Finished Before Signal"), "{events}");
        }
    }
}

#[test]
fn a_groups_delay_under_the_next_agent_does_not_hide_a_result() {
    let mut job = fenced(testkit::batch_job("web"), Nanos::from_secs(2));
    job.task_groups[0].shutdown_delay = Some(Nanos::from_secs(5));
    let job = with_tasks(job, vec![Task { shutdown_delay: Nanos::from_secs(60), ..task("web") }]);
    let script = format!("{STARTED}1s stop\n20s connected");
    let events = events_after_takeover(&job, &script, "20s stop\n21s date jumps 10ms\n40s web exit 0");
    assert!(events.contains("Finished Before Signal"), "{events}");
}

#[test]
fn a_long_kill_timeout_does_not_take_the_delay_of_a_task_that_stops_beside_it() {
    let db = Task { kill_timeout: Nanos::from_secs(30), ..task("db") };
    let web = Task { shutdown_delay: Nanos::from_secs(2), ..task("web") };
    let job = with_tasks(fenced(testkit::job("web"), Nanos::from_secs(2)), vec![db, web]);
    let steps = steps_after(&job, Vec::new(), STARTED, "1s lost in 8s\n1s stop\n4s web exit 0");
    assert_eq!(steps, "3s web: stop by SIGINT within 5s");
}

#[test]
fn the_next_agent_waits_only_for_the_rest_of_the_shutdown_delays() {
    let mut job = testkit::job("web");
    job.task_groups[0].shutdown_delay = Some(Nanos::from_secs(10));
    let job = with_tasks(job, vec![Task { shutdown_delay: Nanos::from_secs(10), ..task("web") }]);
    for restart in [5, 15] {
        let script = format!("{STARTED}1s stop\n{restart}s connected");
        let shown = play_after_takeover(&job, &script, &format!("{restart}s stop\n22s web exit 0"));
        assert!(shown.contains("21s (tick)\n    web: stop"), "{shown}");
    }
}

#[test]
fn work_that_ends_within_its_delay_counts_as_finished_after_many_events() {
    let web = Task { shutdown_delay: Nanos::from_secs(10), ..task("web") };
    let job = with_tasks(testkit::batch_job("web"), vec![web]);
    let later = format!("1s stop\n{}5s web exit 0", "2s web note\n".repeat(10));
    let events = events_after_takeover(&job, STARTED, &later);
    assert!(events.contains("Finished Before Signal"), "{events}");
}

#[test]
fn the_next_agent_does_not_repeat_a_long_delay_that_is_over() {
    let web = Task { shutdown_delay: Nanos::from_mins(5), ..task("web") };
    let job = with_tasks(testkit::batch_job("web"), vec![web]);
    let shown = play_after_takeover(&job, &format!("{STARTED}1s stop\n302s connected"), "303s stop");
    assert!(shown.contains("web: stop by"), "{shown}");
}

#[test]
fn a_stop_that_was_given_up_does_not_take_the_delays_of_a_later_one() {
    let mut job = fenced(testkit::job("web"), Nanos::from_secs(2));
    job.task_groups[0].shutdown_delay = Some(Nanos::from_secs(10));
    let job = with_tasks(job, vec![Task { shutdown_delay: Nanos::from_secs(10), ..task("web") }]);
    let shown = play_after_takeover(
        &job,
        &format!("{STARTED}1s disconnected\n15s connected"),
        "9m stop\n10m web exit 0",
    );
    assert!(shown.contains("9m20s (tick)\n    web: stop"), "{shown}");
}
