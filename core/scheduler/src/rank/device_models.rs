//! The device models of a set of nodes, with the supply of each.
//!
//! Limits: the matches of [`MAX_SELECTORS`] selectors are cached.

use std::collections::BTreeMap;
use std::sync::Arc;

use model::{Node, NodeDevice};
use parking_lot::Mutex;
use state::columns::FreeDevices;
use state::tables::DeviceSelector;

use crate::feasible::SelectorCheck;

const MAX_SELECTORS: usize = 2_048;

/// Device models, numbered in the order in which they were added.
#[derive(Debug, Default)]
pub(crate) struct DeviceModels {
    models: Vec<DeviceModel>,
    nodes: usize,
    numbers: BTreeMap<u64, usize>,
    matches: Mutex<BTreeMap<u64, Arc<[usize]>>>,
}

/// Device groups with the same name and attributes.
#[derive(Debug)]
pub(crate) struct DeviceModel {
    /// The first such group.
    pub(crate) sample: NodeDevice,
    /// The speed of a core on its node.
    pub(super) core_mhz: u32,
    /// Healthy instances on all nodes.
    pub(super) supply: u64,
    /// The most healthy instances in one group.
    pub(super) largest_group: u64,
}

impl DeviceModels {
    /// Adds the devices of a node.
    pub(crate) fn add(&mut self, node: &Node, devices: &FreeDevices) {
        self.nodes += 1;
        for (device, group) in devices.inventory().iter().zip(&devices.groups) {
            let number = *self.numbers.entry(group.model).or_insert_with(|| {
                let (sample, core_mhz) = (device.clone(), core_mhz(node));
                self.models.push(DeviceModel { sample, core_mhz, supply: 0, largest_group: 0 });
                self.models.len() - 1
            });

            let model = &mut self.models[number];
            model.supply += u64::from(group.healthy);
            model.largest_group = model.largest_group.max(group.healthy.into());
        }
    }

    /// Returns the number of nodes that have devices.
    pub(crate) const fn nodes(&self) -> usize {
        self.nodes
    }

    pub(crate) fn all(&self) -> &[DeviceModel] {
        &self.models
    }

    /// Returns the number of the model with this hash, which must have been added.
    #[inline]
    pub(crate) fn number(&self, hash: u64) -> usize {
        self.numbers[&hash]
    }

    /// Returns the numbers of the models that a selector accepts.
    pub(super) fn matching(&self, selector: &DeviceSelector) -> Arc<[usize]> {
        if let Some(cached) = self.matches.lock().get(&selector.hash) {
            return Arc::clone(cached);
        }

        let check = SelectorCheck::new(selector);
        let numbers =
            (0..self.models.len()).filter(|&number| check.matches(&self.models[number].sample)).collect();

        let mut cache = self.matches.lock();
        if cache.len() >= MAX_SELECTORS {
            cache.clear();
        }
        Arc::clone(cache.entry(selector.hash).or_insert(numbers))
    }
}

/// Returns the typical speed of a node's cores.
pub(crate) fn core_mhz(node: &Node) -> u32 {
    node.resources.cores.first().map_or(0, |core| core.mhz)
}
