//! The plan of an import as people read it.

use std::fmt::Write as _;

use super::item::{Item, Kind, Step};

/// The note on data that no cluster exposes over its public API, or that only has a meaning in the other cluster.
pub(super) const STAYS: &str = "\
Stays in the other cluster: nodes, allocations, evaluations, deployments, older versions of jobs, and what periodic and
parameterized jobs have started; root keys, so that another issuer signs the identities of tasks; locks of variables;
secrets of storage volumes; Sentinel policies. 'nomadctl help moving' says what to do about it.";

/// Returns the plan: a paragraph a kind, without a final line break. What is equal is only counted unless `all` is set.
pub(super) fn plan(items: &[Item], all: bool) -> String {
    let mut kinds: Vec<Kind> = items.iter().map(|item| item.kind).collect();
    kinds.sort_by(Ord::cmp);
    kinds.dedup();
    let paragraph = |kind: &Kind| {
        let items: Vec<&Item> = items.iter().filter(|item| item.kind == *kind).collect();
        let mut text = format!("{}: {}", kind.title(), counts(&items));
        for item in items.iter().filter(|item| all || item.step != Step::Equal || !item.notes.is_empty()) {
            text.push_str(&line(item));
        }
        text
    };
    kinds.iter().map(paragraph).collect::<Vec<_>>().join("\n\n")
}

/// Counts what is to be done with the things of a kind.
fn counts(items: &[&Item]) -> String {
    let count = |wanted: fn(&Step) -> bool| items.iter().filter(|item| wanted(&item.step)).count();
    let parts = [
        (count(|step| *step == Step::Create), "to create"),
        (count(|step| matches!(step, Step::Change(_))), "to change"),
        (count(|step| matches!(step, Step::Keep(_))), "left alone"),
        (count(|step| matches!(step, Step::Refuse(_))), "that cannot be taken"),
        (count(|step| *step == Step::Equal), "equal"),
    ];
    let some = parts.iter().filter(|(count, _)| *count > 0);
    some.map(|(count, what)| format!("{count} {what}")).collect::<Vec<_>>().join(", ")
}

/// One thing: a line, and below it what a change does.
fn line(item: &Item) -> String {
    let (marker, reason) = match &item.step {
        Step::Create => ("+", ""),
        Step::Change(reason) => ("+/-", reason.as_str()),
        Step::Equal => ("=", ""),
        Step::Keep(reason) => ("=", reason.as_str()),
        Step::Refuse(reason) => ("!", reason.as_str()),
    };
    let mut text = format!("\n  {marker:<3} {}", item.full_name());
    if !item.notes.is_empty() {
        let _ = write!(text, " ({})", item.notes.join("; "));
    }
    if reason.contains('\n') {
        reason.lines().for_each(|line| text.push_str(&format!("\n        {line}")));
    } else if !reason.is_empty() {
        let _ = write!(text, ": {reason}");
    }
    text
}
