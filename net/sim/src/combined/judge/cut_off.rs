//! With `stop_on_client_after`, an instance gets no other allocation before its silent client has stopped it (`help job-files`,
//! "Disconnected clients"), unless it was replaced before the silence.

use model::{Alloc, ClientStatus, NodeStatus, Timestamp};
use state::State;

use super::Verdict;
use crate::combined::servers::Decision;

pub(super) fn check(decision: &Decision) -> Verdict {
    let Decision { date, state, outcome, .. } = decision;
    let is_placed = |alloc: &Alloc| {
        let mut placements = outcome.plan.placements.iter().flat_map(|run| &run.placements);
        placements.any(|placement| (placement.index, placement.canary) == (alloc.index, alloc.is_canary()))
    };
    match state
        .allocs_of_job(&outcome.plan.job)
        .find(|alloc| may_run(state, *date, alloc) && is_placed(alloc))
    {
        Some(alloc) => {
            Err(format!("two writers: {} is placed while its silent client may run it", alloc.name()))
        }
        None => Ok(()),
    }
}

/// Whether an allocation has no replacement yet, and its silent client need not have stopped it.
pub(super) fn may_run(state: &State, date: Timestamp, alloc: &Alloc) -> bool {
    let span = alloc.task_group().and_then(|group| group.disconnect.as_ref()?.stop_on_client_after);
    span.zip(state.node(alloc.node)).is_some_and(|(span, node)| {
        let has_ended = matches!(alloc.client, ClientStatus::Complete | ClientStatus::Failed);
        // Reports after its client's return change the record, but not the time of its loss.
        let lost_at = state.eval(alloc.followup_eval).map_or(alloc.modify_time, |eval| eval.create_time);
        matches!(node.status, NodeStatus::Disconnected | NodeStatus::Down)
            && !has_ended
            && alloc.next.is_none()
            && (alloc.client != ClientStatus::Lost || date < node.status_updated_at.min(lost_at) + span)
    })
}
