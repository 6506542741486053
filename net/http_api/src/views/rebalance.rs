//! Rebalances and their plans.

use api::view::{NamedNode, RebalanceGain, RebalanceMove, RebalanceView, SpreadChangeView};
use control::rebalance::{RebalancePlan, Risk};
use model::NodeId;
use state::State;
use state::tables::{MovePhase, PlannedMove, Rebalance};

use super::explain::MaySee;

/// The groups that one warning names.
const NAMED: usize = 10;

/// A rebalance that has begun.
pub(crate) fn rebalance(state: &State, rebalance: &Rebalance, may_see: MaySee<'_>) -> RebalanceView {
    let moves = rebalance.moves.iter().zip(&rebalance.phases);
    RebalanceView {
        goal: rebalance.goal.as_str().to_owned(),
        status: rebalance.status.to_string(),
        status_description: rebalance.description.to_string(),
        moves: moves.map(|(planned, phase)| one_move(state, planned, *phase, may_see)).collect(),
        gain: None,
        create_time: rebalance.create_time.0,
        create_index: rebalance.create_index,
        modify_index: rebalance.modify_index,
    }
}

/// A plan that has not.
pub(crate) fn rebalance_plan(state: &State, plan: &RebalancePlan, may_see: MaySee<'_>) -> RebalanceView {
    RebalanceView {
        goal: plan.goal.as_str().to_owned(),
        status: "planned".to_owned(),
        moves: plan
            .moves
            .iter()
            .map(|planned| one_move(state, planned, MovePhase::Pending, may_see))
            .collect(),
        gain: Some(gain(state, plan, may_see)),
        ..RebalanceView::default()
    }
}

fn one_move(state: &State, planned: &PlannedMove, phase: MovePhase, may_see: MaySee<'_>) -> RebalanceMove {
    let named = |name: &str| if may_see(&planned.job.namespace) { name.to_owned() } else { String::new() };
    RebalanceMove {
        alloc_id: planned.alloc.to_string(),
        job_id: named(&planned.job.id),
        namespace: named(&planned.job.namespace),
        task_group: named(&planned.group),
        index: planned.index.into(),
        from: node(state, planned.from),
        to: node(state, planned.to),
        phase: phase.as_str().to_owned(),
    }
}

fn node(state: &State, id: NodeId) -> NamedNode {
    NamedNode {
        id: id.to_string(),
        name: state.node(id).map_or_else(|| id.to_string(), |node| node.name.to_string()),
    }
}

fn gain(state: &State, plan: &RebalancePlan, may_see: MaySee<'_>) -> RebalanceGain {
    let [before, after] = plan.occupied();
    let mut freed_nodes: Vec<_> = before.difference(&after).map(|id| node(state, *id)).collect();
    freed_nodes.sort_by(|left, right| left.name.cmp(&right.name));

    let changes = plan.spread_changes().into_iter().filter(|change| may_see(&change.group.0.namespace));
    let spreads = changes.map(|change| SpreadChangeView {
        job_id: change.group.0.id.to_string(),
        namespace: change.group.0.namespace.to_string(),
        task_group: change.group.1.to_string(),
        attribute: change.before.attribute,
        before: change.before.by_value,
        after: change.after.by_value,
    });
    let [queued_before, queued_after] = plan.queued().unwrap_or_default().map(u64::from);
    RebalanceGain {
        nodes_used_before: before.len() as u64,
        nodes_used_after: after.len() as u64,
        freed_nodes,
        spreads: spreads.collect(),
        queued_before,
        queued_after,
        pinned: plan.pinned.iter().map(|(pin, count)| (pin.as_str().to_owned(), *count)).collect(),
        warnings: warnings(plan, may_see),
    }
}

fn warnings(plan: &RebalancePlan, may_see: MaySee<'_>) -> Vec<String> {
    let risks = plan.risks();
    let of_kind = |(kind, what): (Risk, &str)| {
        let groups: Vec<_> =
            risks.iter().filter(|(_, risk)| **risk == kind).map(|(group, _)| group).collect();
        let visible = groups.iter().filter(|(job, _)| may_see(&job.namespace)).take(NAMED);
        let mut names: Vec<_> = visible.map(|(job, group)| format!("{}.{group}", job.id)).collect();
        let unnamed = groups.len() - names.len();
        names.extend((unnamed > 0).then(|| format!("{unnamed} not named here")));
        (!groups.is_empty()).then(|| format!("{what}: {}", names.join(", ")))
    };

    let kinds = [
        (Risk::Interrupted, "Services with one instance are down while it moves"),
        (Risk::Gathered, "Services without a spread or distinct_hosts end up on one node"),
    ];
    let stop = plan.obstacle().map(|obstacle| format!("It is expected to stop early: {obstacle}"));
    kinds.into_iter().filter_map(of_kind).chain(stop).collect()
}
