//! Feasibility and affinity of every candidate, for all groups that ask alike: shared between evaluations.
//!
//! It depends on the nodes and on what [`asks_alike`] compares, and on nothing else: not on what is in use, and not
//! on the plan. Only its cohorts do, and they are checked before each use.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::{Arc, OnceLock};

use model::{DeviceAsk, Job, Node, Numa, Spread, Task, TaskGroup};

use super::cohorts::CohortCache;
use super::picks::DevicePicker;
use super::static_ports::StaticPorts;
use super::tally::{Tally, Verdict};
use crate::assign::has_ports_when_idle;
use crate::candidate_set::{CandidateSet, index};
use crate::cluster::Cluster;
use crate::feasible::{
    DistinctProperty, Feasibility, GroupFilter, LostAddressCheck, Target, names_networks_plainly,
};
use crate::rank::{NodeAffinity, Property, SpreadValues, spread_blocks};
use crate::recent::Recent;

/// The results of filters and affinities for every candidate.
#[derive(Debug)]
pub(crate) struct GroupFeasibility {
    job: Arc<Job>,
    group: usize,
    /// Tells most device requests apart without a look at the job.
    devices_hash: u64,
    /// Whether the job's namespace was isolated, which the filters depend on.
    is_isolated: bool,
    pub(crate) filter: GroupFilter,
    pub(crate) feasibility: Feasibility,
    /// The verdict of the filters, by row.
    pub(crate) verdicts: Vec<Verdict>,
    /// Counts of them.
    pub(crate) tally: Tally,
    /// The affinity's term by row.
    pub(crate) affinity: Option<Vec<f64>>,
    /// Ports that are free for any allocation, by row; 0 where that takes a closer look. Empty when no ports are
    /// asked for.
    pub(crate) ports: Vec<u32>,
    /// The fewest of them on a row where it takes none.
    pub(crate) fewest_ports: u32,
    /// The open rows where it takes a closer look.
    pub(crate) unsure_of_ports: Vec<usize>,
    pub(super) static_ports: Option<StaticPorts>,
    pub(super) picker: DevicePicker,
    /// Filled when a placement first fails: see `miss_groups.rs`.
    pub(super) filter_profiles: OnceLock<Vec<u32>>,
    properties: Vec<Property>,
    pub(crate) sets: Option<Arc<Sets>>,
    /// Shared with other groups that have the same verdicts and affinities, so that fewer have to be kept current.
    pub(super) cohorts: Arc<CohortCache>,
}

/// The results that a candidate set keeps.
type RecentGroups = Recent<GroupFeasibility, 128>;

/// Rows by the values of all spreads.
#[derive(Debug)]
pub(crate) struct Sets {
    /// Values of each set, and its feasible rows in the order of their slots.
    pub(crate) sets: Vec<(Vec<u32>, Vec<Seat>)>,
    /// The set of every row.
    pub(crate) of_row: Vec<u32>,
}

/// A row of a set.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Seat {
    /// A hash of its node's id, for ties.
    pub(crate) mixed: u64,
    pub(crate) row: u32,
    pub(crate) slot: u32,
}

/// Whether filters, affinities and spreads of two groups are the same.
pub(super) fn asks_alike(left: (&Job, &TaskGroup), right: (&Job, &TaskGroup)) -> bool {
    let tasks = || left.1.tasks.iter().zip(&right.1.tasks);
    let (jobs, groups) = ((left.0, right.0), (left.1, right.1));
    groups.0.tasks.len() == groups.1.tasks.len()
        && tasks().all(|(left, right)| left.driver == right.driver && left.constraints == right.constraints)
        && tasks().all(|(left, right)| left.affinities == right.affinities && left.secrets == right.secrets)
        && tasks().all(|(left, right)| devices(left) == devices(right) && numa(left) == numa(right))
        && tasks().all(|(left, right)| left.own_network() == right.own_network())
        && groups.0.constraints == groups.1.constraints
        && groups.0.affinities == groups.1.affinities
        && groups.0.spreads == groups.1.spreads
        && groups.0.networks == groups.1.networks
        && groups.0.has_local_data() == groups.1.has_local_data()
        && (!groups.0.has_local_data() || jobs.0.kind().is_system() == jobs.1.kind().is_system())
        && groups.0.volumes == groups.1.volumes
        && (groups.0.volumes.is_empty() || jobs.0.namespace == jobs.1.namespace)
        && (&jobs.0.gang, &groups.0.gang) == (&jobs.1.gang, &groups.1.gang)
        && jobs.0.constraints == jobs.1.constraints
        && jobs.0.affinities == jobs.1.affinities
        && jobs.0.spreads == jobs.1.spreads
}

fn devices(task: &Task) -> &[DeviceAsk] {
    task.resources.as_ref().map_or(&[], |asked| &asked.devices)
}

fn hash_devices(group: &TaskGroup) -> u64 {
    let mut hasher = DefaultHasher::new();
    for ask in group.tasks.iter().flat_map(devices) {
        (&ask.name, ask.total()).hash(&mut hasher);
        ask.constraints.iter().for_each(|constraint| constraint.rtarget.hash(&mut hasher));
    }
    hasher.finish()
}

fn numa(task: &Task) -> Option<&Numa> {
    task.resources.as_ref().and_then(|asked| asked.numa.as_ref())
}

impl GroupFeasibility {
    /// Computes the feasibility of a group, or reuses that of an earlier evaluation. `ruled_out` are the classes that an earlier
    /// attempt of the evaluation ruled out, and `index` is the number of the allocation to place.
    pub(crate) fn of(
        cluster: &Cluster<'_>,
        job: &Arc<Job>,
        group: usize,
        ruled_out: Option<&BTreeSet<u64>>,
        index: u32,
    ) -> Arc<Self> {
        let task_group = &job.task_groups[group];
        if ruled_out.is_some()
            || task_group.has_volumes_by_instance()
            || LostAddressCheck::of(cluster.snapshot(), job, task_group).per_alloc()
        {
            return Arc::new(Self::new(cluster, job, group, ruled_out, index));
        }
        let devices_hash = hash_devices(task_group);
        let is_isolated = cluster.snapshot().is_isolated(&job.namespace);
        let is_same = |feasible: &Self| {
            if (feasible.devices_hash, feasible.is_isolated) != (devices_hash, is_isolated) {
                return false;
            }
            let theirs = (&*feasible.job, feasible.task_group());
            (Arc::ptr_eq(&feasible.job, job) && feasible.group == group)
                || asks_alike(theirs, (job, task_group))
        };
        let recent = cluster.candidate_set().feasible.get_or_init(RecentGroups::default);
        recent.get_or_make(is_same, || {
            let mut feasible = Self::new(cluster, job, group, None, index);
            let same_nodes = |other: &Self| {
                !other.splits_cohorts()
                    && other.affinity == feasible.affinity
                    && other.verdicts == feasible.verdicts
            };
            if !feasible.splits_cohorts()
                && let Some(other) = recent.find(same_nodes)
            {
                feasible.cohorts = Arc::clone(&other.cohorts);
            }
            feasible
        })
    }

    fn new(
        cluster: &Cluster<'_>,
        job: &Arc<Job>,
        group: usize,
        ruled_out: Option<&BTreeSet<u64>>,
        index: u32,
    ) -> Self {
        let task_group = &job.task_groups[group];
        let (candidate_set, state) = (cluster.candidate_set(), cluster.snapshot());
        let filter = GroupFilter::new(job, task_group)
            .holding(state, job, task_group)
            .beside(cluster.on_sticky_volumes(&task_group.name))
            .after(ruled_out);
        let feasibility = filter.evaluate(candidate_set.view(), index);
        let affinity =
            NodeAffinity::of(job, task_group).map(|affinity| affinity.scores(candidate_set.view()));
        let mut feasible = Self {
            job: Arc::clone(job),
            group,
            devices_hash: hash_devices(task_group),
            is_isolated: state.is_isolated(&job.namespace),
            filter,
            filter_profiles: OnceLock::new(),
            verdicts: Vec::new(),
            tally: Tally::default(),
            affinity,
            ports: Vec::new(),
            fewest_ports: 0,
            unsure_of_ports: Vec::new(),
            static_ports: StaticPorts::of(task_group),
            picker: DevicePicker::new(task_group, &candidate_set.device_models),
            properties: properties(candidate_set, job, task_group),
            sets: None,
            cohorts: Arc::default(),
            feasibility,
        };
        feasible.judge(candidate_set);
        if task_group.all_networks().next().is_some() {
            feasible.ports = feasible.free_ports(candidate_set, task_group);
            feasible.fewest_ports =
                feasible.ports.iter().copied().filter(|free| *free > 0).min().unwrap_or(0);
            let is_unsure =
                |row: &usize| feasible.verdicts[*row] == Verdict::Open && feasible.ports[*row] == 0;
            feasible.unsure_of_ports = (0..candidate_set.len()).filter(is_unsure).collect();
        }
        if spread_blocks(job, task_group).next().is_some() {
            feasible.sets = Some(Arc::new(feasible.group_by_values(candidate_set, job, task_group)));
        }
        feasible
    }

    /// Whether the group tells nodes apart that are alike for others: by its static ports, or by single devices.
    pub(super) const fn splits_cohorts(&self) -> bool {
        self.static_ports.is_some() || self.picker.tells_instances_apart()
    }

    /// Returns one of the groups that it is for.
    pub(super) fn task_group(&self) -> &TaskGroup {
        &self.job.task_groups[self.group]
    }

    fn judge(&mut self, candidate_set: &CandidateSet) {
        let mut verdicts = Vec::with_capacity(candidate_set.len());
        for (row, reason) in self.feasibility.reasons.iter().enumerate() {
            let verdict = match reason {
                None => Verdict::Open,
                Some(reason) => Verdict::Filtered(self.tally.reason(reason)),
            };
            self.tally.count(verdict, candidate_set.rows[row].class, 1);
            verdicts.push(verdict);
        }
        self.verdicts = verdicts;
    }

    /// Counts the free ports of every open row as if nothing ran there.
    fn free_ports(&self, candidate_set: &CandidateSet, group: &TaskGroup) -> Vec<u32> {
        let rows = candidate_set.view();
        let offer_decides =
            group.all_networks().all(|(_, ask)| ask.reserved_ports.is_empty() && names_networks_plainly(ask));
        let of_kinds = offer_decides.then(|| rows.by_offer(|node| free_when_idle(node, group)));
        let free = |row: usize| match &of_kinds {
            Some(of_kinds) => of_kinds[rows.kind_of[row] as usize],
            None => free_when_idle(&rows.nodes[row], group),
        };
        (0..candidate_set.len())
            .map(|row| if self.verdicts[row] == Verdict::Open { free(row) } else { 0 })
            .collect()
    }

    fn group_by_values(&self, candidate_set: &CandidateSet, job: &Job, group: &TaskGroup) -> Sets {
        let values_of =
            |spread: &Spread| SpreadValues::new(spread, self.property(&Target::parse(&spread.attribute)));
        let spreads: Vec<SpreadValues> = spread_blocks(job, group).map(values_of).collect();
        let mut ids: BTreeMap<Vec<u32>, u32> = BTreeMap::new();
        let mut grouped = Sets { sets: Vec::new(), of_row: Vec::with_capacity(candidate_set.len()) };
        let mut values: Vec<u32> = Vec::new();
        for row in 0..candidate_set.len() {
            values.clear();
            values.extend(spreads.iter().map(|spread| spread.value(row)));
            let set = ids.get(&values).copied().unwrap_or(index(grouped.sets.len()));
            if set as usize == grouped.sets.len() {
                ids.insert(values.clone(), set);
                grouped.sets.push((values.clone(), Vec::new()));
            }
            grouped.of_row.push(set);
        }
        for (slot, node) in candidate_set.by_slot.iter().enumerate() {
            if self.verdicts.get(node.row as usize) == Some(&Verdict::Open) {
                let seats = &mut grouped.sets[grouped.of_row[node.row as usize] as usize].1;
                seats.push(Seat { mixed: node.mixed, row: node.row, slot: index(slot) });
            }
        }
        grouped
    }

    /// A property of the candidates of which nothing is counted; one that the group's rules name.
    pub(crate) fn property(&self, target: &Target) -> Property {
        let known = self.properties.iter().find(|property| property.target() == target);
        known.cloned().expect("properties of all rules were looked up")
    }
}

/// Counts the free ports of a node on which nothing runs, provided that the group could have its ports there. All that is
/// read of the node here has to be compared by [`model::offers_alike`].
fn free_when_idle(node: &Node, group: &TaskGroup) -> u32 {
    let simple = node.resources.host_networks.iter().all(|network| network.reserved_ports.is_empty());
    let range = node.resources.dynamic_ports;
    let width = range.max.checked_sub(range.min).map_or(0, |span| u32::from(span) + 1);
    let free = width.saturating_sub(u32::try_from(node.reserved.ports.len()).unwrap_or(u32::MAX));
    if simple && has_ports_when_idle(node, group, free as usize) { free } else { 0 }
}

fn properties(candidate_set: &CandidateSet, job: &Job, group: &TaskGroup) -> Vec<Property> {
    let spreads = spread_blocks(job, group).map(|spread| Target::parse(&spread.attribute));
    let distinct = DistinctProperty::of(job, group).into_iter().map(|rule| rule.target);
    let mut properties: Vec<Property> = Vec::new();
    for target in spreads.chain(distinct) {
        if properties.iter().all(|known| *known.target() != target) {
            properties.push(Property::new(target, candidate_set.view()));
        }
    }
    properties
}
