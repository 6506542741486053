//! Free devices of a node, without their ids: nodes with equal amounts free are interchangeable.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Arc;

use model::{NodeDevice, Share};
use smallvec::SmallVec;

use super::ExclusiveResources;

/// The unallocated part of a node's devices.
#[derive(Debug, Clone, PartialEq)]
pub struct FreeDevices {
    inventory: Arc<[NodeDevice]>,
    /// One entry for each device group of the node, in the same order.
    pub groups: FreeGroups,
}

/// The device groups of a node. Most nodes have only one.
pub type FreeGroups = SmallVec<FreeGroup, 1>;

/// The unallocated part of one device group.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Default)]
pub struct FreeGroup {
    /// A hash of vendor, type, model and attributes. It may differ between builds, so nothing is ordered by it.
    pub model: u64,
    /// The number of instances, including unhealthy ones.
    pub instances: u32,
    /// The number of healthy instances.
    pub healthy: u32,
    /// The number of healthy instances that are entirely free.
    pub whole: u32,
    /// The remainders of partly allocated instances, smallest first.
    pub remainders: SmallVec<Share, 8>,
}

impl FreeGroup {
    /// Returns the total amount that is free.
    #[must_use]
    #[inline]
    pub fn total(&self) -> Share {
        Share::devices(self.whole.into()) + self.remainders.iter().copied().sum()
    }

    fn count(device: &NodeDevice, model: u64, left: impl Fn(&str) -> Share) -> Self {
        let mut group = Self { model, ..Self::default() };
        for instance in &device.instances {
            group.instances += 1;
            if !instance.healthy {
                continue;
            }

            group.healthy += 1;
            match left(&instance.id) {
                Share::ZERO => {}
                Share::WHOLE => group.whole += 1,
                remainder => group.remainders.push(remainder),
            }
        }

        group.remainders.sort_unstable();
        group
    }
}

impl FreeDevices {
    /// Returns the devices of an idle node.
    pub(super) fn idle(devices: &[NodeDevice]) -> Self {
        let groups = devices.iter().map(|device| {
            // Attributes may be floats, which cannot be hashed directly.
            let attributes = format!("{:?}", device.attributes);
            let model =
                digest((&device.vendor, &device.device_type, &device.name, device.is_mig(), attributes));
            FreeGroup::count(device, model, |_| Share::WHOLE)
        });
        Self { inventory: devices.into(), groups: groups.collect() }
    }

    /// Returns the node's device groups.
    #[must_use]
    pub fn inventory(&self) -> &[NodeDevice] {
        &self.inventory
    }

    /// Counts the groups again. `left` returns the free part of the instance with the given id.
    pub fn recount(&self, left: impl Fn(&str) -> Share) -> FreeGroups {
        let groups = self.inventory.iter().zip(&self.groups);
        groups.map(|(device, group)| FreeGroup::count(device, group.model, &left)).collect()
    }

    /// Returns the same devices with exactly `held` allocated.
    pub(super) fn with_held(&self, held: Option<&ExclusiveResources>) -> Self {
        let used = |id: &str| held.map_or(Share::ZERO, |held| held.device_used(id));
        let groups = self.recount(|id| Share::WHOLE.saturating_sub(used(id)));
        Self { inventory: Arc::clone(&self.inventory), groups }
    }
}

/// Hashes a value for comparisons within this process. Never returns 0.
pub(crate) fn digest(value: impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    hasher.finish().max(1)
}
