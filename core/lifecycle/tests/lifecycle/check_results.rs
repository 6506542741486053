//! The reports that results of checks cause. Each batch of reports is an entry of the servers' log.

use lifecycle::alloc::{Action, Event};
use lifecycle::offer::{CheckOutcome, CheckRules};
use lifecycle::{AllocMachine, task};
use model::{Name, Nanos, Now, ServiceHealth, Timestamp};

use crate::offers::{offer, up};
use crate::script::{rules_with, task, with_tasks};

const START: Timestamp = Timestamp(1);

/// Returns an allocation whose task runs, and whose only check has no result yet.
fn running() -> AllocMachine {
    let check = CheckRules { initial: Some(ServiceHealth::Pending), ..up(None) };
    let job = with_tasks(testkit::job("web"), vec![task("web")]);
    let (mut machine, _) =
        AllocMachine::new(Now::steady(START), rules_with(&job, vec![offer(None, "web", vec![check])]));

    let of_task = |event| Event::Task { task: Name::from("web"), event };
    for event in
        [Event::Prepared { network: None }, of_task(task::Event::Prepared), of_task(task::Event::Started)]
    {
        drop(machine.handle(Now::steady(START), event));
    }
    machine
}

fn health(machine: &AllocMachine) -> Option<ServiceHealth> {
    Some(machine.reported()?.services.first()?.health())
}

/// Gives the machine one result, and returns whether it reports.
fn reports(machine: &mut AllocMachine, second: i64, passes: bool) -> bool {
    let outcome = if passes { CheckOutcome::Passed } else { CheckOutcome::Failed };
    let actions = machine.handle(
        Now::steady(START + Nanos::from_secs(second)),
        Event::Checked { check: Name::from("up"), outcome },
    );
    actions.iter().any(|action| matches!(action, Action::Report(_)))
}

#[test]
fn a_result_is_reported_when_it_changes() {
    let mut machine = running();
    assert_eq!(health(&machine), Some(ServiceHealth::Pending));

    for (second, passes, expected) in [(1, true, ServiceHealth::Passing), (2, false, ServiceHealth::Critical)]
    {
        assert!(reports(&mut machine, second, passes));
        assert_eq!(health(&machine), Some(expected));
    }
    assert!(!reports(&mut machine, 3, false));
}

#[test]
fn ten_thousand_steady_checks_report_nothing() {
    for number in 0..10_000 {
        let (mut machine, passes) = (running(), number % 10 != 0);
        // By then the deployment has its verdict too.
        for second in [0, 600] {
            reports(&mut machine, second, passes);
        }
        assert!((61..70).all(|tens| !reports(&mut machine, tens * 10, passes)));
    }
}

#[test]
fn a_thousand_flapping_checks_report_a_bounded_amount() {
    const HOUR: i64 = 3_600;
    let flap = |number: u64| {
        let (mut machine, one_in) = (running(), 2 + number % 40);
        let passes =
            |second: i64| !model::splitmix(number << 32 | second.unsigned_abs()).is_multiple_of(one_in);
        (0..HOUR).step_by(10).filter(|second| reports(&mut machine, *second, passes(*second))).count()
    };

    let counts: Vec<usize> = (0..1_000).map(flap).collect();
    let most = counts.iter().max().unwrap();
    assert!(
        (4..=60).contains(most),
        "one check reported {most} times in an hour, all {}",
        counts.iter().sum::<usize>()
    );
}
