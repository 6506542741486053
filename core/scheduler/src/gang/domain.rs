//! The domains of a gang: the sets of nodes that share a value of its `same` attribute.
//!
//! Each is judged by an upper bound on the members that it takes, so that only promising ones get a real trial.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;

use model::{Constraint, Job, NodeId, Operator, Share};
use state::columns::FreeGroup;

use super::{GangRequest, Member};
use crate::cluster::Cluster;
use crate::feasible::{DistinctHosts, Target};
use crate::place::{Placer, Verdict, importance_floor};
use crate::usage::Amounts;
use crate::victims::Importance;

/// Nodes that may take a gang together.
#[derive(Debug, Clone)]
pub(crate) struct Domain {
    /// The constraint that selects them; none for a gang without `same`.
    constraint: Option<Constraint>,
    /// False if the required members cannot fit into the free room.
    pub(crate) may_fit_now: bool,
    /// False if they could not fit on empty nodes either.
    pub(crate) may_fit_empty: bool,
    /// No victim on its nodes is less important.
    pub(crate) importance_floor: Importance,
    /// The weight of the members whose data is there. A second choice counts half.
    pub(crate) homes: u64,
}

impl Domain {
    const EVERYWHERE: Self =
        Self { constraint: None, may_fit_now: true, may_fit_empty: true, importance_floor: None, homes: 0 };

    pub(crate) const fn is_everywhere(&self) -> bool {
        self.constraint.is_none()
    }

    /// Returns the job with a constraint that keeps it within the domain.
    pub(crate) fn restrict(&self, job: &Arc<Job>) -> Arc<Job> {
        let Some(constraint) = &self.constraint else { return Arc::clone(job) };
        let mut job = Job::clone(job);
        job.constraints.push(constraint.clone());
        Arc::new(job)
    }

    /// Whether a node belongs to it.
    pub(crate) fn contains(&self, node: &model::Node) -> bool {
        self.constraint.as_ref().is_none_or(|rule| {
            Target::parse(&rule.ltarget).resolve(node).is_some_and(|value| value == rule.rtarget)
        })
    }
}

/// Upper bounds on the members of one group that some nodes take.
#[derive(Debug, Clone, Copy, Default)]
struct Places {
    free: u64,
    empty: u64,
    /// The members of the whole gang whose data is there.
    homes: u64,
    importance_floor: Importance,
}

/// Returns at least one domain: first those with the data of the most members, then those that take all members, the tightest
/// first, then those that take the most.
pub(crate) fn domains(placer: &mut Placer<'_>, gang: &GangRequest<'_>) -> Vec<Domain> {
    let order = gang.order();
    let largest = gang.members[order[0]].group;
    let rules = gang.job.gang_of(&gang.job.task_groups[largest].name).map(|gang| gang.rules);
    let Some(same) = rules.map(|rules| &rules.same).filter(|same| !same.is_empty()) else {
        return vec![Domain::EVERYWHERE];
    };

    let of_largest = |members: usize| {
        gang.members[..members].iter().filter(|member| member.group == largest).count() as u64
    };
    let (required, all) = (of_largest(gang.required), of_largest(gang.members.len()));
    let mut values: Vec<_> = survey(placer, gang, largest, &Target::parse(same)).into_iter().collect();
    values.sort_by_key(|(_, places)| (Reverse(places.homes), Reverse(places.free.min(all)), places.free));

    // The survey has seen only the nodes that the first member's data allows.
    let required = if placer.per_alloc(gang.job, largest) { 1 } else { required };

    let domain = |value: String, places: Places| Domain {
        constraint: Some(Constraint {
            ltarget: same.clone(),
            rtarget: value,
            operand: Operator::Equal.into(),
        }),
        may_fit_now: places.free >= required,
        may_fit_empty: places.empty >= required,
        importance_floor: places.importance_floor,
        homes: places.homes,
    };
    if values.is_empty() {
        // No node is left, and the metrics will say why.
        return vec![Domain { may_fit_now: false, may_fit_empty: false, ..Domain::EVERYWHERE }];
    }
    values.into_iter().map(|(value, places)| domain(value, places)).collect()
}

/// Counts the places for a group by the value of `target`.
fn survey(
    placer: &mut Placer<'_>,
    gang: &GangRequest<'_>,
    group: usize,
    target: &Target,
) -> BTreeMap<String, Places> {
    let (pass, cluster) = placer.pass(gang.job, group, 0);
    let task_group = pass.task_group();
    let ask = Amounts::asked(pass.ask(), pass.ask().cpu_mhz);
    let devices: Share = task_group.total_devices();
    let per_node =
        if DistinctHosts::of(gang.job, task_group) == DistinctHosts::Off { u64::from(u32::MAX) } else { 1 };

    let value_of = |node: NodeId| Some(target.resolve(cluster.snapshot().node(node)?)?.into_owned());
    let mut values = BTreeMap::new();
    if let Some(node) = gang.beside {
        values.insert(value_of(node).unwrap_or_default(), Places::default());
    }

    for row in (0..cluster.len()).filter(|row| !matches!(pass.verdict(*row), Verdict::Filtered(_))) {
        // A constraint would take such a value for another attribute.
        let Some(value) = target.resolve(cluster.node(row)).filter(|value| !value.starts_with("${")) else {
            continue;
        };
        if gang.beside.is_some() && !values.contains_key(&*value) {
            continue;
        }

        let importance_floor = importance_floor(cluster, row);
        let places =
            values.entry(value.into_owned()).or_insert(Places { importance_floor, ..Places::default() });
        places.importance_floor = places.importance_floor.min(importance_floor);
        let (free_devices, all_devices) = devices_of(cluster, row);
        let has = cluster.has(row);
        places.empty += times(has, ask, all_devices, devices).min(per_node);
        if pass.verdict(row) == Verdict::Open {
            places.free += times(has.minus(cluster.used(row)), ask, free_devices, devices).clamp(1, per_node);
        }
    }
    for Member { request, .. } in &gang.members {
        for (node, weight) in [(request.preferred, 2), (request.second_choice, 1)] {
            if let Some(value) = node.and_then(value_of) {
                values.entry(value).and_modify(|places| places.homes += weight);
            }
        }
    }
    placer.close(gang.job, group);
    values
}

/// Returns the free devices of a row, and all of them.
fn devices_of(cluster: &Cluster<'_>, row: usize) -> (Share, Share) {
    let Some(devices) = cluster.committed_devices(row) else { return (Share::ZERO, Share::ZERO) };
    let all = Share::devices(devices.groups.iter().map(|group| u64::from(group.healthy)).sum());
    let free = if cluster.has_hardware_changes(row) {
        devices.recount(|id| cluster.device_left(row, id)).iter().map(FreeGroup::total).sum()
    } else {
        devices.groups.iter().map(FreeGroup::total).sum()
    };
    (free, all)
}

/// Returns the number of times that an ask fits into some room.
fn times(room: Amounts, ask: Amounts, devices: Share, requested_devices: Share) -> u64 {
    let dimensions = [
        (room.cpu_mhz, ask.cpu_mhz),
        (room.memory_mb, ask.memory_mb),
        (room.disk_mb, ask.disk_mb),
        (room.mbits, ask.mbits),
        (devices.millionths(), requested_devices.millionths()),
    ];
    dimensions
        .into_iter()
        .filter_map(|(available, requested)| available.checked_div(requested))
        .min()
        .unwrap_or(u64::MAX)
}
