//! The candidate nodes of one evaluation, and what is in use on them while its plan grows.
//!
//! Rows are in the order of node ids, which is the same on every server. Ports, cores, devices and host volumes are looked
//! at only where a group asks for them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, OnceLock};

use model::{Alloc, AllocId, Job, Node, NodeId, Share, TaskGroup, VolumeRequest, VolumeType};
use state::State;
use state::columns::{CHUNK, FreeDevices, Room};
use state::tables::CsiTable;

use crate::assign::{Picked, pick};
use crate::candidate_set::{CandidateSet, amounts, index};
use crate::fits::{Misfit, fits};
use crate::lazy_use::LazyUse;
use crate::reason::Reason;
use crate::shared_ports::SharedPorts;
use crate::sparse::Sparse;
use crate::usage::{Amounts, Claim, NodeUse};

/// Looks at a changed row that take about as long as sorting its chunk into cohorts.
const LOOKS_PER_STAMP: usize = 64;

/// The candidate nodes of one evaluation.
#[derive(Debug, Clone)]
pub(crate) struct Cluster<'a> {
    snapshot: &'a State,
    candidate_set: Arc<CandidateSet>,
    /// Each row's index in `changed` plus 1; 0 where the snapshot's columns hold its usage.
    places: Sparse<u32>,
    changed: Vec<Changed<'a>>,
    /// The stamp of each chunk: that of the snapshot, or a new one that stands for the plan's changes as well.
    stamps: Vec<u64>,
    /// Whether the stamp of a chunk is such a new one.
    restamped: Vec<bool>,
    /// Places in `changed` of the rows that changed since their chunk got its stamp.
    unstamped: Vec<usize>,
    /// The number of times those rows have been examined.
    looks: usize,
    /// Nodes that are over-committed already, whatever the plan does.
    broken: BTreeMap<usize, Misfit>,
    /// Whether groups of this evaluation ask for ports, cores, devices or host volumes.
    detailed: bool,
    /// Whether a group wants a host volume for itself.
    own_volumes: bool,
    /// The most ports that one node of the snapshot has in use; counted when first needed.
    most_held: OnceLock<usize>,
    /// The most ports that are known of one changed row.
    most_known: usize,
    /// The current claims on the volumes of storage plugins.
    csi: CsiTable,
    /// The job's users of such volumes that the plan stops or is about to replace.
    pub(crate) unmounting: BTreeSet<AllocId>,
    /// The instances with sticky volumes that the plan places, by group.
    sticky: BTreeMap<String, Vec<(u32, NodeId)>>,
    /// Empty unless the job has a network and candidates share a host.
    shared_ports: SharedPorts,
}

/// The usage of a row that was examined in detail, or changed.
#[derive(Debug, Clone)]
struct Changed<'a> {
    row: u32,
    used: Amounts,
    allocs: u32,
    /// Whether it is in `unstamped`.
    unstamped: bool,
    /// Whether cores or devices changed, which no stamp covers.
    hardware: bool,
    /// Ports, cores and devices in use; made when first needed.
    detail: Option<Box<LazyUse<'a>>>,
}

/// Converts usage to the form that the columns hold; none if it overflows them.
fn narrow(used: Amounts) -> Option<Room> {
    let narrow = |quantity: u64| i32::try_from(quantity).ok();
    Some(Room {
        cpu_mhz: narrow(used.cpu_mhz)?,
        memory_mb: narrow(used.memory_mb)?,
        disk_mb: narrow(used.disk_mb)?,
        mbits: narrow(used.mbits)?,
    })
}

/// Whether a group asks for ports, cores or devices.
pub(crate) fn asks_exclusive(group: &TaskGroup) -> bool {
    let ports =
        |network: &model::NetworkAsk| !network.reserved_ports.is_empty() || !network.dynamic_ports.is_empty();
    let exclusive = |resources: &model::Resources| resources.cores > 0 || !resources.devices.is_empty();
    group.all_networks().any(|(_, network)| ports(network))
        || group.tasks.iter().filter_map(|task| task.resources.as_ref()).any(exclusive)
}

/// Whether a group asks for volumes of its hosts.
pub(crate) fn asks_host_volume(group: &TaskGroup) -> bool {
    group.volumes.values().any(|ask| ask.volume_type == VolumeType::Host)
}

/// Whether a group wants a host volume for itself.
pub(crate) fn asks_own_volume(group: &TaskGroup) -> bool {
    group.volumes.values().any(VolumeRequest::is_exclusive)
}

impl<'a> Cluster<'a> {
    /// The nodes on which a job may be placed now. Nodes are not touched: what does not change is shared with
    /// other evaluations, and the rest stays in the columns.
    pub(crate) fn new(snapshot: &'a State, job: &Job) -> Self {
        Self::of(snapshot, job, CandidateSet::of(snapshot, job))
    }

    /// No candidates, for an evaluation that places nothing: after any change of a node, finding them takes a look at all nodes.
    pub(crate) fn without_nodes(snapshot: &'a State, job: &Job) -> Self {
        Self::of(snapshot, job, Arc::default())
    }

    fn of(snapshot: &'a State, job: &Job, candidate_set: Arc<CandidateSet>) -> Self {
        let chunks = snapshot.columns().chunks();
        let mut cluster = Self {
            snapshot,
            places: Sparse::new(candidate_set.len()),
            stamps: candidate_set.stamps.of(chunks),
            restamped: vec![false; chunks.len()],
            unstamped: Vec::new(),
            looks: 0,
            candidate_set,
            changed: Vec::new(),
            broken: BTreeMap::new(),
            detailed: job.task_groups.iter().any(|group| asks_exclusive(group) || asks_host_volume(group)),
            own_volumes: job.task_groups.iter().any(asks_own_volume),
            most_held: OnceLock::new(),
            most_known: 0,
            csi: snapshot.csi().clone(),
            unmounting: BTreeSet::new(),
            sticky: BTreeMap::new(),
            shared_ports: SharedPorts::default(),
        };
        if job.task_groups.iter().any(|group| group.all_networks().next().is_some()) {
            cluster.shared_ports = SharedPorts::new(snapshot, &cluster.candidate_set.shared_host);
        }
        for id in snapshot.columns().contested() {
            if let Some(row) = cluster.row(id) {
                cluster.note_broken(row);
            }
        }
        cluster
    }

    fn note_broken(&mut self, row: usize) {
        let node = Arc::clone(self.node(row));
        if let Err(misfit) = fits(&node, self.node_use(row)) {
            match misfit {
                Misfit::Port { .. } | Misfit::Cores | Misfit::Devices => _ = self.broken.insert(row, misfit),
                Misfit::MaxAllocs
                | Misfit::Cpu
                | Misfit::Memory
                | Misfit::Disk
                | Misfit::Bandwidth
                | Misfit::Volumes => {}
            }
        }
    }

    /// Returns the number of candidates.
    pub(crate) fn len(&self) -> usize {
        self.candidate_set.len()
    }

    /// Returns the immutable data that is shared with other evaluations.
    pub(crate) const fn candidate_set(&self) -> &Arc<CandidateSet> {
        &self.candidate_set
    }

    /// The node of a row.
    pub(crate) fn node(&self, row: usize) -> &Arc<Node> {
        &self.candidate_set.nodes[row]
    }

    /// The id of a row's node.
    pub(crate) fn id(&self, row: usize) -> NodeId {
        self.candidate_set.rows[row].id
    }

    /// Returns a row's capacity for allocations.
    pub(crate) fn has(&self, row: usize) -> Amounts {
        amounts(&self.candidate_set.rows[row].has)
    }

    fn change_of(&self, row: usize) -> Option<&Changed<'a>> {
        self.places.get(row).checked_sub(1).map(|place| &self.changed[place as usize])
    }

    /// Returns the resources in use on a row.
    pub(crate) fn used(&self, row: usize) -> Amounts {
        self.change_of(row).map_or_else(|| self.as_in_columns(row).0, |changed| changed.used)
    }

    /// Returns the number of allocations on a row.
    pub(crate) fn allocs(&self, row: usize) -> u32 {
        self.change_of(row).map_or_else(|| self.as_in_columns(row).1, |changed| changed.allocs)
    }

    /// Returns a row's usage and number of allocations according to the columns.
    fn as_in_columns(&self, row: usize) -> (Amounts, u32) {
        let (used, allocs) = self.in_slot(self.candidate_set.rows[row].slot as usize);
        (amounts(&used), allocs)
    }

    #[inline]
    fn in_slot(&self, slot: usize) -> (Room, u32) {
        let chunk = &self.snapshot.columns().chunks()[slot / CHUNK];
        let allocs = chunk.allocs[slot % CHUNK];
        // Where nothing runs, nothing is in use: four numbers less to read.
        (if allocs == 0 { Room::default() } else { chunk.used.at(slot % CHUNK) }, allocs)
    }

    /// The stamp of each chunk.
    pub(crate) fn stamps(&self) -> &[u64] {
        &self.stamps
    }

    /// Returns the usage of a row in the given slot, as of the stamp of its chunk.
    #[inline(always)]
    pub(crate) fn as_stamped(&self, slot: usize, row: usize) -> (Room, u32) {
        let changed = if self.restamped[slot / CHUNK] { self.change_of(row) } else { None };
        changed
            .and_then(|changed| Some((narrow(changed.used)?, changed.allocs)))
            .unwrap_or_else(|| self.in_slot(slot))
    }

    /// Gives new stamps to the chunks that changed, once looking at their changed rows has cost as much as that will.
    /// Without it every group of a job would look at the nodes of all groups before it.
    pub(crate) fn stamp_changes(&mut self) {
        self.looks += self.unstamped.len();
        if self.looks < LOOKS_PER_STAMP * self.unstamped.len() {
            return;
        }
        self.looks = 0;
        self.unstamped.retain(|&place| {
            let changed = &mut self.changed[place];
            let chunk = self.candidate_set.rows[changed.row as usize].slot as usize / CHUNK;
            (self.stamps[chunk], self.restamped[chunk]) = (self.candidate_set.stamps.fresh(), true);
            changed.unstamped = changed.hardware || narrow(changed.used).is_none();
            changed.unstamped
        });
    }

    /// The rows of which the stamps of their chunks do not say all.
    pub(crate) fn unstamped_rows(&self) -> Vec<usize> {
        let changed = self.unstamped.iter().map(|place| self.changed[*place].row as usize);
        changed.chain(self.broken.keys().copied()).collect()
    }

    /// Returns the free devices of a row before this plan and those in flight; none if it has no devices.
    #[inline]
    pub(crate) fn committed_devices(&self, row: usize) -> Option<&'a FreeDevices> {
        let row = &self.candidate_set.rows[row];
        if row.has_devices { self.snapshot.columns().free_devices(row.slot) } else { None }
    }

    /// Whether this plan or one in flight takes or frees cores or devices of a row.
    pub(crate) fn has_hardware_changes(&self, row: usize) -> bool {
        self.change_of(row).is_some_and(|changed| changed.hardware)
    }

    /// Returns the free part of a device instance of a row.
    pub(crate) fn device_left(&self, row: usize, id: &str) -> Share {
        match self.change_of(row).and_then(|changed| changed.detail.as_ref()) {
            Some(detail) => detail.device_left(id),
            None => LazyUse::of(self.snapshot, self.id(row), false).device_left(id),
        }
    }

    /// Whether batch work runs on a row.
    pub(crate) fn has_batch_work(&self, row: usize) -> bool {
        let slot = self.candidate_set.rows[row].slot as usize;
        self.snapshot.columns().chunks()[slot / CHUNK].batch_allocs[slot % CHUNK] > 0
    }

    /// Returns a priority that no allocation of a row is below.
    pub(crate) fn priority_floor(&self, row: usize) -> i16 {
        let slot = self.candidate_set.rows[row].slot as usize;
        self.snapshot.columns().chunks()[slot / CHUNK].priority_floor[slot % CHUNK]
    }

    /// Returns amounts that no allocation of a row exceeds.
    pub(crate) fn largest_alloc(&self, row: usize) -> Amounts {
        let slot = self.candidate_set.rows[row].slot as usize;
        amounts(&self.snapshot.columns().chunks()[slot / CHUNK].largest.at(slot % CHUNK))
    }

    /// The rows that changed or were looked at closely, with their ports, cores and devices where those were looked at.
    pub(crate) fn changed(&self) -> impl Iterator<Item = (usize, Option<&LazyUse<'a>>)> {
        self.changed.iter().map(|changed| (changed.row as usize, changed.detail.as_deref()))
    }

    /// The row of a node.
    pub(crate) fn row(&self, id: NodeId) -> Option<usize> {
        // System jobs go through the nodes in order.
        let last = self.changed.last().map_or(0, |changed| changed.row as usize);
        let near = (last..last + 2).find(|row| self.candidate_set.ids.get(*row) == Some(&id));
        near.or_else(|| self.candidate_set.ids.binary_search(&id).ok())
    }

    /// Returns the reason why nothing at all fits on a row; none for most rows.
    pub(crate) fn broken(&self, row: usize) -> Option<&Misfit> {
        self.broken.get(&row)
    }

    /// The place of a row in `changed`, where it is put if it is not there.
    fn place(&mut self, row: usize) -> usize {
        if self.places.get(row) == 0 {
            let (used, allocs) = self.as_in_columns(row);
            self.changed.push(Changed {
                row: index(row),
                used,
                allocs,
                unstamped: false,
                hardware: false,
                detail: None,
            });
            *self.places.get_mut(row) = index(self.changed.len());
        }
        self.places.get(row) as usize - 1
    }

    /// Whether an allocation may have a host volume of a row for itself.
    pub(crate) fn has_own_volume(&self, row: usize) -> bool {
        let held = self.snapshot.columns().held(self.id(row));
        self.change_of(row).is_some() || held.is_some_and(|held| !held.volumes.is_empty())
    }

    /// Returns the usage of a row, including ports, cores, devices and volumes.
    pub(crate) fn node_use(&mut self, row: usize) -> &NodeUse {
        let snapshot = self.snapshot;
        self.lazy_use(row).1.all(snapshot)
    }

    /// Returns a copy of a row's usage, with the ports that other nodes of its host use.
    pub(crate) fn host_use(&self, row: usize) -> NodeUse {
        let known = self.change_of(row).and_then(|changed| changed.detail.as_deref()).cloned();
        let plain = (self.used(row), self.allocs(row));
        let mut lazy =
            known.unwrap_or_else(|| LazyUse::new(self.snapshot, self.id(row), plain, self.own_volumes));

        let mut usage = std::mem::take(lazy.all(self.snapshot));
        self.shared_ports.add_to_usage(self.id(row), &mut usage);
        usage
    }

    /// Returns a copy of a row's usage in which the holders may be missing. That rarely needs an allocation to be read.
    pub(crate) fn use_without_holders(&mut self, row: usize) -> NodeUse {
        let snapshot = self.snapshot;
        self.lazy_use(row).1.without_holders(snapshot).into_owned()
    }

    /// The rows whose free ports depend on other rows.
    pub(crate) fn rows_sharing_ports(&self) -> Vec<usize> {
        self.shared_ports.nodes().iter().filter_map(|&node| self.row(node)).collect()
    }

    fn lazy_use(&mut self, row: usize) -> (&Arc<Node>, &mut LazyUse<'a>) {
        let place = self.place(row);
        let Changed { used, allocs, detail, .. } = &mut self.changed[place];
        let id = self.candidate_set.rows[row].id;
        let new = || Box::new(LazyUse::new(self.snapshot, id, (*used, *allocs), self.own_volumes));
        (&self.candidate_set.nodes[row], detail.get_or_insert_with(new))
    }

    /// Picks on a row what a group asks for beyond plain numbers.
    ///
    /// # Errors
    /// What is missing.
    pub(crate) fn pick(&mut self, row: usize, group: &TaskGroup, id: AllocId) -> Result<Picked, Reason> {
        if self.shared_ports.contains(self.id(row)) {
            let usage = self.host_use(row);
            return pick(self.node(row), &usage, group, id);
        }

        let snapshot = self.snapshot;
        let (node, used) = self.lazy_use(row);
        used.pick(snapshot, node, group, id)
    }

    /// Returns an upper bound on the ports in use on a row.
    pub(crate) fn most_ports_on(&mut self, row: usize) -> usize {
        self.lazy_use(row).1.most_ports()
    }

    /// Returns an upper bound on the ports in use on any row; none where the plan's ports are not tracked.
    pub(crate) fn most_ports(&self) -> Option<usize> {
        let count = || {
            let chunks = self.snapshot.columns().chunks().iter();
            chunks.flat_map(|chunk| &chunk.held.ports).copied().fold(0, u32::max) as usize
        };
        self.detailed.then(|| self.most_held.get_or_init(count) + self.most_known)
    }

    /// Whether what is in use on a row fits.
    pub(crate) fn fits(&mut self, row: usize) -> bool {
        let snapshot = self.snapshot;
        let (node, used) = self.lazy_use(row);
        fits(node, used.clone().all(snapshot)).is_ok()
    }

    /// Adds what a new allocation holds.
    pub(crate) fn add(&mut self, row: usize, claim: &Claim<'_>) {
        self.shared_ports.add(self.id(row), claim);
        self.note_hardware(row, claim);
        self.change(row, |used| used.add(claim));
    }

    /// Gives a new allocation its volumes of storage plugins. They stay until its client is done with it.
    pub(crate) fn mount(&mut self, row: usize, id: AllocId, job: &Job, group: &TaskGroup, index: u32) {
        let node = self.candidate_set.rows[row].id;
        self.csi.take(id, node, job, group, index);
        if group.sticky_volumes().next().is_some() {
            self.sticky.entry(group.name.clone()).or_default().push((index, node));
        }
    }

    /// Returns the instances of a group that the plan has placed on sticky volumes.
    pub(crate) fn on_sticky_volumes(&self, group: &str) -> &[(u32, NodeId)] {
        self.sticky.get(group).map_or(&[], Vec::as_slice)
    }

    /// Returns the current claims on the volumes of storage plugins.
    pub(crate) const fn csi(&self) -> &CsiTable {
        &self.csi
    }

    /// Takes away what an allocation held.
    pub(crate) fn remove(&mut self, row: usize, claim: &Claim<'_>) {
        self.broken.remove(&row);
        self.note_hardware(row, claim);
        if self.detailed || self.change_of(row).is_some_and(|changed| changed.detail.is_some()) {
            self.node_use(row);
        }
        self.change(row, |used| used.remove(claim));
    }

    /// Begins to track the cores and devices of a row if a claim has any. Free devices affect the score of every group.
    fn note_hardware(&mut self, row: usize, claim: &Claim<'_>) {
        if claim.assigned.exclusive.is_some() {
            self.lazy_use(row);
            let place = self.place(row);
            self.changed[place].hardware = true;
        }
    }

    fn change(&mut self, row: usize, change: impl FnOnce(&mut NodeUse)) {
        if self.detailed {
            self.lazy_use(row);
        }
        let place = self.place(row);
        let Changed { used, allocs, unstamped, detail, .. } = &mut self.changed[place];
        if !std::mem::replace(unstamped, true) {
            self.unstamped.push(place);
        }
        if let Some(detail) = detail {
            change(&mut detail.known);
            (*used, *allocs) = (detail.known.amounts, detail.known.allocs);
            self.most_known = self.most_known.max(detail.known.ports.len());
        } else {
            let mut plain = NodeUse { amounts: *used, allocs: *allocs, ..NodeUse::default() };
            change(&mut plain);
            (*used, *allocs) = (plain.amounts, plain.allocs);
        }
    }

    /// Takes away an allocation that the plan stops, if its node is a candidate and it still holds room.
    pub(crate) fn free(&mut self, alloc: &Alloc) -> Option<usize> {
        self.shared_ports.remove(alloc.id);
        let row = self.row(alloc.node)?;
        if !alloc.client_terminal() {
            self.remove(row, &Claim::of(alloc));
        }
        Some(row)
    }

    /// Gives the room back to an allocation whose stop was taken back.
    pub(crate) fn unfree(&mut self, alloc: &Alloc) {
        if alloc.client_terminal() {
            return;
        }
        match self.row(alloc.node) {
            Some(row) => self.add(row, &Claim::of(alloc)),
            None => self.shared_ports.add(alloc.node, &Claim::of(alloc)),
        }
    }

    /// The snapshot that this is about.
    pub(crate) const fn snapshot(&self) -> &'a State {
        self.snapshot
    }
}
