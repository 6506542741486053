//! The search for a sticky disk.

use std::time::Duration;

use lifecycle::disk::{
    Absence, EmptyStart, Kept, MAX_NOT_FOUND, MAX_UNREACHABLE, MAX_WAIT, Outcome, Search, Step, choose_kept,
};
use model::{AllocId, Timestamp};

/// Repeats outcomes for as long as the search waits. Returns its next step, and the seconds that have passed.
fn outlast(outcomes: &[Outcome]) -> (Step, u64) {
    let (mut search, mut now) = (Search::default(), Duration::ZERO);
    for outcome in outcomes.iter().cycle().take(10_000) {
        match search.decide(now, AllocId(1), *outcome) {
            Step::Wait(pause) => now += pause,
            step => return (step, now.as_secs()),
        }
    }
    panic!("the wait has no end");
}

#[test]
fn every_wait_ends_and_only_missing_data_is_given_up() {
    assert_eq!(outlast(&[Outcome::Failed]), (Step::Fail, 0));
    assert_eq!(outlast(&[Outcome::InUse]), (Step::Fail, MAX_WAIT.as_secs()));
    assert_eq!(outlast(&[Outcome::Unreachable]), (Step::Fail, MAX_UNREACHABLE.as_secs()));
    assert_eq!(outlast(&[Outcome::Unreachable, Outcome::NotFound]), (Step::Fail, MAX_WAIT.as_secs()));
    assert_eq!(outlast(&[Outcome::NotFound]), (Step::Next, MAX_NOT_FOUND.as_secs()));
    assert_eq!(outlast(&[Outcome::Unreachable, Outcome::Absent(Absence::NodeDown)]), (Step::Next, 0));
}

#[test]
fn an_awaited_disk_uses_up_none_of_the_limits() {
    let (mut search, late) = (Search::default(), MAX_WAIT * 10);
    let attempts = [
        (Duration::ZERO, Outcome::Unreachable),
        (MAX_UNREACHABLE, Outcome::Awaited),
        (late, Outcome::Awaited),
        (late, Outcome::Unreachable),
    ];
    for (now, outcome) in attempts {
        assert!(matches!(search.decide(now, AllocId(1), outcome), Step::Wait(_)), "{outcome:?} at {now:?}");
    }
    assert_eq!(search.decide(late + MAX_UNREACHABLE, AllocId(1), Outcome::Unreachable), Step::Fail);
}

#[test]
fn an_empty_start_names_the_predecessor_that_explains_it() {
    let mut search = Search::default();
    for (id, absence) in [(3, Absence::NoDisk), (2, Absence::NodeDown), (1, Absence::NoDisk)] {
        assert_eq!(search.decide(Duration::ZERO, AllocId(id), Outcome::Absent(absence)), Step::Next);
    }
    assert_eq!(search.empty_start(), Some(EmptyStart::Without(AllocId(2), Absence::NodeDown)));
}

#[test]
fn a_canary_displaces_a_kept_disk_only_once_it_is_promoted() {
    let original = Kept { holder: AllocId(2), created: Timestamp(1), canary: false };
    let canary = Kept { holder: AllocId(1), created: Timestamp(2), canary: true };
    assert_eq!(choose_kept(&[original], &[], true), None);
    assert_eq!(choose_kept(&[original, canary], &[canary.holder], true), Some(canary.holder));
    assert_eq!(choose_kept(&[original, canary], &[canary.holder], false), Some(original.holder));
    assert_eq!(choose_kept(&[original, Kept { canary: false, ..canary }], &[], false), Some(canary.holder));
}
