//! Used, free and stranded devices of nodes, for display.

use std::collections::BTreeMap;

use model::{Name, Node, NodeDevice, Share};
use parking_lot::Mutex;
use state::State;
use state::columns::FreeGroup;

use crate::candidate_set::amounts;
use crate::feasible::SelectorCheck;
use crate::fits::amounts_fit;
use crate::rank::{MAX_SHAPES, core_mhz, mean_request, shapes_of_pool};
use crate::usage::Amounts;

/// Stands in while no job requests a device that the node could serve.
const DEFAULT_TASK: Task = Task {
    count: 1,
    per_instance: Share::WHOLE,
    request: Amounts { cpu_mhz: 100, memory_mb: 300, disk_mb: 0, mbits: 0 },
};

/// The use of healthy devices.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct DeviceUse {
    /// The sum of `used` and `free`.
    pub total: Share,
    /// The amount that allocations hold.
    pub used: Share,
    /// The amount that no allocation holds.
    pub free: Share,
    /// The part of `free` that none of the cluster's usual tasks can get.
    pub stranded: Share,
}

/// Reports the use of devices in one snapshot.
#[derive(Debug)]
pub struct DeviceSurvey<'a> {
    state: &'a State,
    tasks: Mutex<BTreeMap<Hardware, Vec<Task>>>,
}

/// Node pool, device model and core speed.
type Hardware = (Name, u64, u32);

#[derive(Debug, Clone, Copy)]
struct Task {
    count: u64,
    per_instance: Share,
    request: Amounts,
}

impl<'a> DeviceSurvey<'a> {
    /// Begins a survey. Reuse it for many nodes: it caches the demand for each device model.
    #[must_use]
    pub fn new(state: &'a State) -> Self {
        Self { state, tasks: Mutex::default() }
    }

    /// Returns the use of each device group of a node, in the node's order.
    #[must_use]
    pub fn node(&self, node: &Node) -> Vec<DeviceUse> {
        let columns = self.state.columns();
        let found =
            columns.slot(node.id).and_then(|slot| Some((columns.free_devices(slot)?, columns.row(slot)?)));
        let Some((devices, row)) = found else { return Vec::new() };
        let capacity = amounts(&row.capacity);
        let room = capacity.minus(amounts(&row.used));
        let is_capped = row.max_allocs > 0 && row.allocs >= row.max_allocs;

        let mut cache = self.tasks.lock();
        let uses = devices.inventory().iter().zip(&devices.groups).map(|(device, group)| {
            let hardware = (node.pool.clone(), group.model, core_mhz(node));
            let tasks = cache.entry(hardware).or_insert_with(|| self.tasks_for(node, device));

            // A task that is too large even for the idle node does not make its devices stranded.
            let fitting = tasks.iter().filter(|task| {
                task.count <= u64::from(group.healthy) && amounts_fit(capacity, task.request).is_ok()
            });
            let usable = fitting.map(|task| task.usable(group, room)).max();
            let usable = usable.unwrap_or_else(|| DEFAULT_TASK.usable(group, room));

            let (total, free) = (Share::devices(group.healthy.into()), group.total());
            let stranded = if is_capped { free } else { free.saturating_sub(usable) };
            DeviceUse { total, used: total.saturating_sub(free), free, stranded }
        });
        uses.collect()
    }

    fn tasks_for(&self, node: &Node, device: &NodeDevice) -> Vec<Task> {
        shapes_of_pool(self.state.device_demand(), &node.pool)
            .filter(|(shape, _)| SelectorCheck::new(&shape.selector).matches(device))
            .take(MAX_SHAPES)
            .map(|(shape, totals)| Task {
                count: shape.count,
                per_instance: shape.per_instance,
                request: mean_request(totals, core_mhz(node)),
            })
            .collect()
    }
}

impl Task {
    /// Returns the free capacity of the instances that tasks like this one can still reach.
    fn usable(&self, group: &FreeGroup, room: Amounts) -> Share {
        let limits = [
            room.cpu_mhz.checked_div(self.request.cpu_mhz),
            room.memory_mb.checked_div(self.request.memory_mb),
            room.disk_mb.checked_div(self.request.disk_mb),
            room.mbits.checked_div(self.request.mbits),
        ];
        let tasks = limits.into_iter().flatten().min().unwrap_or(u64::MAX);

        let whole = tasks.min(u64::from(group.whole) / self.count) * self.count;
        let remainders = group.remainders.iter().rev().filter(|left| **left >= self.per_instance);
        Share::devices(whole) + remainders.zip(whole..tasks).map(|(left, _)| *left).sum::<Share>()
    }
}
