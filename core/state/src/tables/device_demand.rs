//! Histogram of the device requests of all jobs that are not stopped, whether they wait, run or have finished.
//!
//! It is derived from the jobs alone and never stored. Limits: it has at most one bucket for each `device` block.

use std::cmp::Reverse;
use std::sync::Arc;

use imbl::OrdMap;
use model::{DeviceAsk, GroupAsk, Job, Share, TaskGroup};

use crate::State;
use crate::columns::digest;

/// Quantities that agree in this many leading bits share a bucket.
const SIGNIFICANT_BITS: u32 = 3;

/// The device requests of a region, by task shape.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct DeviceDemand {
    tasks: OrdMap<TaskShape, u64>,
    by_frequency: OrdMap<(Reverse<u64>, TaskShape), ShapeTotals>,
}

/// A bucket of the histogram: equal device requests with similar CPU and memory.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct TaskShape {
    /// The number of instances requested.
    pub count: u64,
    /// The requested part of each.
    pub per_instance: Share,
    /// CPU, cores and memory, rounded down.
    size: [u32; 3],
    /// The devices that qualify.
    pub selector: Arc<DeviceSelector>,
}

/// The part of a request that says which devices qualify.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct DeviceSelector {
    /// The job's node pool.
    pub pool: String,
    /// `type`, `vendor/type` or `vendor/type/model`.
    pub name: String,
    /// Attribute, operator and value of each constraint.
    pub constraints: Vec<[String; 3]>,
    /// A hash of the other fields, as a key for caches.
    pub hash: u64,
}

/// Sums over the tasks of a bucket.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct ShapeTotals {
    /// The number of tasks.
    pub tasks: u64,
    /// Their CPU in MHz, reserved cores, memory in MB, disk in MB and bandwidth in Mbit/s.
    pub resources: [u64; 5],
}

impl State {
    /// Returns the histogram of device requests. The pointer stays the same until the histogram changes.
    #[must_use]
    pub const fn device_demand(&self) -> &Arc<DeviceDemand> {
        &self.device_demand
    }

    /// Follows a job that was stored, replaced or forgotten.
    pub(super) fn follow_demand(&mut self, old: Option<&Job>, new: Option<&Job>) {
        if let (Some(old), Some(new)) = (old, new)
            && old.task_groups.is_same(&new.task_groups)
            && (old.stop, &old.node_pool) == (new.stop, &new.node_pool)
        {
            return;
        }

        // Sums wrap around, so that subtracting always undoes adding.
        for (shape, totals) in old.into_iter().flat_map(requests) {
            Arc::make_mut(&mut self.device_demand).update(shape, totals, u64::wrapping_sub);
        }
        for (shape, totals) in new.into_iter().flat_map(requests) {
            Arc::make_mut(&mut self.device_demand).update(shape, totals, u64::wrapping_add);
        }
    }

    /// Builds the histogram from scratch.
    pub(crate) fn counted_demand(&self) -> DeviceDemand {
        let mut demand = DeviceDemand::default();
        for (shape, totals) in self.jobs().flat_map(|job| requests(job)) {
            demand.update(shape, totals, u64::wrapping_add);
        }
        demand
    }
}

impl DeviceDemand {
    /// Iterates over the buckets, from the one with the most tasks down.
    pub fn most_frequent(&self) -> impl Iterator<Item = (&TaskShape, &ShapeTotals)> {
        self.by_frequency.iter().map(|((_, shape), totals)| (shape, totals))
    }

    fn update(&mut self, shape: TaskShape, change: ShapeTotals, combine: fn(u64, u64) -> u64) {
        let tasks = self.tasks.get(&shape).copied().unwrap_or(0);
        let before = self.by_frequency.remove(&(Reverse(tasks), shape.clone())).unwrap_or_default();
        let after = ShapeTotals {
            tasks: combine(tasks, change.tasks),
            resources: std::array::from_fn(|at| combine(before.resources[at], change.resources[at])),
        };

        if after.tasks == 0 {
            self.tasks.remove(&shape);
        } else {
            self.tasks.insert(shape.clone(), after.tasks);
            self.by_frequency.insert((Reverse(after.tasks), shape), after);
        }
    }
}

impl DeviceSelector {
    fn of(job: &Job, ask: &DeviceAsk) -> Self {
        let rules = ask
            .constraints
            .iter()
            .map(|rule| [rule.ltarget.as_str(), rule.operand.as_str(), rule.rtarget.as_str()]);
        let constraints: Vec<_> = rules.map(|words| words.map(str::to_owned)).collect();
        let hash = digest((&job.node_pool, &ask.name, &constraints));
        Self { pool: job.node_pool.clone(), name: ask.name.clone(), constraints, hash }
    }
}

fn requests(job: &Job) -> impl Iterator<Item = (TaskShape, ShapeTotals)> {
    let groups = job.task_groups.iter().filter(|group| !job.stop && group.count > 0);
    groups.flat_map(|group| requests_of_group(job, group))
}

/// Returns one entry for each `device` block. The group's other resources are divided evenly among them.
fn requests_of_group(job: &Job, group: &TaskGroup) -> Vec<(TaskShape, ShapeTotals)> {
    let resources = group.tasks.iter().filter_map(|task| task.resources.as_ref());
    let asks: Vec<_> =
        resources.flat_map(|resources| &resources.devices).filter(|ask| ask.count > 0).collect();
    if asks.is_empty() {
        return Vec::new();
    }

    let GroupAsk { cpu_mhz, cores, memory_mb, disk_mb, mbits } = GroupAsk::of(group);
    let each = [cpu_mhz, cores.into(), memory_mb, disk_mb, mbits]
        .map(|quantity| u32::try_from(quantity / asks.len() as u64).unwrap_or(u32::MAX));
    let tasks = u64::from(u32::try_from(group.count).unwrap_or(u32::MAX));
    let totals = ShapeTotals { tasks, resources: each.map(|quantity| u64::from(quantity) * tasks) };

    let shape = |ask: &DeviceAsk| TaskShape {
        count: ask.count,
        per_instance: ask.per_instance(),
        size: [each[0], each[1], each[2]].map(round_down),
        selector: Arc::new(DeviceSelector::of(job, ask)),
    };
    asks.into_iter().map(|ask| (shape(ask), totals)).collect()
}

const fn round_down(quantity: u32) -> u32 {
    let dropped = (u32::BITS - quantity.leading_zeros()).saturating_sub(SIGNIFICANT_BITS);
    quantity >> dropped << dropped
}
