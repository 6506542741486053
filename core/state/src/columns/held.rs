//! Columns that summarise the ports, cores, devices and volumes of a chunk's nodes, so that a scan need not look them up.

use std::sync::Arc;

use model::{Node, Share, splitmix};

use super::{CHUNK, ExclusiveResources, FreeDevices, digest};

/// Summaries of the exclusive resources of each row.
#[derive(Debug, Clone)]
pub struct HeldColumns {
    /// A hash of the free devices; 0 for a node without devices.
    pub devices: [u64; CHUNK],
    /// The most instances that are entirely free in one device group.
    pub whole_devices: [u32; CHUNK],
    /// The most that is free on one instance, in millionths.
    pub largest_share: [u32; CHUNK],
    /// A hash of the node's cores and of which ones are allocated.
    pub cores: [u64; CHUNK],
    /// The number of ports in use.
    pub ports: [u32; CHUNK],
    /// The lowest port in use; meaningless if there is none.
    pub lowest_port: [u16; CHUNK],
    /// Whether an allocation has a host volume for itself.
    pub own_volume: [bool; CHUNK],
    /// A hash of the node's cores alone.
    core_layout: [u64; CHUNK],
    /// Empty until a node of the chunk has devices.
    free_devices: Arc<Vec<Option<Arc<FreeDevices>>>>,
}

impl HeldColumns {
    pub(super) fn new() -> Self {
        Self {
            devices: [0; CHUNK],
            whole_devices: [0; CHUNK],
            largest_share: [0; CHUNK],
            cores: [0; CHUNK],
            ports: [0; CHUNK],
            lowest_port: [0; CHUNK],
            own_volume: [false; CHUNK],
            core_layout: [0; CHUNK],
            free_devices: Arc::default(),
        }
    }

    /// Returns the free devices of a row; none if its node has no devices.
    #[must_use]
    #[inline]
    pub fn free_devices(&self, row: usize) -> Option<&FreeDevices> {
        self.free_devices.get(row)?.as_deref()
    }

    /// Records the cores and devices of a new or changed node.
    pub(super) fn put_node(&mut self, row: usize, node: &Node, held: Option<&ExclusiveResources>) {
        let cores = node.resources.cores.iter().filter(|core| !core.disabled);
        self.core_layout[row] = cores.fold(digest(&node.reserved.cores), |hash, core| {
            splitmix(hash ^ (u64::from(core.mhz) << 32 | u64::from(core.numa) << 16 | u64::from(core.id)))
        });

        let devices = &node.resources.devices[..];
        if self.free_devices(row).map_or(&[][..], FreeDevices::inventory) != devices {
            self.set_devices(row, (!devices.is_empty()).then(|| FreeDevices::idle(devices)));
        }

        self.update_hardware(row, held);
    }

    /// Empties a row.
    pub(super) fn remove_node(&mut self, row: usize) {
        self.set_devices(row, None);
        self.update_ports_and_volumes(row, &ExclusiveResources::default());
    }

    /// Follows a change of the ports or volumes in use.
    pub(super) fn update_ports_and_volumes(&mut self, row: usize, held: &ExclusiveResources) {
        self.ports[row] = u32::try_from(held.ports.len()).unwrap_or(u32::MAX);
        self.lowest_port[row] = held.ports.first().map_or(0, |lowest| lowest.port);
        self.own_volume[row] = !held.volumes.is_empty();
    }

    /// Follows a change of the cores or devices in use.
    pub(super) fn update_hardware(&mut self, row: usize, held: Option<&ExclusiveResources>) {
        let cores = held.iter().flat_map(|held| &held.cores);
        self.cores[row] = cores.fold(self.core_layout[row], |hash, (id, _)| splitmix(hash ^ u64::from(*id)));

        let Some(before) = self.free_devices(row) else { return };
        let after = before.with_held(held);
        if after.groups != before.groups {
            self.set_devices(row, Some(after));
        }
    }

    fn set_devices(&mut self, row: usize, free: Option<FreeDevices>) {
        if free.is_none() && self.devices[row] == 0 {
            return;
        }

        let groups = || free.iter().flat_map(|free| &free.groups);
        let whole = groups().map(|group| group.whole).max().unwrap_or(0);
        let remainder = groups().filter_map(|group| group.remainders.last().copied()).max();
        let largest = if whole > 0 { Share::WHOLE } else { remainder.unwrap_or_default() };
        self.whole_devices[row] = whole;
        self.largest_share[row] = u32::try_from(largest.millionths()).unwrap_or(u32::MAX);

        self.devices[row] = free.as_ref().map_or(0, |free| digest(&free.groups));
        let rows = Arc::make_mut(&mut self.free_devices);
        rows.resize(CHUNK, None);
        rows[row] = free.map(Arc::new);
    }
}
