//! Records of the queue: a job's place in it, and the room that is held for the job at its head.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::{
    AllocId, Assigned, AssignedPort, GroupAsk, Job, Name, Nanos, NodeId, QuotaUse, Share, TaskGroup,
    Timestamp, splitmix,
};

/// A job's place in the queue, fair shares apart. The smallest goes first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Precedence {
    /// The priority that it waits with.
    pub priority: Reverse<i64>,
    /// The index at which its version was submitted, and a hash of its ID for jobs that share that.
    pub age: (u64, u64),
}

impl Precedence {
    /// Ahead of every job.
    pub const FIRST: Self = Self { priority: Reverse(i64::MAX), age: (0, 0) };

    /// Returns the place of a job whose evaluation has `priority`. Evaluations store up to 255; beyond that, the job knows.
    #[must_use]
    pub fn of(job: &Job, priority: u8) -> Self {
        let priority = if priority == u8::MAX { job.priority.max(priority.into()) } else { priority.into() };
        let name = job.namespace.bytes().chain([0]).chain(job.id.bytes());
        let tie = name.fold(0, |hash, byte| splitmix(hash ^ u64::from(byte)));
        Self { priority: Reverse(priority), age: (job.job_modify_index, tie) }
    }

    /// Whether the hold of a job in this place keeps `other` out.
    ///
    /// Fair shares keep reordering the jobs of one priority, so with them a hold is `sticky`: only a higher priority passes it.
    #[must_use]
    pub fn binds(&self, other: &Self, sticky: bool) -> bool {
        self < other || (sticky && self != other && self.priority == other.priority)
    }
}

/// The part that the leader gives an evaluation for one run of the scheduler.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum QueueRole {
    /// It is at the head of the queue: if it does not fit, room is held for it.
    Head,
    /// Jobs that are ahead of it want the room that it found: it places nothing, and joins the queue.
    Yield,
}

/// Room that other jobs have to leave to a waiting one as it becomes free.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Hold {
    /// The time at which it began.
    pub since: Timestamp,
    /// The `job_modify_index` of the version that it is for.
    pub job_modify_index: u64,
    /// The time by which all work in its way has reached its `max_run_duration`; none if some has no such limit.
    pub latest_start: Option<Timestamp>,
    /// The room, in the order of node ids. Empty once the hold has expired.
    pub nodes: Vec<HeldRoom>,
}

impl Hold {
    /// Returns the time at which it expires.
    #[must_use]
    pub fn expires(&self, limit: Nanos) -> Timestamp {
        self.since + limit
    }

    /// Returns the time from which its job may have another. The pause lets others use the room, and have holds of their own.
    #[must_use]
    pub fn renewable(&self, limit: Nanos) -> Timestamp {
        self.since + limit + limit
    }

    /// Returns the room on a node.
    #[must_use]
    pub fn on(&self, node: NodeId) -> Option<&HeldRoom> {
        self.nodes.binary_search_by_key(&node, |room| room.node).ok().map(|at| &self.nodes[at])
    }

    /// Whether work that begins `now` and lasts `duration` at most ends before the room is needed.
    #[must_use]
    pub fn allows_backfill(&self, now: Timestamp, duration: Option<Nanos>) -> bool {
        ends_before(self.latest_start, now, duration)
    }
}

/// The part of a quota that other jobs have to leave to a waiting one as it becomes free.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct QuotaHold {
    /// The time at which it began.
    pub since: Timestamp,
    /// The `job_modify_index` of the version that it is for.
    pub job_modify_index: u64,
    /// The time by which enough work has reached its `max_run_duration`; none if some of that has no such limit.
    pub latest_start: Option<Timestamp>,
    /// The amounts that the job needs to start; none once the hold has expired.
    pub wanted: Option<QuotaUse>,
}

impl QuotaHold {
    /// Returns the time at which it expires.
    #[must_use]
    pub fn expires(&self, limit: Nanos) -> Timestamp {
        self.since + limit
    }

    /// Returns the time from which its job may have another.
    #[must_use]
    pub fn renewable(&self, limit: Nanos) -> Timestamp {
        self.expires(limit) + limit
    }

    /// Whether work that begins `now` and lasts `duration` at most ends before the quota is needed.
    #[must_use]
    pub fn allows_backfill(&self, now: Timestamp, duration: Option<Nanos>) -> bool {
        ends_before(self.latest_start, now, duration)
    }
}

fn ends_before(start: Option<Timestamp>, now: Timestamp, duration: Option<Nanos>) -> bool {
    start.zip(duration).is_some_and(|(start, duration)| duration <= start.since(now))
}

/// The resources that a waiting job will take on one node.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct HeldRoom {
    /// The node.
    pub node: NodeId,
    /// The number of allocations.
    pub allocs: u32,
    /// CPU in MHz, that of cores included.
    pub cpu_mhz: u64,
    /// Memory in MB.
    pub memory_mb: u64,
    /// Disk in MB.
    pub disk_mb: u64,
    /// Bandwidth in Mbit/s.
    pub mbits: u64,
    /// Device instances, each with the part that is held.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub devices: BTreeMap<Name, Share>,
    /// Ids of cores.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub cores: Vec<u16>,
    /// Static ports.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub ports: Vec<AssignedPort>,
    /// Allocations that have to end before the job can start here. What they return need not be kept free meanwhile.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub awaited: Vec<AllocId>,
}

impl HeldRoom {
    /// Returns no room on a node.
    #[must_use]
    pub fn empty(node: NodeId) -> Self {
        Self { node, ..Self::default() }
    }

    /// Adds the room of one allocation. Dynamic ports are left out: any others will do.
    pub fn add(&mut self, group: &TaskGroup, assigned: &Assigned) {
        let ask = GroupAsk::of(group);
        self.allocs += 1;
        self.cpu_mhz += ask.cpu_with_cores(assigned.exclusive.as_deref());
        self.memory_mb += ask.memory_mb;
        self.disk_mb += ask.disk_mb;
        self.mbits += ask.mbits;
        self.ports.extend(assigned.ports.iter().filter(|port| port.reserved).cloned());

        for task in assigned.exclusive.iter().flat_map(|exclusive| &exclusive.tasks) {
            self.cores.extend(&task.cores);
            for device in &task.devices {
                for id in &device.ids {
                    *self.devices.entry(Name::clone(id)).or_default() += device.per_instance();
                }
            }
        }
    }

    /// Whether an allocation has one of its ports, cores or devices.
    #[must_use]
    pub fn overlaps(&self, assigned: &Assigned) -> bool {
        let tasks = || assigned.exclusive.iter().flat_map(|exclusive| &exclusive.tasks);
        let mut devices = tasks().flat_map(|task| &task.devices).flat_map(|device| &device.ids);
        devices.any(|id| self.devices.contains_key(id))
            || tasks().flat_map(|task| &task.cores).any(|core| self.cores.contains(core))
            || assigned.ports.iter().any(|port| self.ports.iter().any(|held| held.value == port.value))
    }

    /// Returns the part of a device instance that is held.
    #[must_use]
    pub fn device(&self, id: &str) -> Share {
        self.devices.get(id).copied().unwrap_or_default()
    }

    /// Returns the sum of the devices.
    #[must_use]
    pub fn total_devices(&self) -> Share {
        self.devices.values().copied().sum()
    }
}

impl TaskGroup {
    /// Returns the longest that an allocation keeps its room: its `max_run_duration`, then the `shutdown_delay` of the group and of a task.
    #[must_use]
    pub fn longest_stay(&self) -> Option<Nanos> {
        Some(Nanos(self.max_run_duration?.0.saturating_add(self.longest_shutdown_delay().0)))
    }

    /// Returns the `shutdown_delay` of the group plus the longest of a task.
    #[must_use]
    pub fn longest_shutdown_delay(&self) -> Nanos {
        let of_tasks = self.tasks.iter().map(|task| task.shutdown_delay).max();
        let delays = self.shutdown_delay.into_iter().chain(of_tasks).map(|delay| delay.0.max(0));
        Nanos(delays.fold(0, i64::saturating_add))
    }
}

impl Job {
    /// Returns the longest stay of any of its allocations; none if a group has no `max_run_duration`.
    #[must_use]
    pub fn longest_stay(&self) -> Option<Nanos> {
        self.task_groups
            .iter()
            .try_fold(Nanos::ZERO, |longest, group| Some(longest.max(group.longest_stay()?)))
    }
}
