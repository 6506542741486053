//! Prediction of the cores and devices that `assign_task` would pick, from the node columns and without their ids.
//!
//! Counts do not decide a NUMA affinity, rules about device ids, or a share beside another request of the same task. For those the picks
//! are made on one node, as a [`Sample`] of all whose hardware has the same hash.

use std::hash::{DefaultHasher, Hash as _, Hasher as _};

use model::{AssignedDevice, AssignedTask, DeviceAsk, Node, Resources, Share, TaskGroup};
use state::columns::{ExclusiveResources, FreeDevices, FreeGroup, FreeGroups};

use super::cohorts::Hardware;
use super::shortage::Shortage;
use crate::assign_task::pick_task;
use crate::feasible::{DeviceRule, matches_name};
use crate::lazy_use::with_held;
use crate::rank::{DeviceAffinity, DeviceModels};
use crate::reason::Reason;
use crate::usage::NodeUse;

/// The device requests of a group, resolved against the models of a candidate set.
#[derive(Debug, Clone)]
pub(crate) struct DevicePicker {
    requests: Vec<DeviceRequest>,
    /// The most whole instances that one request takes.
    whole: u64,
    /// The most that one request takes of an instance, in millionths.
    largest_share: u64,
    /// The constraints and affinities that mention ids.
    id_rules: Vec<DeviceRule>,
    /// Whether a task wants devices of one NUMA node.
    wants_near: bool,
    /// Whether the picks are made on a [`Sample`].
    pub(super) needs_sample: bool,
}

#[derive(Debug, Clone)]
struct DeviceRequest {
    count: u64,
    per_instance: Share,
    /// The affinity for each model; none for models that do not qualify.
    by_model: Vec<Option<DeviceAffinity>>,
}

impl DevicePicker {
    pub(super) fn new(group: &TaskGroup, models: &DeviceModels) -> Self {
        let tasks = || group.tasks.iter().filter_map(|task| Some((&task.driver, task.resources.as_ref()?)));
        let requests = tasks().flat_map(|(driver, resources)| {
            let asks = resources.devices.iter().filter(|ask| ask.count > 0);
            asks.map(|ask| DeviceRequest::new(ask, driver, models))
        });
        let requests: Vec<_> = requests.collect();

        let rules = group.device_asks().flat_map(|ask| {
            let constraints = ask.constraints.iter().map(DeviceRule::of_constraint);
            constraints.chain(ask.affinities.iter().map(DeviceRule::of_affinity))
        });
        let id_rules: Vec<_> = rules.filter(DeviceRule::mentions_ids).collect();
        let needs_sample = !id_rules.is_empty() || !tasks().all(|(_, resources)| is_by_counts(resources));

        let for_whole = requests.iter().filter(|request| request.per_instance == Share::WHOLE);
        let whole = for_whole.map(|request| request.count).max().unwrap_or(0);
        let largest_share =
            requests.iter().map(|request| request.per_instance.millionths()).max().unwrap_or(0);
        let wants_near = tasks()
            .filter_map(|(_, resources)| resources.numa.as_ref())
            .any(|numa| numa.is_wanted() && !numa.devices.is_empty());
        Self { requests, whole, largest_share, id_rules, wants_near, needs_sample }
    }

    /// Whether it matters which instances are free: for their ids or their NUMA nodes.
    pub(super) const fn tells_instances_apart(&self) -> bool {
        self.wants_near || !self.id_rules.is_empty()
    }

    /// Hashes all that the rules about ids and NUMA can see of a node: which instances they accept, and what is in use of each.
    pub(super) fn hash_instances(&self, devices: &FreeDevices, held: Option<&ExclusiveResources>) -> u64 {
        let mut hasher = DefaultHasher::new();
        for device in devices.inventory() {
            self.id_rules.iter().for_each(|rule| rule.matches(device).hash(&mut hasher));
            for instance in &device.instances {
                let used = held.map_or(Share::ZERO, |held| held.device_used(&instance.id));
                (instance.healthy, instance.numa_node, used).hash(&mut hasher);
                self.id_rules.iter().for_each(|rule| rule.allows_instance(&instance.id).hash(&mut hasher));
            }
        }
        hasher.finish()
    }

    /// Returns the number of requests.
    pub(super) const fn requests(&self) -> usize {
        self.requests.len()
    }

    /// Returns a lower bound on the millionths of a device that a node lacks. It is exact for one request and one device group.
    #[inline]
    pub(super) fn shortfall(&self, hardware: Hardware) -> u64 {
        let whole = Share::devices(self.whole.saturating_sub(hardware.whole_devices.into()));
        whole.millionths().max(self.largest_share.saturating_sub(hardware.largest_share.into()))
    }

    /// Takes the requested devices out of `groups`. None if a request cannot be met.
    pub(super) fn take(&self, groups: &mut [FreeGroup], models: &DeviceModels) -> Option<DeviceAffinity> {
        let mut sum = DeviceAffinity::default();
        for request in &self.requests {
            let candidates =
                groups.iter_mut().filter(|group| request.instances_with_room(group) >= request.count);
            let (affinity, group) = candidates
                .filter_map(|group| Some((request.by_model[models.number(group.model)]?, group)))
                .reduce(|best, next| if next.0.score() > best.0.score() { next } else { best })?;

            let instances = u64::from(group.instances);
            sum.met += affinity.met;
            sum.total += affinity.total;
            sum.instances += instances;
            sum.taken += instances - request.instances_with_room(group) + request.count;
            request.take_from(group);
        }
        Some(sum)
    }
}

impl DeviceRequest {
    fn new(ask: &DeviceAsk, driver: &str, models: &DeviceModels) -> Self {
        let rules: Vec<_> = ask.constraints.iter().map(DeviceRule::of_constraint).collect();
        let by_model = models.all().iter().map(|model| {
            let device = &model.sample;
            let qualifies = matches_name(&ask.name, device)
                && device.is_usable_by(driver)
                && rules.iter().all(|rule| rule.allows_group(device));
            qualifies.then(|| DeviceAffinity::of(ask, device))
        });
        Self { count: ask.count, per_instance: ask.per_instance(), by_model: by_model.collect() }
    }

    fn instances_with_room(&self, group: &FreeGroup) -> u64 {
        u64::from(group.whole)
            + group.remainders.iter().filter(|left| **left >= self.per_instance).count() as u64
    }

    /// Takes the fullest instances that have room.
    fn take_from(&self, group: &mut FreeGroup) {
        for _ in 0..self.count {
            let before = match group.remainders.iter().position(|left| *left >= self.per_instance) {
                Some(fullest) => group.remainders.remove(fullest),
                None => {
                    group.whole -= 1;
                    Share::WHOLE
                }
            };

            let after = before.saturating_sub(self.per_instance);
            if after > Share::ZERO {
                let at = group.remainders.partition_point(|left| *left < after);
                group.remainders.insert(at, after);
            }
        }
    }
}

/// Whether the numbers of free cores and devices decide the picks of a task that mentions no ids.
fn is_by_counts(resources: &Resources) -> bool {
    let is_simple = |ask: &DeviceAsk| {
        ask.count > 0 && (ask.share.is_none() || (ask.count == 1 && resources.devices.len() == 1))
    };
    resources.numa.as_ref().is_none_or(|numa| !numa.is_wanted()) && resources.devices.iter().all(is_simple)
}

/// The result of picking a group's cores and devices on one node.
#[derive(Debug, Clone)]
pub(super) struct Sample {
    pub(super) cores_mhz: u64,
    pub(super) affinity: DeviceAffinity,
    /// The devices that are free afterwards.
    pub(super) remaining: FreeGroups,
}

impl Sample {
    pub(super) fn of(
        node: &Node,
        devices: Option<&FreeDevices>,
        held: Option<&ExclusiveResources>,
        group: &TaskGroup,
    ) -> Result<Self, Shortage> {
        let used = held.map(|held| with_held(NodeUse::default(), held)).unwrap_or_default();
        let (mut tasks, mut affinity) = (Vec::<AssignedTask>::new(), DeviceAffinity::default());
        for task in &group.tasks {
            match pick_task(node, &used, task, &tasks, &mut affinity) {
                Ok(picked) => tasks.extend(picked),
                Err(Reason::DevicesTaken) => return Err(Shortage::Devices),
                Err(Reason::NumaCores) => return Err(Shortage::NumaCores),
                Err(_) => return Err(Shortage::Cores),
            }
        }
        if tasks.iter().flat_map(|task| &task.cores).any(|core| node.reserved.cores.contains(core)) {
            return Err(Shortage::Cores);
        }

        let left = |id: &str| {
            let picked = tasks.iter().flat_map(|task| &task.devices);
            let holders = picked.filter(|device| device.ids.iter().any(|held| **held == *id));
            used.device_left(id).saturating_sub(holders.map(AssignedDevice::per_instance).sum())
        };
        Ok(Self {
            cores_mhz: tasks.iter().map(|task| u64::from(task.cpu_shares)).sum(),
            affinity,
            remaining: devices.map(|devices| devices.recount(left)).unwrap_or_default(),
        })
    }
}

/// Returns the MHz of the `count` lowest free cores. None if there are too few, or the host reserves one of them.
pub(super) fn predict_cores(node: &Node, held: Option<&ExclusiveResources>, count: u32) -> Option<u64> {
    let is_held =
        |id: u16| held.is_some_and(|held| held.cores.binary_search_by_key(&id, |core| core.0).is_ok());
    let mut free: Vec<_> =
        node.resources.cores.iter().filter(|core| !core.disabled && !is_held(core.id)).collect();
    free.sort_by_key(|core| core.id);

    let picked = free.get(..count as usize)?.iter();
    picked.map(|core| (!node.reserved.cores.contains(&core.id)).then_some(u64::from(core.mhz))).sum()
}
