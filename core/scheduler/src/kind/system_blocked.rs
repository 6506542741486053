//! Blocked evaluations of a system or sysbatch job, for the nodes that had no room.

use model::{Eval, EvalId, EvalStatus, EvalTrigger, Name, NodeId, NodeSet, Outcome, Timestamp};

use crate::options::Options;
use crate::place::Placer;
use crate::plan_builder::{PlanBuilder, eligibility};
use crate::reconcile::Followups;

/// Nodes without room that have a blocked evaluation each, as in Nomad.
const MOST_ALONE: usize = 64;

/// Hands the plan over. A node without room gets a blocked evaluation of its own; many nodes share one.
pub(super) fn finish(
    mut builder: PlanBuilder<'_>,
    mut followups: Followups<'_>,
    placer: &Placer<'_>,
    blocked: &[NodeId],
    options: &Options<'_>,
) -> Outcome {
    let (classes, escaped) = eligibility(placer.feasibility());
    let (quota, awaits_csi) = (builder.awaited_quota(), builder.awaits_csi());
    let snapshot_index = builder.plan.snapshot_index;
    let block = |eval: &mut Eval, (node, nodes): (NodeId, NodeSet)| {
        eval.status = EvalStatus::Blocked;
        (eval.node, eval.nodes) = (node, nodes);
        eval.class_eligibility.clone_from(&classes);
        eval.escaped = escaped;
        eval.quota = Name::clone(&quota);
        eval.awaits_csi = awaits_csi;
        eval.snapshot_index = snapshot_index;
    };
    let mut awaited = awaited(blocked);
    // An evaluation that waited for the same goes on waiting for it.
    let own = awaited.iter().position(|(node, _)| builder.waited_for(*node)).map(|at| awaited.remove(at));
    let failed = std::mem::take(&mut builder.failed);
    let mut shared = EvalId::NONE;
    for awaited in awaited {
        let description = "created to place remaining allocations";
        let eval = followups.create(EvalTrigger::QueuedAllocs, description, Timestamp::NEVER);
        block(eval, awaited);
        if !eval.nodes.is_empty() {
            eval.failed.clone_from(&failed);
            shared = eval.id;
        }
    }
    let waiting_for = builder.description();
    let mut outcome = builder.finish(followups, std::iter::empty(), options.annotate);
    outcome.eval.failed = failed;
    outcome.eval.blocked = shared;
    if let Some(own) = own {
        outcome.eval.status_description = waiting_for;
        block(&mut outcome.eval, own);
    }
    outcome
}

/// Returns the nodes that each blocked evaluation waits for: one node, or any of many.
fn awaited(blocked: &[NodeId]) -> Vec<(NodeId, NodeSet)> {
    let nodes: NodeSet = blocked.iter().copied().collect();
    if nodes.len() > MOST_ALONE {
        return vec![(NodeId::NONE, nodes)];
    }
    nodes.as_slice().iter().map(|node| (*node, NodeSet::default())).collect()
}
