//! Outdated batch work that stops before its replacement is placed, because that waits for a hold. The holder may in turn wait
//! for this work, and work that hangs or keeps crashing would block both.
//!
//! Only the metrics of a plain group tell that a hold is the cause. Gangs and sysbatch work are tried again without the holds.

use std::sync::Arc;

use model::{Alloc, AllocMetric, Job, LimitKind, Obstacle, StopReason};

use crate::gang::{GangRequest, place_gang};
use crate::place::{Placer, Request};
use crate::plan_builder::PlanBuilder;
use crate::reconcile::Stop;

/// Whether an allocation without a gang stops, given the `failure` of its replacement.
pub(super) fn group_gives_way(job: &Job, failure: Option<&AllocMetric>) -> bool {
    job.kind().is_batch()
        && failure.is_some_and(|metric| {
            metric.pass.obstacle == Some(Obstacle::Hold) || metric.pass.limit == LimitKind::HeldQuota
        })
}

/// Whether the members stop that an unplaced gang would replace.
pub(super) fn gang_gives_way(placer: &Placer<'_>, gang: &GangRequest<'_>) -> bool {
    gang.job.kind().is_batch()
        && gang.replaced.iter().any(|alloc| !alloc.is_terminal())
        && placer.copy_without_holds().is_some_and(|mut trial| !place_gang(&mut trial, gang).0.is_empty())
}

/// Stops the `outdated` allocations of a sysbatch job whose replacements only a hold keeps off their nodes.
pub(super) fn give_way_on_nodes(
    placer: &mut Placer<'_>,
    builder: &mut PlanBuilder<'_>,
    job: &Arc<Job>,
    outdated: &[&Arc<Alloc>],
) {
    if outdated.is_empty() || !job.kind().is_batch() {
        return;
    }
    let Some(mut trial) = placer.copy_without_holds() else { return };

    for &alloc in outdated.iter().filter(|alloc| !alloc.is_terminal()) {
        let Some(group) = job.group_position(&alloc.group) else { continue };
        let mut request = Request { index: alloc.index, ..Request::default() };
        trial.stop(alloc);
        if trial.place_on(job, group, &mut request, alloc.node).is_ok() {
            placer.stop(alloc);
            builder.stop(&Stop::new(Arc::clone(alloc), StopReason::Updating));
        } else {
            trial.unstop(alloc);
        }
    }
}
