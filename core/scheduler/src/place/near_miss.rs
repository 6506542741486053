//! Near misses of a failed placement: the reasons over all nodes, and the node that came closest to each.
//!
//! Limits: [`LOOKED`] groups of like nodes are looked at closely; of the others only the first reason is counted.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use model::{ExhaustedAsk, Lack, Name, NearMiss, Node, PassMetrics, TaskGroup};

use super::GroupPass;
use super::device_shortage::{describe_shortage, shortfall};
use super::miss_groups::MissGroup;
use super::tally::Verdict;
use crate::assign::{free_ports, pick};
use crate::cluster::Cluster;
use crate::feasible::{INELIGIBLE, matches_name};
use crate::fits::Misfit;
use crate::reason::Reason;
use crate::usage::NodeUse;

/// Groups of nodes that are looked at closely.
const LOOKED: usize = 1_024;

/// A node's distance from taking an allocation. Fields are compared in order, and the smaller is nearer.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Distance {
    /// The group asks for devices, and the node has none at all.
    no_devices: bool,
    /// A request names none of the node's devices.
    other_devices: bool,
    /// Waiting for room would not help.
    filtered: bool,
    reasons: usize,
    /// The missing amount of the first reason.
    shortfall: u64,
}

/// One reason while nodes are gone through.
#[derive(Debug)]
struct ReasonCount {
    nodes: u32,
    only: u32,
    /// The nearest node that was looked at closely.
    nearest: Option<(Distance, usize, Lack)>,
}

/// Reasons by whether nodes were without room, and by name.
type Reasons = BTreeMap<(bool, Name), ReasonCount>;

impl GroupPass {
    /// The counts of a failed placement, with what came closest.
    pub(crate) fn failure(&self, cluster: &mut Cluster<'_>, index: u32) -> PassMetrics {
        let counts = self.metrics(cluster);
        self.explained(cluster, index, 0..cluster.len(), counts)
    }

    /// The counts of a failed placement without what came closest.
    pub(crate) fn bare_failure(&self, cluster: &mut Cluster<'_>) -> PassMetrics {
        let counts = self.metrics(cluster);
        self.explained(cluster, 0, 0..0, counts)
    }

    /// The counts of a failure on one row alone.
    pub(crate) fn failure_on(&self, cluster: &mut Cluster<'_>, index: u32, row: usize) -> PassMetrics {
        let counts = self.metrics_of(cluster, row);
        self.explained(cluster, index, row..row + 1, counts)
    }

    fn explained(
        &self,
        cluster: &mut Cluster<'_>,
        index: u32,
        rows: Range<usize>,
        counts: PassMetrics,
    ) -> PassMetrics {
        let resources_exhausted = self.exhausted_asks(&counts.dimension_exhausted);
        PassMetrics { resources_exhausted, near_misses: self.near_misses(cluster, index, rows), ..counts }
    }

    /// Returns the CPU and memory that tasks request, where nodes were short of them.
    fn exhausted_asks(&self, dimensions: &BTreeMap<Name, u32>) -> BTreeMap<Name, ExhaustedAsk> {
        if dimensions.is_empty() {
            return BTreeMap::new();
        }
        let short = |misfit: Misfit| dimensions.contains_key(misfit.to_string().as_str());
        let (cpu, memory) = (short(Misfit::Cpu), short(Misfit::Memory));
        let asked = |number: i64, counts: bool| if counts { u64::try_from(number).unwrap_or(0) } else { 0 };
        let tasks = self.task_group().tasks.iter();
        let asks = tasks.filter_map(|task| Some((task, task.resources.as_ref()?)));
        asks.map(|(task, resources)| {
            let ask = ExhaustedAsk {
                cpu_mhz: asked(resources.cpu, cpu),
                memory_mb: asked(resources.memory_mb, memory),
            };
            (Name::from(task.name.as_str()), ask)
        })
        .collect()
    }

    fn near_misses(&self, cluster: &mut Cluster<'_>, index: u32, rows: Range<usize>) -> Vec<NearMiss> {
        let mut reasons = Reasons::new();
        let mut classes: BTreeMap<u64, Name> = BTreeMap::new();
        let mut groups = self.miss_groups(cluster, rows);
        if groups.len() > LOOKED && self.task_group().device_asks().next().is_some() {
            groups.sort_by_key(|group| cluster.committed_devices(group.nearest).is_none());
        }
        for (number, group) in groups.into_iter().enumerate() {
            if number < LOOKED {
                self.look_closely(cluster, index, group, &mut reasons, &mut classes);
            } else {
                self.look_once(cluster, group, &mut reasons, &classes);
            }
        }
        let mut found: Vec<NearMiss> = reasons
            .into_iter()
            .filter_map(|((exhausted, reason), found)| {
                let (_, row, lack) = found.nearest?;
                let node = Arc::clone(cluster.node(row));
                let (nodes, only) = (found.nodes, found.only);
                let detail = self.detail(cluster, row, &reason, &lack);
                Some(NearMiss {
                    reason,
                    exhausted,
                    nodes,
                    only,
                    node: node.id,
                    node_name: node.name.clone(),
                    detail,
                    lack,
                })
            })
            .collect();
        found.sort_by_key(|miss| Reverse(miss.nodes));
        found.truncate(NearMiss::MOST);
        found
    }

    /// All that keeps the group off a row, in the order in which it is asked for; nothing when the row is open.
    pub(crate) fn lacking(&self, cluster: &mut Cluster<'_>, index: u32, row: usize) -> Vec<(Reason, Lack)> {
        let mut all = match self.verdict(row) {
            Verdict::Open => return Vec::new(),
            Verdict::Exhausted(_) => Vec::new(),
            Verdict::Filtered(_) => {
                let mut all = self.all_reasons(cluster.node(row), index);
                all.extend(self.kept_off(cluster, row).map(|reason| (reason, Lack::Plain)));
                all
            }
        };
        let short = self.shortages(cluster, row);
        // What filters say of devices, and what is said where they are picked, is one thing.
        let filtered = all.iter().position(|(reason, _)| *reason == Reason::DeviceMissing);
        for (reason, lack) in short {
            match filtered.filter(|_| reason == Reason::DevicesTaken) {
                Some(at) if matches!(lack, Lack::Short { .. }) => all[at].1 = lack,
                Some(_) => {}
                None => all.push((reason, lack)),
            }
        }
        all
    }

    /// Notes all that keeps the task group off some like rows.
    fn look_closely(
        &self,
        cluster: &mut Cluster<'_>,
        index: u32,
        MissGroup { nearest: row, rows, .. }: MissGroup,
        reasons: &mut Reasons,
        classes: &mut BTreeMap<u64, Name>,
    ) {
        let exhausted = match self.verdict(row) {
            Verdict::Open => return,
            Verdict::Exhausted(_) => true,
            Verdict::Filtered(_) => false,
        };
        let all = self.lacking(cluster, index, row);
        let many = all.len();
        let distance = self.distance(cluster, row, &all);
        let Some((reason, lack)) = all.into_iter().next() else { return };
        let reason = Name::from(reason.to_string());
        if !exhausted {
            classes.entry(cluster.node(row).computed_class).or_insert_with(|| reason.clone());
        }
        let fresh = || ReasonCount { nodes: 0, only: 0, nearest: None };
        let found = reasons.entry((exhausted, reason)).or_insert_with(fresh);
        found.nodes += rows;
        found.only += if many == 1 { rows } else { 0 };
        if found.nearest.as_ref().is_none_or(|nearest| (distance, row) < (nearest.0, nearest.1)) {
            found.nearest = Some((distance, row, lack));
        }
    }

    /// Counts like rows under the reason that their verdict names.
    fn look_once(
        &self,
        cluster: &Cluster<'_>,
        MissGroup { nearest: row, rows, .. }: MissGroup,
        reasons: &mut Reasons,
        classes: &BTreeMap<u64, Name>,
    ) {
        let (exhausted, reason) = match self.verdict(row) {
            Verdict::Open => return,
            Verdict::Exhausted(reason) => (true, reason),
            Verdict::Filtered(reason) => (false, reason),
        };
        let mut name = self.tally().name(reason).clone();
        if *name == *INELIGIBLE {
            name = classes.get(&cluster.node(row).computed_class).cloned().unwrap_or(name);
        }
        if let Some(found) = reasons.get_mut(&(exhausted, name)) {
            found.nodes += rows;
        }
    }

    /// Returns the distance of a row, given all that it lacks.
    pub(crate) fn distance(&self, cluster: &Cluster<'_>, row: usize, lacks: &[(Reason, Lack)]) -> Distance {
        let devices = &cluster.node(row).resources.devices;
        let other_devices = self
            .task_group()
            .device_asks()
            .any(|ask| !devices.iter().any(|device| matches_name(&ask.name, device)));

        Distance {
            no_devices: other_devices && devices.is_empty(),
            other_devices,
            filtered: matches!(self.verdict(row), Verdict::Filtered(_)),
            reasons: lacks.len(),
            shortfall: if let Some((_, Lack::Short { by, .. })) = lacks.first() { *by } else { 0 },
        }
    }

    /// Returns more about one reason of a row: the state of its devices, or why a driver is missing.
    pub(super) fn detail(
        &self,
        cluster: &mut Cluster<'_>,
        row: usize,
        reason: &str,
        lack: &Lack,
    ) -> Option<Name> {
        let node = Arc::clone(cluster.node(row));
        if reason == Reason::DEVICE_MISSING || reason == Reason::DEVICES_TAKEN {
            return describe_shortage(&node, &cluster.use_without_holders(row), self.task_group())
                .map(Name::from);
        }
        why_undetected(&node, reason, lack)
    }

    /// Every dimension that a row has too little of, in the order in which they are asked for.
    fn shortages(&self, cluster: &mut Cluster<'_>, row: usize) -> Vec<(Reason, Lack)> {
        let mut short = self.not_picked(cluster, row);
        let max = cluster.node(row).resources.max_allocs;
        if max > 0 && cluster.allocs(row) >= max {
            let by = u64::from(cluster.allocs(row) - max) + 1;
            let lack = Lack::Short { by, asked: 1, unit: "allocations".into() };
            short.push((Misfit::MaxAllocs.into(), lack));
        }
        if let Some(misfit) = cluster.broken(row) {
            short.push((misfit.before_the_plan(), Lack::Plain));
        }
        let (has, used, ask) = (cluster.has(row), cluster.used(row), self.ask());
        let plain = [
            (Misfit::Cpu, has.cpu_mhz, used.cpu_mhz, ask.cpu_mhz, "MHz"),
            (Misfit::Memory, has.memory_mb, used.memory_mb, ask.memory_mb, "MiB"),
            (Misfit::Disk, has.disk_mb, used.disk_mb, ask.disk_mb, "MiB"),
            (Misfit::Bandwidth, has.mbits, used.mbits, ask.mbits, "Mbit/s"),
        ];
        for (misfit, has, used, asked, unit) in plain {
            let by = used.saturating_add(asked).saturating_sub(has);
            if by > 0 {
                short.push((misfit.into(), Lack::Short { by, asked, unit: unit.into() }));
            }
        }
        if short.is_empty()
            && let Err(reason) = self.after(cluster, row, model::AllocId::NONE)
        {
            short.push((reason, Lack::Plain));
        }
        short
    }

    /// Returns the reasons why ports, cores or devices cannot be picked on a row, if any.
    fn not_picked(&self, cluster: &mut Cluster<'_>, row: usize) -> Vec<(Reason, Lack)> {
        let group = self.task_group();
        if !crate::cluster::asks_exclusive(group) {
            return Vec::new();
        }
        let node = Arc::clone(cluster.node(row));
        let used = if group.all_networks().next().is_some() {
            cluster.host_use(row)
        } else {
            cluster.use_without_holders(row)
        };
        let Err(reason) = pick(&node, &used, group, model::AllocId::NONE) else { return Vec::new() };
        let lack = if reason == Reason::DevicesTaken {
            shortfall(&node, &used, group)
        } else if reason == Reason::DynamicPorts {
            missing_ports(&node, &used, group)
        } else if reason == Reason::Misfit(Misfit::Cores) {
            missing_cores(&node, &used, u64::from(self.ask().cores))
        } else if let Reason::PortTaken { .. } = reason {
            let asks = group.all_networks().flat_map(|(_, network)| &network.reserved_ports);
            let mut ports = asks.filter_map(|ask| u16::try_from(ask.value).ok());
            let holder = ports.find_map(|port| cluster.snapshot().alloc(used.holder_of(port)?));
            // Everybody who may read this job sees the result, so jobs of other namespaces stay unnamed.
            let holder = holder.filter(|holder| holder.job.namespace == self.job().namespace);
            holder.map_or(Lack::Plain, |holder| Lack::HeldBy(Name::from(holder.job.id.as_str())))
        } else {
            Lack::Plain
        };
        vec![(reason, lack)]
    }
}

/// Returns a node's explanation for a driver that it lacks.
fn why_undetected(node: &Node, reason: &str, lack: &Lack) -> Option<Name> {
    let Lack::Without(driver) = lack else { return None };
    let info = node.drivers.get(driver).filter(|_| Reason::DriverMissing.to_string() == reason)?;
    (!info.description.is_empty()).then(|| info.description.clone())
}

/// Returns a node's shortfall of the cores that a group requests.
fn missing_cores(node: &Node, used: &NodeUse, asked: u64) -> Lack {
    let usable = |core: &&model::Core| !core.disabled && !node.reserved.cores.contains(&core.id);
    let free = node.resources.cores.iter().filter(usable).filter(|core| used.core_free(core.id));
    match asked.checked_sub(free.count() as u64) {
        None | Some(0) => Lack::Plain,
        Some(by) => Lack::Short { by, asked, unit: "cores".into() },
    }
}

/// Returns a node's shortfall of the dynamic ports that a group requests.
fn missing_ports(node: &Node, used: &NodeUse, group: &TaskGroup) -> Lack {
    let networks = || group.all_networks().map(|(_, network)| network);
    let Some(network) = networks().find(|network| !network.dynamic_ports.is_empty()) else {
        return Lack::Plain;
    };
    let asked: u64 = networks().map(|network| network.dynamic_ports.len() as u64).sum();
    let free = free_ports(node, used, group, network);
    Lack::Short { by: asked.saturating_sub(free).max(1), asked, unit: "ports".into() }
}
