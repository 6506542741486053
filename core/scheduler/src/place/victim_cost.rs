//! What is lost with the victims of a preemption.

use std::cmp::Reverse;

use model::Alloc;

/// The priority of work that is lost; none, which orders first, if it is stopping anyway.
pub(crate) type Importance = Option<i64>;

pub(crate) fn importance(victim: &Alloc) -> Importance {
    (!victim.desired.is_terminal()).then_some(victim.job.priority)
}

pub(crate) fn highest_importance(victims: impl IntoIterator<Item: AsRef<Alloc>>) -> Importance {
    victims.into_iter().filter_map(|victim| importance(victim.as_ref())).max()
}

/// Orders victims of one importance: members of gangs go last, and otherwise the youngest job first.
pub(super) fn dearness(victim: &Alloc) -> (bool, Reverse<u64>) {
    (victim.gang().is_some(), Reverse(victim.job.job_modify_index))
}
