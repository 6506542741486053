//! Another node for a running allocation.

use std::sync::Arc;

use model::{Alloc, Eval, EvalId, EvalTrigger, Job, Node, NodeId, Timestamp};
use state::State;

use super::preference::{Gain, Preferences};
use crate::cluster::Cluster;
use crate::feasible::Target;
use crate::place::{Placer, Request, Verdict};
use crate::usage::Amounts;

/// A node that could take an allocation.
#[derive(Debug, Clone, Copy)]
pub struct Destination {
    /// The node.
    pub node: NodeId,
    /// The gain for the group's spreads and affinities.
    pub gain: Gain,
    /// The fraction of its CPU, memory and devices that is in use, on average.
    pub fill: f64,
    /// The allocations of the group that it has.
    pub siblings: u32,
}

/// Returns the other node that is rated highest for an allocation, and its replacement there; none if `rate` takes none.
///
/// Nothing is evicted, no held room is used, and a member of a gang stays in its domain.
#[must_use]
pub fn relocate(
    state: &State,
    alloc: &Alloc,
    now: Timestamp,
    rate: impl Fn(&Destination) -> Option<f64>,
) -> Option<(Destination, Alloc)> {
    let (job, home) = (&alloc.job, state.node(alloc.node)?);
    let position = job.group_position(&alloc.group)?;
    let preferences = Preferences::new(state, alloc, &job.task_groups[position], home);
    let domain = gang_domain(job, &alloc.group);

    let eval = trial_eval(job, alloc.id.0);
    let mut placer = trial_placer(state, job, &eval, now);
    placer.stop(alloc);
    let (pass, cluster) = placer.pass(job, position, alloc.index);

    let open = (0..cluster.len())
        .filter(|row| pass.verdict(*row) == Verdict::Open && cluster.id(*row) != alloc.node);
    let rated = open.filter(|row| is_beside(domain.as_ref(), home, cluster.node(*row))).filter_map(|row| {
        let (gain, siblings) = (preferences.gain_on(cluster.node(row)), pass.counted().of_group(row));
        let destination = Destination { node: cluster.id(row), gain, fill: fill(cluster, row), siblings };
        Some((rate(&destination)?, destination))
    });
    let (_, destination @ Destination { node, .. }) =
        rated.max_by(|left, right| left.0.total_cmp(&right.0))?;

    let mut request = Request { index: alloc.index, ..Request::default() };
    let placed = placer.place_on(job, position, &mut request, node).ok()?;
    let node_name = state.node(node)?.name.clone();
    Some((destination, Alloc { id: placed.id, node, node_name, assigned: placed.assigned, ..alloc.clone() }))
}

/// Returns an evaluation whose allocations get other ids for each `salt`.
pub(super) fn trial_eval(job: &Job, salt: u128) -> Eval {
    let priority = u8::try_from(job.priority).unwrap_or(u8::MAX);
    Eval::new(EvalId::derive(&[salt]), job.key(), job.kind(), priority, EvalTrigger::QueuedAllocs)
}

pub(super) fn trial_placer<'a>(
    state: &'a State,
    job: &Arc<Job>,
    eval: &'a Eval,
    now: Timestamp,
) -> Placer<'a> {
    let mut placer = Placer::new(state, Cluster::new(state, job), job, eval, 0);
    placer.set_preemption(false);
    // An evaluation would spare the holds that it may pass, too.
    placer.respect_holds_and(
        &crate::held_room::BindingHolds::passed_by(state, job, eval.priority, now),
        job,
        now,
    );
    placer
}

/// Returns the attribute that all members of a group's gang share, if there is one.
pub(super) fn gang_domain(job: &Job, group: &str) -> Option<Target> {
    Some(&job.gang_of(group)?.rules.same).filter(|same| !same.is_empty()).map(|same| Target::parse(same))
}

pub(super) fn is_beside(domain: Option<&Target>, member: &Node, node: &Node) -> bool {
    domain
        .is_none_or(|target| target.resolve(member).is_some_and(|value| target.resolve(node) == Some(value)))
}

#[expect(clippy::cast_precision_loss, reason = "MHz and MB are far below 2^53")]
fn fill(cluster: &Cluster<'_>, row: usize) -> f64 {
    let (has, used): (Amounts, Amounts) = (cluster.has(row), cluster.used(row));
    let fraction = |used: u64, has: u64| used as f64 / has.max(1) as f64;
    let plain = fraction(used.cpu_mhz, has.cpu_mhz) + fraction(used.memory_mb, has.memory_mb);

    let Some(devices) = cluster.committed_devices(row) else { return plain / 2.0 };
    let healthy: u64 = devices.groups.iter().map(|group| u64::from(group.healthy)).sum();
    let idle: u64 = devices.groups.iter().map(|group| u64::from(group.whole)).sum();
    (plain + fraction(healthy.saturating_sub(idle), healthy)) / 3.0
}
