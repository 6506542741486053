//! Exclusive resources that allocations of one node hold: ports, cores, devices, and host volumes that they have for
//! themselves. Counted, since static ports may be shared when a job asks to ignore collisions.

use model::{Alloc, AssignedDevice, Name, Share, VolumeRequest};

/// Ports, cores, devices and volumes in use on one node. Lists are sorted by their key.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct ExclusiveResources {
    /// Ports.
    pub ports: Vec<HeldPort>,
    /// Cores with how many allocations hold them: one, unless the node was over-committed by hand.
    pub cores: Vec<(u16, u32)>,
    /// Devices.
    pub devices: Vec<HeldDevice>,
    /// Host volumes that an allocation has for itself, with how many allocations say so.
    pub volumes: Vec<(Name, u32)>,
    /// The number of ports and cores held more than once, and of devices held beyond the whole.
    contested: u32,
    /// The number of allocations that let others use one of their ports.
    port_sharers: u32,
}

/// A port in use.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct HeldPort {
    /// The port.
    pub port: u16,
    /// Address it is taken on.
    pub host_ip: Name,
    /// The number of allocations that hold it.
    pub count: u32,
}

/// A device instance in use.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct HeldDevice {
    /// Vendor.
    pub vendor: Name,
    /// Type.
    pub device_type: Name,
    /// Model.
    pub name: Name,
    /// Instance.
    pub id: Name,
    /// The sum of its holders' shares. It exceeds the whole while a stopping allocation overlaps with its successor.
    pub used: Share,
}

impl ExclusiveResources {
    /// Whether nothing is held.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.ports.is_empty() && self.cores.is_empty() && self.devices.is_empty() && self.volumes.is_empty()
    }

    /// Whether a port or core is held more than once, or a device beyond the whole.
    #[must_use]
    pub const fn is_contested(&self) -> bool {
        self.contested > 0
    }

    /// Whether an allocation lets others use one of its ports.
    #[must_use]
    pub const fn has_shared_ports(&self) -> bool {
        self.port_sharers > 0
    }

    /// Whether a port is in use on some address.
    #[must_use]
    pub fn has_port(&self, port: u16) -> bool {
        self.ports.binary_search_by_key(&port, |held| held.port).is_ok()
    }

    /// Returns the allocated part of a device instance.
    #[must_use]
    pub fn device_used(&self, id: &str) -> Share {
        self.devices.iter().filter(|device| *device.id == *id).map(|device| device.used).sum()
    }

    /// Whether an allocation holds anything of this kind.
    pub(super) fn concerns(alloc: &Alloc) -> bool {
        !alloc.assigned.ports.is_empty()
            || alloc.assigned.exclusive.is_some()
            || own_volumes(alloc).next().is_some()
    }

    /// Counts what an allocation holds, or takes it away again.
    pub(crate) fn count(&mut self, alloc: &Alloc, holds: bool) {
        if shares_ports(alloc) {
            self.port_sharers = self.port_sharers.saturating_add_signed(if holds { 1 } else { -1 });
        }
        for port in &alloc.assigned.ports {
            let at = self
                .ports
                .binary_search_by(|held| (held.port, &held.host_ip).cmp(&(port.value, &port.host_ip)));
            let fresh = || HeldPort { port: port.value, host_ip: Name::clone(&port.host_ip), count: 0 };
            let now = step(&mut self.ports, at, holds, fresh, |held| &mut held.count);
            self.follow(now, holds);
        }
        for ask in own_volumes(alloc) {
            let source = ask.source_of(alloc.index);
            let at = self.volumes.binary_search_by(|held| (*held.0).cmp(&source));
            step(&mut self.volumes, at, holds, || (Name::from(&*source), 0), |held| &mut held.1);
        }
        let Some(exclusive) = &alloc.assigned.exclusive else { return };
        for task in &exclusive.tasks {
            for core in &task.cores {
                let at = self.cores.binary_search_by_key(core, |held| held.0);
                let now = step(&mut self.cores, at, holds, || (*core, 0), |held| &mut held.1);
                self.follow(now, holds);
            }
            for group in &task.devices {
                for id in &group.ids {
                    self.count_device(group, id, holds);
                }
            }
        }
    }

    fn count_device(&mut self, group: &AssignedDevice, id: &Name, holds: bool) {
        let key = (&group.vendor, &group.device_type, &group.name, id);
        let found = self
            .devices
            .binary_search_by(|held| (&held.vendor, &held.device_type, &held.name, &held.id).cmp(&key));
        let at = found.unwrap_or_else(|at| {
            let unused = HeldDevice {
                vendor: Name::clone(&group.vendor),
                device_type: Name::clone(&group.device_type),
                name: Name::clone(&group.name),
                id: Name::clone(id),
                used: Share::ZERO,
            };
            self.devices.insert(at, unused);
            at
        });

        let (before, share) = (self.devices[at].used, group.per_instance());
        let after = if holds { before + share } else { before.saturating_sub(share) };
        if after == Share::ZERO {
            self.devices.remove(at);
        } else {
            self.devices[at].used = after;
        }

        self.contested += u32::from(after > Share::WHOLE);
        self.contested -= u32::from(before > Share::WHOLE);
    }

    /// Notes how often something is held now.
    const fn follow(&mut self, now: u32, holds: bool) {
        match (now, holds) {
            (2, true) => self.contested += 1,
            (1, false) => self.contested = self.contested.saturating_sub(1),
            _ => {}
        }
    }
}

fn shares_ports(alloc: &Alloc) -> bool {
    let networks = || alloc.task_group().into_iter().flat_map(|group| &group.networks);
    alloc.assigned.ports.iter().any(|port| port.reserved)
        && networks().flat_map(|network| &network.reserved_ports).any(|port| port.ignore_collision)
}

/// Volumes of its host that an allocation has for itself.
fn own_volumes(alloc: &Alloc) -> impl Iterator<Item = &VolumeRequest> {
    let asked = alloc.task_group().into_iter().flat_map(|group| group.volumes.values());
    asked.filter(|ask| ask.is_exclusive())
}

/// Counts one more or one less of a sorted list's entry, which exists while its count is not 0; returns the count.
fn step<T>(
    list: &mut Vec<T>,
    at: Result<usize, usize>,
    more: bool,
    fresh: impl FnOnce() -> T,
    count: impl Fn(&mut T) -> &mut u32,
) -> u32 {
    match (at, more) {
        (Ok(at), true) => {
            let held = count(&mut list[at]);
            *held += 1;
            *held
        }
        (Err(at), true) => {
            list.insert(at, fresh());
            *count(&mut list[at]) = 1;
            1
        }
        (Ok(at), false) => {
            let held = count(&mut list[at]);
            *held -= 1;
            let left = *held;
            if left == 0 {
                list.remove(at);
            }
            left
        }
        (Err(_), false) => 0,
    }
}
