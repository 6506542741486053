//! Openings: the index at which each node, quota or concurrency limit last had more to give, and what it has now.
//!
//! Limits: one entry for each node. Limits that have not opened for [`HISTORY`] are forgotten.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use model::{HeldRoom, Name, Nanos, NodeId, Share, Timestamp};
use state::State;
use state::columns::{CHUNK, FreeGroup, Room};

use super::holders::Holders;

/// No evaluation is planned on a state that is older than this.
const HISTORY: Nanos = Nanos::from_mins(15);

/// The changes of the state that may let waiting jobs start.
#[derive(Debug, Default)]
pub struct Opened {
    /// Nodes with more room.
    pub nodes: BTreeSet<NodeId>,
    /// Nodes that are gone.
    pub removed_nodes: BTreeSet<NodeId>,
    /// Quotas and concurrency limits with more left.
    pub limits: BTreeSet<Name>,
    /// Whether a CSI volume or a sticky one was registered or released.
    pub csi: bool,
    /// Whether the room that is left when all batch work has ended may be another.
    pub reshaped: bool,
    /// Whether a service has grown or a quota has changed, which may keep the holder of a quota out for good.
    pub narrowed: bool,
}

/// Resources as far as the node columns tell them apart.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Supply {
    pub(super) room: Room,
    /// The number of whole devices, of any kind.
    pub(super) devices: u64,
    /// The largest part of one device.
    pub(super) share: Share,
}

impl Supply {
    fn new(room: Room, groups: &[FreeGroup]) -> Self {
        let devices = groups.iter().map(|group| u64::from(group.whole)).sum();
        let remainder =
            groups.iter().filter_map(|group| group.remainders.last().copied()).max().unwrap_or_default();
        Self { room, devices, share: if devices > 0 { Share::WHOLE } else { remainder } }
    }

    pub(super) fn covers(&self, need: &Self) -> bool {
        need.room.fits_in(&self.room) && need.devices <= self.devices && need.share <= self.share
    }

    /// Returns how many times it covers a need. Shares of devices are not counted.
    pub(super) fn count(&self, need: &Self) -> u64 {
        let amounts = |supply: &Self| {
            let Room { cpu_mhz, memory_mb, disk_mb, mbits } = supply.room;
            [cpu_mhz, memory_mb, disk_mb, mbits]
                .map(|amount| u64::try_from(amount).unwrap_or(0))
                .into_iter()
                .chain([supply.devices])
        };
        amounts(self)
            .zip(amounts(need))
            .filter_map(|(free, needed)| free.checked_div(needed))
            .min()
            .unwrap_or(u64::MAX)
    }

    /// Combines two supplies resource by resource, with `Ord::min` or `Ord::max` as `choose`.
    pub(super) fn combine(&self, other: &Self, choose: fn(i128, i128) -> i128) -> Self {
        let small = |left: i32, right: i32| i32::try_from(choose(left.into(), right.into())).unwrap_or(left);
        let large = |left: u64, right: u64| u64::try_from(choose(left.into(), right.into())).unwrap_or(left);
        let room = Room {
            cpu_mhz: small(self.room.cpu_mhz, other.room.cpu_mhz),
            memory_mb: small(self.room.memory_mb, other.room.memory_mb),
            disk_mb: small(self.room.disk_mb, other.room.disk_mb),
            mbits: small(self.room.mbits, other.room.mbits),
        };
        let share = Share::from_millionths(large(self.share.millionths(), other.share.millionths()));
        Self { room, devices: large(self.devices, other.devices), share }
    }
}

/// A node that has opened, as it is now.
#[derive(Debug)]
pub(super) struct Vacancy {
    pub(super) node: NodeId,
    opened: u64,
    pub(super) class: u64,
    /// The index at which its record last changed.
    pub(super) changed: u64,
    /// No allocation there has a lower priority.
    pub(super) lowest_priority: i64,
    pub(super) free: Supply,
    /// What each hold on it leaves, by the position of the holder.
    pub(super) beside_holds: Vec<(usize, Supply)>,
}

impl Vacancy {
    fn of(state: &State, holders: &Holders, node: NodeId, opened: u64) -> Option<Self> {
        let columns = state.columns();
        let slot = columns.slot(node)?;
        let row = columns.row(slot).filter(|row| row.ready)?;
        let (room, devices) = (row.capacity.minus(&row.used), columns.free_devices(slot));

        let beside = |held: &HeldRoom| {
            let used = |id: &str| columns.held(node).map_or(Share::ZERO, |used| used.device_used(id));
            let groups = devices
                .map(|devices| devices.recount(|id| Share::WHOLE.saturating_sub(used(id) + held.device(id))));
            let left = room.minus(&Room::of_amounts(state.beyond_awaited(held)));
            Supply::new(left, &groups.unwrap_or_default()).combine(&Supply::default(), Ord::max)
        };
        let holds = holders
            .all
            .iter()
            .enumerate()
            .filter_map(|(position, holder)| Some((position, holder.hold.on(node)?)));

        let floor = columns.chunks()[slot as usize / CHUNK].priority_floor[slot as usize % CHUNK];
        Some(Self {
            node,
            opened,
            class: row.class,
            changed: state.node(node)?.modify_index,
            lowest_priority: if row.allocs == 0 { i64::MAX } else { floor.into() },
            free: Supply::new(room, devices.map_or(&[], |devices| &devices.groups)),
            beside_holds: holds.map(|(position, held)| (position, beside(held))).collect(),
        })
    }
}

/// All openings, and what has been read of the current state about them.
#[derive(Debug, Default)]
pub(super) struct Openings {
    by_node: BTreeMap<NodeId, u64>,
    by_index: BTreeSet<(u64, NodeId)>,
    limits: BTreeMap<Name, (u64, Timestamp)>,
    pub(super) csi: u64,
    pub(super) reshaped: u64,
    pub(super) narrowed: u64,
    /// The nodes that opened after `surveyed`, newest first.
    vacancies: Vec<Vacancy>,
    surveyed: Option<u64>,
    all: Option<Vec<Vacancy>>,
    largest_batch_node: Option<Option<Supply>>,
}

impl Openings {
    /// Takes note of a new state. Returns whether anything has opened.
    pub(super) fn advance(&mut self, now: Timestamp, index: u64, opened: Opened) -> bool {
        self.vacancies.clear();
        (self.surveyed, self.all, self.largest_batch_node) = (None, None, None);
        let any = !opened.nodes.is_empty() || !opened.limits.is_empty() || opened.csi || opened.reshaped;

        for node in opened.removed_nodes.iter().chain(&opened.nodes) {
            if let Some(earlier) = self.by_node.remove(node) {
                self.by_index.remove(&(earlier, *node));
            }
        }
        for node in opened.nodes {
            self.by_node.insert(node, index);
            self.by_index.insert((index, node));
        }

        self.limits.extend(opened.limits.into_iter().map(|name| (name, (index, now))));
        self.csi = if opened.csi { index } else { self.csi };
        self.reshaped = if opened.reshaped { index } else { self.reshaped };
        self.narrowed = if opened.narrowed { index } else { self.narrowed };
        any
    }

    pub(super) fn forget_old_limits(&mut self, now: Timestamp, is_awaited: impl Fn(&Name) -> bool) {
        self.limits.retain(|name, (_, time)| now.since(*time) < HISTORY || is_awaited(name));
    }

    /// Returns the index at which a quota or concurrency limit last opened.
    pub(super) fn of_limit(&self, name: &str) -> u64 {
        self.limits.get(name).map_or(0, |(index, _)| *index)
    }

    /// Returns the index at which any node last opened.
    pub(super) fn of_nodes(&self) -> u64 {
        self.by_index.last().map_or(0, |(index, _)| *index)
    }

    /// Returns the ready nodes that opened after an index.
    pub(super) fn after(&mut self, state: &State, holders: &Holders, index: u64) -> &[Vacancy] {
        let surveyed = self.surveyed.unwrap_or(u64::MAX - 1);
        if index < surveyed {
            let unread = self.by_index.range((index + 1, NodeId::NONE)..(surveyed + 1, NodeId::NONE)).rev();
            self.vacancies
                .extend(unread.filter_map(|(opened, node)| Vacancy::of(state, holders, *node, *opened)));
            self.surveyed = Some(index);
        }
        &self.vacancies[..self.vacancies.partition_point(|vacancy| vacancy.opened > index)]
    }

    /// Returns all ready nodes, those with the most whole devices first.
    pub(super) fn all(&mut self, state: &State, holders: &Holders) -> &[Vacancy] {
        self.all.get_or_insert_with(|| {
            let mut all: Vec<_> =
                state.nodes().filter_map(|node| Vacancy::of(state, holders, node.id, 0)).collect();
            all.sort_by_key(|vacancy| Reverse(vacancy.free.devices));
            all
        })
    }

    /// Returns the most that any ready node with batch work has of each resource; none if no such work runs.
    pub(super) fn largest_batch_node(&mut self, state: &State) -> Option<Supply> {
        *self.largest_batch_node.get_or_insert_with(|| {
            let rows =
                state.columns().chunks().iter().flat_map(|chunk| (0..CHUNK).map(move |row| (chunk, row)));
            let with_batch =
                rows.filter(|(chunk, row)| chunk.batch_allocs[*row] > 0 && chunk.ready[*row] != 0);
            let supplies = with_batch.map(|(chunk, row)| {
                let groups = chunk.held.free_devices(row).into_iter().flat_map(|devices| &devices.groups);
                let devices = groups.map(|group| u64::from(group.healthy)).sum();
                Supply { room: chunk.capacity.at(row), devices, share: Share::devices(devices.min(1)) }
            });
            supplies.reduce(|largest, next| largest.combine(&next, Ord::max))
        })
    }
}
