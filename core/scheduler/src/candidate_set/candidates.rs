//! The candidate nodes of a pool and its datacenters: what does not change while they are used.
//!
//! Rows are in the order of node ids, which is the same on every server. Slots are where the columns keep a node;
//! they differ between servers, and nothing is decided by their order.

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};

use model::{Job, Name, Node, NodeId, folded, offers_alike, splitmix};
use state::State;
use state::columns::{Memo, NodeRow, Room};

use super::footprints::Footprints;
use super::stamps::Stamps;
use crate::feasible::{Kind, Rows, in_scope};
use crate::rank::{DeviceModels, TaskMix};
use crate::recent::Recent;
use crate::shared_ports::SharedPorts;
use crate::usage::Amounts;

/// The row of a slot whose node is no candidate.
const NO_ROW: u32 = u32::MAX;
/// Different offers that a further one is compared with.
const COMPARED: usize = 16;

/// The data that cohorts need about the node of a slot, packed together so that memory is read sequentially.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Slot {
    /// A hash of the node's id, for ties.
    pub(crate) mixed: u64,
    /// Its row, or [`NO_ROW`].
    pub(crate) row: u32,
    /// Its node class: a place in the candidate set's `classes`.
    pub(crate) class: u32,
}

/// The data that a placement needs about its node, in one cache line.
#[derive(Debug, Clone, Copy)]
#[repr(align(64))]
pub(crate) struct Row {
    pub(crate) id: NodeId,
    /// Its capacity for allocations.
    pub(crate) has: Room,
    /// A hash of its id, for ties.
    pub(crate) mixed: u64,
    pub(crate) slot: u32,
    /// Allocations that it takes at most; 0 means any number.
    pub(crate) max_allocs: u32,
    pub(crate) has_devices: bool,
    /// Its node class: a place in the candidate set's `classes`.
    pub(crate) class: u32,
}

/// The properties that all nodes of a kind have, so that only the first one's record is read.
#[derive(Clone, Copy)]
struct Traits {
    kind: u32,
    class: u32,
    has_devices: bool,
}

/// The candidate nodes.
#[derive(Debug, Default)]
pub(crate) struct CandidateSet {
    pool: String,
    datacenters: Vec<String>,
    pub(crate) nodes: Vec<Arc<Node>>,
    /// Ids of the nodes, in order.
    pub(crate) ids: Vec<NodeId>,
    pub(crate) rows: Vec<Row>,
    /// The kind of each node: nodes of one class with the same offer share a kind.
    kind_of: Vec<u32>,
    kinds: Vec<Kind>,
    /// Names of node classes.
    pub(crate) classes: Vec<Name>,
    /// As long as the columns.
    pub(crate) by_slot: Vec<Slot>,
    /// Candidates by datacenter.
    pub(crate) available: BTreeMap<Name, u32>,
    /// All nodes of the shared host, if a candidate is among them.
    pub(crate) shared_host: Vec<NodeId>,
    pub(crate) device_models: Arc<DeviceModels>,
    mixes: Recent<TaskMix, 2>,
    by_csi_plugins: OnceLock<Vec<Vec<u32>>>,
    /// Recent results of filters; `place` chooses their type.
    pub(crate) feasible: Memo,
    /// Tells which chunks of the columns changed from one evaluation to the next.
    pub(crate) stamps: Stamps,
    pub(crate) footprints: Footprints,
}

/// The candidate sets of one set of nodes.
type CandidateSets = Recent<CandidateSet, 16>;

/// A row, a slot or a count of nodes in 32 bits.
pub(crate) fn index(number: usize) -> u32 {
    u32::try_from(number).expect("a region has fewer than 2^32 nodes")
}

/// The plain numbers of a row of the columns; what is below nothing counts as nothing.
pub(crate) fn amounts(room: &Room) -> Amounts {
    let quantity = |number: i32| u64::try_from(number).unwrap_or(0);
    Amounts {
        cpu_mhz: quantity(room.cpu_mhz),
        memory_mb: quantity(room.memory_mb),
        disk_mb: quantity(room.disk_mb),
        mbits: quantity(room.mbits),
    }
}

/// The kind in `distinct` that has the drivers and networks of a node; else the node's own, which joins them.
fn first_alike<'n>(distinct: &mut Vec<(&'n Node, u32)>, node: &'n Node, kind: u32) -> u32 {
    if let Some(&(_, earlier)) = distinct.iter().find(|(other, _)| offers_alike(node, other)) {
        return earlier;
    }
    if distinct.len() < COMPARED {
        distinct.push((node, kind));
    }
    kind
}

impl CandidateSet {
    /// The nodes on which a job may be placed now.
    pub(crate) fn of(snapshot: &State, job: &Job) -> Arc<Self> {
        let candidate_sets = snapshot.columns().memo().get_or_init(CandidateSets::default);
        let is_same = |candidate_set: &Self| {
            candidate_set.pool == job.node_pool && candidate_set.datacenters == job.datacenters
        };
        candidate_sets.get_or_make(is_same, || Self::new(snapshot, job))
    }

    /// Builds the candidate set, examining the properties that nodes of one kind share only once.
    fn new(snapshot: &State, job: &Job) -> Self {
        let columns = snapshot.columns();
        let slots = columns.chunks().len() * state::columns::CHUNK;
        let mut candidate_set = Self {
            pool: job.node_pool.clone(),
            datacenters: job.datacenters.clone(),
            by_slot: vec![Slot { mixed: 0, row: NO_ROW, class: 0 }; slots],
            ..Self::default()
        };
        let mut known: BTreeMap<(u64, u64), Option<Traits>> = BTreeMap::new();
        let mut offers: BTreeMap<u64, u32> = BTreeMap::new();
        let mut distinct: Vec<(&Node, u32)> = Vec::new();
        let mut computed_classes: BTreeMap<u64, u32> = BTreeMap::new();
        let mut classes: BTreeMap<Name, u32> = BTreeMap::new();
        let mut device_models = DeviceModels::default();
        // All three are in the order of ids and hold the same nodes.
        let places = columns.in_order().zip(columns.slots());
        for (node, (read, slot)) in snapshot.nodes().zip(places).filter(|(_, (read, _))| read.ready) {
            let traits = *known.entry((read.class, read.offer)).or_insert_with(|| {
                in_scope(job, node).then(|| {
                    let (first, kind) = (index(candidate_set.nodes.len()), index(candidate_set.kinds.len()));
                    let same_offer =
                        *offers.entry(read.offer).or_insert_with(|| first_alike(&mut distinct, node, kind));
                    let same_class = *computed_classes.entry(read.class).or_insert(kind);
                    candidate_set.kinds.push(Kind { first, class: read.class, same_class, same_offer });
                    let class = *classes.entry(node.class.clone()).or_insert_with(|| {
                        candidate_set.classes.push(node.class.clone());
                        index(candidate_set.classes.len() - 1)
                    });
                    Traits { kind, class, has_devices: !node.resources.devices.is_empty() }
                })
            });
            let Some(traits) = traits else { continue };
            candidate_set.push(node, &read, slot, traits);
            if let Some(devices) = columns.free_devices(slot) {
                device_models.add(node, devices);
            }
        }
        candidate_set.device_models = Arc::new(device_models);

        let mut counts = vec![0; candidate_set.kinds.len()];
        candidate_set.kind_of.iter().for_each(|&kind| counts[kind as usize] += 1);
        for (kind, count) in candidate_set.kinds.iter().zip(counts) {
            *candidate_set
                .available
                .entry(candidate_set.nodes[kind.first as usize].datacenter.clone())
                .or_default() += count;
        }
        if candidate_set.kinds.iter().any(|kind| candidate_set.nodes[kind.first as usize].is_on_shared_host())
        {
            candidate_set.shared_host = SharedPorts::find_nodes(snapshot);
        }
        candidate_set
    }

    /// Returns the rows in groups whose storage plugins have the same health, limit and topology.
    pub(crate) fn by_csi_plugins(&self) -> &[Vec<u32>] {
        self.by_csi_plugins.get_or_init(|| {
            let mut groups = BTreeMap::<Vec<_>, Vec<u32>>::new();
            for (row, node) in self.nodes.iter().enumerate() {
                let plugins = node.csi_plugins.iter();
                let offer =
                    plugins.map(|(id, plugin)| (id, plugin.healthy, plugin.max_volumes, &plugin.topology));
                groups.entry(offer.collect()).or_default().push(index(row));
            }
            groups.into_values().collect()
        })
    }

    fn push(
        &mut self,
        node: &Arc<Node>,
        read: &NodeRow,
        slot: u32,
        Traits { kind, class, has_devices }: Traits,
    ) {
        let mixed = splitmix(folded(read.id.0));
        self.by_slot[slot as usize] = Slot { mixed, row: index(self.nodes.len()), class };
        self.rows.push(Row {
            id: read.id,
            has: read.capacity,
            mixed,
            slot,
            max_allocs: read.max_allocs,
            has_devices,
            class,
        });
        self.nodes.push(Arc::clone(node));
        self.ids.push(read.id);
        self.kind_of.push(kind);
    }

    /// Returns the mix of tasks that compete for the candidates' devices; none if they have no devices.
    pub(crate) fn task_mix(&self, snapshot: &State) -> Option<Arc<TaskMix>> {
        if self.device_models.all().is_empty() {
            return None;
        }

        let demand = snapshot.device_demand();
        Some(
            self.mixes.get_or_make(
                |mix| mix.is_of(demand),
                || TaskMix::new(demand, &self.device_models, &self.pool),
            ),
        )
    }

    /// Returns the number of candidates.
    pub(crate) fn len(&self) -> usize {
        self.nodes.len()
    }

    /// The rows as filters look at them.
    pub(crate) fn view(&self) -> Rows<'_> {
        Rows { nodes: &self.nodes, kind_of: &self.kind_of, kinds: &self.kinds }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nodes_share_an_answer_unless_drivers_networks_or_ports_differ() {
        let mut nodes: Vec<Node> = (0..5).map(testkit::node).collect();
        nodes[1] = testkit::with_csi_plugin(testkit::node(1));
        nodes[2].drivers.get_mut("mock_driver").unwrap().healthy = false;
        nodes[3].resources.networks[0].alias = Name::from("public");
        nodes[4].resources.dynamic_ports.max -= 1;
        let mut distinct = Vec::new();
        let kinds: Vec<u32> =
            (0..).zip(&nodes).map(|(kind, node)| first_alike(&mut distinct, node, kind)).collect();
        assert_eq!(kinds, [0, 0, 2, 3, 4]);
    }
}
