//! Shutdown delays before restarts.

use std::time::Duration;

use expect_test::expect;
use lifecycle::offer::CheckRestartRules;
use lifecycle::task::restart_stagger;
use model::{Name, Nanos, Service, Task};

use crate::offers::{delayed, offer, up};
use crate::script::{check_events, check_offers, check_taken_over, task, with_tasks};

fn slow_task(name: &str) -> Task {
    Task { shutdown_delay: Nanos::from_secs(4), ..task(name) }
}

#[test]
fn group_services_stay_away_until_the_last_old_process_is_gone() {
    check_offers(
        &with_tasks(delayed(Nanos::from_secs(3)), vec![slow_task("web"), task("logs")]),
        vec![offer(None, "group", vec![])],
        "0s prepared
         0s web prepared
         0s logs prepared
         0s web started
         0s logs started
         20s restart
         24s logs exit 0
         25s logs prepared
         25s logs started
         28s web exit 0",
        expect![[r#"
            0s begin
                prepare
                report pending (No tasks have started) logs=pending web=pending
            0s prepared
                web: prepare
                logs: prepare
            0s web prepared
                web: start
            0s logs prepared
                logs: start
            0s web started
                report running (Tasks are running) logs=pending web=running +group:80
            0s logs started
                report running (Tasks are running) logs=running web=running +group:80
            10s (tick)
                report running (Tasks are running) logs=running web=running +group:80 healthy
            20s restart
                report running (Tasks are running) logs=running web=running healthy
            23s (tick)
                logs: stop by SIGINT within 5s
            24s logs exit 0
                logs: destroy
                report running (Tasks are running) logs=pending web=running healthy
            24s (tick)
                logs: prepare
            25s logs prepared
                logs: start
            25s logs started
                report running (Tasks are running) logs=running web=running healthy
            27s (tick)
                web: stop by SIGINT within 5s
            28s web exit 0
                web: destroy
                report running (Tasks are running) logs=running web=pending +group:80 healthy
        "#]],
    );
}

#[test]
fn a_changed_template_skips_the_delay_of_the_group_and_withdraws_only_its_task() {
    check_offers(
        &with_tasks(delayed(Nanos::from_secs(3)), vec![task("web"), task("logs")]),
        vec![offer(None, "group", vec![]), offer(Some("logs"), "logs", vec![])],
        "0s prepared
         0s web prepared
         0s logs prepared
         0s web started
         0s logs started
         20s logs template changed
         24s logs exit 0",
        expect![[r#"
            0s begin
                prepare
                report pending (No tasks have started) logs=pending web=pending
            0s prepared
                web: prepare
                logs: prepare
            0s web prepared
                web: start
            0s logs prepared
                logs: start
            0s web started
                report running (Tasks are running) logs=pending web=running +group:80
            0s logs started
                report running (Tasks are running) logs=running web=running +group:80 +logs:80
            10s (tick)
                report running (Tasks are running) logs=running web=running +group:80 +logs:80 healthy
            20s logs template changed
                logs: stop by SIGINT within 5s
                report running (Tasks are running) logs=running web=running +group:80 healthy
            24s logs exit 0
                logs: destroy
                report running (Tasks are running) logs=pending web=running +group:80 healthy
        "#]],
    );
}

#[test]
fn check_restart_can_ignore_warnings_and_a_stop_does_not_shorten_its_delay() {
    let restart = CheckRestartRules {
        limit: 1,
        grace: Nanos::ZERO,
        ignore_warnings: true,
        tasks: vec![Name::from("web")],
    };
    check_offers(
        &with_tasks(testkit::job("web"), vec![slow_task("web")]),
        vec![offer(None, "group", vec![up(Some(restart))])],
        "0s prepared
         0s web prepared
         0s web started
         1s up warns
         20s up fails
         21s stop
         25s web exit 0",
        expect![[r#"
            0s begin
                prepare
                report pending (No tasks have started) web=pending
            0s prepared
                web: prepare
            0s web prepared
                web: start
            0s web started
                run checks [up]
                report running (Tasks are running) web=running +group:80
            1s up warns
            20s up fails
                run checks []
                report running (Tasks are running) web=running
            21s stop
                report running (Tasks are running) web=running unhealthy
            24s (tick)
                web: stop by SIGINT within 5s
            25s web exit 0
                web: destroy
                cleanup
                report complete (All tasks have completed) web=dead unhealthy
        "#]],
    );
}

#[test]
fn the_next_agent_finishes_a_delayed_restart() {
    check_taken_over(
        &with_tasks(delayed(Nanos::from_secs(3)), vec![task("web")]),
        "0s prepared
         0s web prepared
         0s web started
         20s restart",
        "24s web exit 0
         25s web prepared",
        expect![[r#"
            0s begin
                report running (Tasks are running) web=running
            23s (tick)
                web: stop by SIGINT within 5s
            24s web exit 0
                web: destroy
                report pending (No tasks have started) web=pending
            24s (tick)
                web: prepare
            25s web prepared
                web: start
        "#]],
    );
}

#[test]
fn odd_instances_serve_until_the_even_ones_are_back_from_a_changed_template() {
    let group = testkit::group("g", 3);
    let web = Task { services: vec![Service::default()], ..slow_task("web") };
    let stagger = |task: &Task, index| restart_stagger(&group, task, index, Duration::from_secs(2)).as_secs();

    assert_eq!([0, 1, 2].map(|index| stagger(&web, index)), [0, 2 + 4 + 5 + 10, 0]);
    assert_eq!(stagger(&slow_task("without-services"), 1), 0);
    assert_eq!(stagger(&Task { shutdown_delay: Nanos::ZERO, ..web }, 1), 0);
}

#[test]
fn a_changed_template_restarts_a_system_job_without_its_delay() {
    check_events(
        &with_tasks(testkit::system_job("proxy"), vec![slow_task("web")]),
        "web",
        "0s prepared
         0s web prepared
         0s web started
         20s web template changed",
        expect![[r#"
            Received
            Setup
            Started
            RestartSignal"#]],
    );
}
