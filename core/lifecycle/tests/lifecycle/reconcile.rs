//! Reconciliation on a client when its servers tell it of its allocations.

use std::collections::BTreeMap;

use expect_test::{Expect, expect};
use lifecycle::reconcile::{Local, Step, reconcile};
use model::link::{AllocPush, Assignment};
use model::{AllocId, Assigned, DesiredStatus, Nanos, Timestamp};
use testkit::alloc_id;

/// Number of an allocation of the test, by its id.
fn number(id: AllocId) -> u64 {
    (1..10).find(|number| alloc_id("web", *number) == id).expect("an allocation of this test")
}

fn ids(numbers: &[u64]) -> Vec<AllocId> {
    numbers.iter().map(|number| alloc_id("web", *number)).collect()
}

fn assigned(one: u64, changed: u64, desired: DesiredStatus) -> Assignment {
    Assignment {
        id: alloc_id("web", one),
        job: 0,
        group: "g".into(),
        index: 0,
        desired,
        assigned: Assigned::default(),
        previous: AllocId::NONE,
        earlier: Vec::new(),
        victims: Vec::new(),
        roster: None,
        deployment: None,
        no_shutdown_delay: false,
        alloc_modify_index: changed,
        created: Timestamp::NEVER,
        waits: false,
        missed: false,
        awaited_for: None,
        isolated: false,
        restart: None,
    }
}

/// A client that has these allocations, changed at their indexes.
fn check(here: &[(u64, Local)], push: &AllocPush, expect: &Expect) {
    let here: BTreeMap<AllocId, Local> =
        here.iter().map(|(one, local)| (alloc_id("web", *one), *local)).collect();
    let step = |step: Step<'_>| match step {
        Step::Forget(id) => format!("forget {}", number(id)),
        Step::Update(assignment) => format!("update {}", number(assignment.id)),
        Step::Add(assignment) => format!("add {}", number(assignment.id)),
        Step::Stop { id, no_shutdown_delay } => {
            format!("stop {}{}", number(id), if no_shutdown_delay { " now" } else { "" })
        }
        Step::EndedBefore(id) => format!("{} has ended before", number(id)),
        Step::AwaitedFor(id, wait) => format!("{} is awaited for {wait}", number(id)),
        Step::GoOn(id) => format!("go on with {}", number(id)),
        Step::Reconnect(id) => format!("reconnect {}", number(id)),
        Step::Report(id) => format!("report {}", number(id)),
    };
    let steps: Vec<String> = reconcile(&here, |local| *local, push).into_iter().map(step).collect();
    expect.assert_eq(&steps.join(", "));
}

const RUNS: Local = Local { modify_index: 5, stop: None, is_over: false, foreign: false, waits: false };
const FOREIGN: Local = Local { foreign: true, ..RUNS };
const STOPS: Local = Local { stop: Some(false), ..RUNS };

#[test]
fn what_stops_makes_room_for_what_is_new() {
    use DesiredStatus::{Evict, Run, Stop};
    let push = AllocPush {
        allocs: vec![assigned(3, 7, Run), assigned(4, 7, Stop), assigned(1, 7, Evict), assigned(2, 5, Run)],
        removed: ids(&[5]),
        ..AllocPush::default()
    };
    let here = [(1, RUNS), (2, RUNS), (5, RUNS), (6, RUNS)];
    check(&here, &push, &expect!["forget 5, update 1, stop 1, add 4, stop 4, add 3"]);
}

#[test]
fn a_stop_is_told_again_only_if_it_is_in_a_hurry_now() {
    let again = assigned(1, 7, DesiredStatus::Stop);
    let hurried = Assignment { no_shutdown_delay: true, ..again.clone() };
    let push = |one: Assignment| AllocPush { allocs: vec![one], ..AllocPush::default() };
    check(&[(1, STOPS)], &push(again), &expect!["update 1"]);
    check(&[(1, STOPS)], &push(hurried.clone()), &expect!["update 1, stop 1 now"]);
    check(&[(1, Local { stop: Some(true), ..RUNS })], &push(hurried), &expect!["update 1"]);
}

#[test]
fn what_a_complete_push_does_not_name_is_forgotten() {
    let push = AllocPush {
        complete: true,
        allocs: vec![assigned(1, 5, DesiredStatus::Run)],
        ended: ids(&[2]),
        ..AllocPush::default()
    };
    check(&[(1, RUNS), (2, STOPS), (3, RUNS), (4, FOREIGN)], &push, &expect!["forget 3, report 1"]);
}

#[test]
fn what_servers_take_for_ended_is_stopped_if_it_runs() {
    let push = AllocPush { complete: true, ended: ids(&[1, 2, 3, 4]), ..AllocPush::default() };
    let over = Local { is_over: true, ..RUNS };
    check(&[(1, RUNS), (2, STOPS), (3, over)], &push, &expect!["stop 1"]);

    let of_newer_servers = AllocPush { cluster: "ours".into(), ..push };
    check(
        &[(1, RUNS), (2, STOPS), (3, over)],
        &of_newer_servers,
        &expect!["1 has ended before, 2 has ended before, stop 1"],
    );
}

#[test]
fn servers_that_may_have_forgotten_everything_are_told_everything() {
    let push = AllocPush { report: true, ..AllocPush::default() };
    check(&[(1, RUNS), (2, STOPS)], &push, &expect!["report 1, report 2"]);
}

#[test]
fn what_waited_for_another_node_goes_on_and_what_was_missed_says_so() {
    let waiting = Local { waits: true, ..RUNS };
    let push = |waits: bool, missed: bool| AllocPush {
        allocs: vec![Assignment { waits, missed, ..assigned(1, 5, DesiredStatus::Run) }],
        ..AllocPush::default()
    };
    check(&[(1, waiting)], &push(true, false), &expect![""]);
    check(&[(1, waiting)], &push(false, false), &expect!["go on with 1"]);
    check(&[(1, RUNS)], &push(true, false), &expect![""]);
    check(&[(1, RUNS)], &push(false, true), &expect!["reconnect 1"]);
    check(&[(1, Local { is_over: true, ..RUNS })], &push(false, true), &expect![""]);
}

#[test]
fn the_end_of_the_servers_wait_is_known_before_a_stop_and_after_a_restart() {
    let lost = |one, changed| Assignment {
        awaited_for: Some(Nanos::from_secs(7)),
        ..assigned(one, changed, DesiredStatus::Stop)
    };
    let push = AllocPush { allocs: vec![lost(1, 7), lost(2, 5), lost(3, 7)], ..AllocPush::default() };
    let steps = expect![
        "1 is awaited for 7s, update 1, 1 is awaited for 7s, stop 1, 2 is awaited for 7s, add 3, 3 is awaited for 7s, stop 3"
    ];
    check(&[(1, RUNS), (2, STOPS)], &push, &steps);
}
