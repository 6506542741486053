//! Prediction of the cores and devices that `assign_task` would pick, from the node columns and without their ids.
//!
//! Limits: it does not cover NUMA affinity, rules about device ids, or a share beside another request of the same task.

use model::{DeviceAsk, Node, Resources, Share, TaskGroup};
use state::columns::{ExclusiveResources, FreeGroup};

use super::cohorts::Hardware;
use crate::feasible::{DeviceRule, matches_name};
use crate::rank::{DeviceAffinity, DeviceModels};

/// The device requests of a group, resolved against the models of a candidate set.
#[derive(Debug, Clone)]
pub(crate) struct DevicePicker {
    requests: Vec<DeviceRequest>,
    /// The most whole instances that one request takes.
    whole: u64,
    /// The most that one request takes of an instance, in millionths.
    largest_share: u64,
}

#[derive(Debug, Clone)]
struct DeviceRequest {
    count: u64,
    per_instance: Share,
    /// The affinity for each model; none for models that do not qualify.
    by_model: Vec<Option<DeviceAffinity>>,
}

impl DevicePicker {
    /// None if the group's picks cannot be predicted.
    pub(super) fn new(group: &TaskGroup, models: &DeviceModels) -> Option<Self> {
        let mut requests = Vec::new();
        for task in &group.tasks {
            let Some(resources) = &task.resources else { continue };
            if !is_predictable(resources) {
                return None;
            }
            requests
                .extend(resources.devices.iter().map(|ask| DeviceRequest::new(ask, &task.driver, models)));
        }

        let for_whole = requests.iter().filter(|request| request.per_instance == Share::WHOLE);
        let whole = for_whole.map(|request| request.count).max().unwrap_or(0);
        let largest_share =
            requests.iter().map(|request| request.per_instance.millionths()).max().unwrap_or(0);
        Some(Self { requests, whole, largest_share })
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

fn is_predictable(resources: &Resources) -> bool {
    let is_simple = |ask: &DeviceAsk| {
        let constraints = ask.constraints.iter().map(DeviceRule::of_constraint);
        let mut rules = constraints.chain(ask.affinities.iter().map(DeviceRule::of_affinity));
        ask.count > 0
            && (ask.share.is_none() || (ask.count == 1 && resources.devices.len() == 1))
            && !rules.any(|rule| rule.mentions_ids())
    };
    resources.numa.as_ref().is_none_or(|numa| !numa.is_wanted()) && resources.devices.iter().all(is_simple)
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
