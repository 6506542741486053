//! Resources in use on one node: the sum of what its allocations hold.
//!
//! A stand-in for the node columns of the state: one module, so that they can replace it.

use model::{Alloc, AllocId, Assigned, GroupAsk, Name, Node, Share, TaskGroup, VolumeType};
use smallvec::SmallVec;

/// The ids of claims that stand for no allocation.
pub(crate) mod stand_ins {
    use model::AllocId;

    pub(crate) const QUEUE: AllocId = AllocId(u128::MAX);
    pub(crate) const DATA: AllocId = AllocId(u128::MAX - 1);
    pub(crate) const YIELDING_DATA: AllocId = AllocId(u128::MAX - 2);
    /// The room that a plan leaves to instances that will grow.
    pub(crate) const GROWTH: AllocId = AllocId(u128::MAX - 3);
    /// The room that a plan has noted for a hold.
    pub(crate) const NOTED: AllocId = AllocId(u128::MAX - 4);
}

/// The resources that one allocation holds, or would hold.
#[derive(Debug, Clone, Copy)]
pub struct Claim<'a> {
    /// The allocation.
    pub id: AllocId,
    /// The resources that its group requests.
    pub ask: GroupAsk,
    /// Its group; none when its job no longer has it.
    pub group: Option<&'a TaskGroup>,
    /// Ports, cores and devices.
    pub assigned: &'a Assigned,
    /// Number in its name, which volumes of its own have, too.
    pub index: u32,
}

impl<'a> Claim<'a> {
    /// Returns the claim of an existing allocation.
    #[must_use]
    pub fn of(alloc: &'a Alloc) -> Self {
        let group = alloc.task_group();
        Self {
            id: alloc.id,
            ask: group.map(GroupAsk::of).unwrap_or_default(),
            group,
            assigned: &alloc.assigned,
            index: alloc.index,
        }
    }

    fn ignores_collision(&self, label: &str) -> bool {
        let ports =
            self.group.and_then(|group| group.networks.first()).map(|network| &network.reserved_ports);
        ports.is_some_and(|ports| ports.iter().any(|port| port.ignore_collision && port.label == label))
    }

    /// The plain numbers of what it holds.
    pub(crate) fn amounts(&self) -> Amounts {
        Amounts::asked(&self.ask, self.ask.cpu_with_cores(self.assigned.exclusive.as_deref()))
    }
}

/// The dimensions that are plain numbers.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default)]
pub struct Amounts {
    /// CPU in MHz.
    pub cpu_mhz: u64,
    /// Memory in MB.
    pub memory_mb: u64,
    /// Disk in MB.
    pub disk_mb: u64,
    /// Bandwidth in Mbit/s; of a node, that of its fastest network.
    pub mbits: u64,
}

impl Amounts {
    /// Returns a node's resources minus those reserved for its host.
    #[must_use]
    pub fn of_node(node: &Node) -> Self {
        let (has, kept) = (&node.resources, &node.reserved);
        Self {
            cpu_mhz: u64::from(has.cpu_mhz.saturating_sub(kept.cpu_mhz)),
            memory_mb: has.memory_mb.saturating_sub(kept.memory_mb),
            disk_mb: has.disk_mb.saturating_sub(kept.disk_mb),
            mbits: has.networks.iter().map(|network| u64::from(network.mbits)).max().unwrap_or(0),
        }
    }

    /// Returns the requested amounts, with `cpu_mhz` as the CPU of the resources that were picked.
    pub(crate) const fn asked(ask: &GroupAsk, cpu_mhz: u64) -> Self {
        Self { cpu_mhz, memory_mb: ask.memory_mb, disk_mb: ask.disk_mb, mbits: ask.mbits }
    }

    /// The sum of both.
    #[must_use]
    pub const fn plus(self, other: Self) -> Self {
        Self {
            cpu_mhz: self.cpu_mhz.saturating_add(other.cpu_mhz),
            memory_mb: self.memory_mb.saturating_add(other.memory_mb),
            disk_mb: self.disk_mb.saturating_add(other.disk_mb),
            mbits: self.mbits.saturating_add(other.mbits),
        }
    }

    /// This without the other; never below nothing.
    #[must_use]
    pub const fn minus(self, other: Self) -> Self {
        Self {
            cpu_mhz: self.cpu_mhz.saturating_sub(other.cpu_mhz),
            memory_mb: self.memory_mb.saturating_sub(other.memory_mb),
            disk_mb: self.disk_mb.saturating_sub(other.disk_mb),
            mbits: self.mbits.saturating_sub(other.mbits),
        }
    }

    /// The smaller of both in each dimension.
    pub(crate) const fn least(self, other: Self) -> Self {
        self.minus(self.minus(other))
    }

    /// The larger of both in each dimension.
    pub(crate) const fn most(self, other: Self) -> Self {
        self.plus(other.minus(self))
    }
}

/// A port that is in use on an address.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct UsedPort {
    pub(crate) port: u16,
    pub(crate) ip: Name,
    pub(crate) alloc: AllocId,
}

/// A device, or a share of one, that is in use.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct UsedDevice {
    pub(crate) id: Name,
    pub(crate) alloc: AllocId,
    pub(crate) share: Share,
}

/// A host volume that is in use.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct UsedVolume {
    pub(crate) source: Name,
    /// Whether no other allocation may use it meanwhile.
    pub(crate) exclusive: bool,
    pub(crate) alloc: AllocId,
}

/// The resources in use on one node.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct NodeUse {
    /// Sum of the plain numbers.
    pub amounts: Amounts,
    /// Allocations.
    pub allocs: u32,
    /// Cores in use with their holders, in order; one used twice is here twice.
    pub(crate) cores: Vec<(u16, AllocId)>,
    /// Ports in use, in order of their numbers.
    pub(crate) ports: Vec<UsedPort>,
    /// Devices in use, in order of their ids, once for each task that holds a part.
    pub(crate) devices: Vec<UsedDevice>,
    /// Host volumes in use, once for each allocation that has them.
    pub(crate) volumes: Vec<UsedVolume>,
}

impl NodeUse {
    /// Adds what an allocation holds.
    pub fn add(&mut self, claim: &Claim<'_>) {
        self.amounts = self.amounts.plus(claim.amounts());
        self.allocs += 1;
        for (port, ip) in ports(claim) {
            let used = UsedPort { port, ip: ip.clone(), alloc: claim.id };
            let at = self.ports.partition_point(|other| other <= &used);
            self.ports.insert(at, used);
        }
        for task in claim.assigned.exclusive.iter().flat_map(|exclusive| &exclusive.tasks) {
            for &core in &task.cores {
                let at = self.cores.partition_point(|other| other.0 <= core);
                self.cores.insert(at, (core, claim.id));
            }
            for device in &task.devices {
                let share = device.per_instance();
                for id in &device.ids {
                    let at = self.devices.partition_point(|other| other.id <= *id);
                    self.devices.insert(at, UsedDevice { id: id.clone(), alloc: claim.id, share });
                }
            }
        }
        let asked = claim.group.into_iter().flat_map(|group| group.volumes.values());
        self.volumes.extend(asked.filter(|ask| ask.volume_type == VolumeType::Host).map(|ask| UsedVolume {
            source: Name::from(&*ask.source_of(claim.index)),
            exclusive: ask.is_exclusive(),
            alloc: claim.id,
        }));
    }

    /// Takes away what an allocation held.
    pub fn remove(&mut self, claim: &Claim<'_>) {
        self.amounts = self.amounts.minus(claim.amounts());
        self.allocs = self.allocs.saturating_sub(1);
        self.ports.retain(|used| used.alloc != claim.id);
        self.volumes.retain(|used| used.alloc != claim.id);
        self.cores.retain(|(_, holder)| *holder != claim.id);
        self.devices.retain(|used| used.alloc != claim.id);
    }

    /// Drops the claims of a stopping allocation to whatever has already been given to a successor.
    ///
    /// A plan may reuse the ports, cores, devices and volumes of an allocation that it stops. Both hold them until the old
    /// one has ended, which is not a collision.
    pub(crate) fn hand_over(&mut self, stopping: AllocId, is_committed: impl Fn(AllocId) -> bool) {
        let is_successor = |holder: AllocId| holder != stopping && is_committed(holder);

        remove_superseded(
            &mut self.ports,
            |old| old.alloc == stopping,
            |old, new| old.port == new.port && old.ip == new.ip && is_successor(new.alloc),
        );
        remove_superseded(
            &mut self.cores,
            |old| old.1 == stopping,
            |old, new| old.0 == new.0 && is_successor(new.1),
        );
        self.hand_over_devices(stopping, &is_committed);
        remove_superseded(
            &mut self.volumes,
            |old| old.alloc == stopping,
            |old, new| {
                old.source == new.source && (old.exclusive || new.exclusive) && is_successor(new.alloc)
            },
        );
    }

    /// Shrinks the shares of a stopping allocation to what the other committed holders leave of each device.
    fn hand_over_devices(&mut self, stopping: AllocId, is_committed: impl Fn(AllocId) -> bool) {
        for holders in self.devices.chunk_by_mut(|left, right| left.id == right.id) {
            let others = holders.iter().filter(|used| used.alloc != stopping && is_committed(used.alloc));
            let mut left = Share::WHOLE.saturating_sub(others.map(|used| used.share).sum());

            for used in holders.iter_mut().filter(|used| used.alloc == stopping) {
                used.share = used.share.min(left);
                left = left.saturating_sub(used.share);
            }
        }
        self.devices.retain(|used| used.share > Share::ZERO);
    }

    /// Whether a core is free.
    pub(crate) fn core_free(&self, id: u16) -> bool {
        self.cores.binary_search_by_key(&id, |(core, _)| *core).is_err()
    }

    /// Whether a port is free on an address.
    pub(crate) fn port_free(&self, ip: &str, port: u16) -> bool {
        let from = self.ports.partition_point(|used| used.port < port);
        self.ports[from..].iter().take_while(|used| used.port == port).all(|used| &*used.ip != ip)
    }

    /// The allocation that holds a port on any address.
    pub(crate) fn holder_of(&self, port: u16) -> Option<AllocId> {
        self.ports.iter().find(|used| used.port == port).map(|used| used.alloc)
    }

    /// Whether two allocations have a host volume that one of them wants for itself.
    pub(crate) fn shares_exclusive_volume(&self) -> bool {
        let own = self.volumes.iter().filter(|volume| volume.exclusive);
        own.into_iter().any(|own| {
            self.volumes.iter().any(|other| other.source == own.source && other.alloc != own.alloc)
        })
    }

    /// Whether others have a host volume that a group asks for, and either side wants it for itself.
    pub(crate) fn keeps_volume_from(&self, group: &TaskGroup, index: u32) -> bool {
        let mut asked = group.volumes.values().filter(|ask| ask.volume_type == VolumeType::Host);
        asked.any(|ask| {
            let source = ask.source_of(index);
            let same = self.volumes.iter().filter(|used| *used.source == *source);
            same.into_iter().any(|used| used.exclusive || ask.is_exclusive())
        })
    }

    /// Returns the claims to a device.
    pub(crate) fn device_holders(&self, id: &str) -> &[UsedDevice] {
        let rest = &self.devices[self.devices.partition_point(|used| *used.id < *id)..];
        &rest[..rest.partition_point(|used| *used.id == *id)]
    }

    /// Returns the part of a device that nobody holds.
    pub(crate) fn device_left(&self, id: &str) -> Share {
        Share::WHOLE.saturating_sub(self.device_holders(id).iter().map(|used| used.share).sum())
    }

    /// Whether the shares of some device add up to more than the whole.
    pub(crate) fn over_commits_device(&self) -> bool {
        let mut devices = self.devices.chunk_by(|left, right| left.id == right.id);
        devices.any(|holders| holders.iter().map(|used| used.share).sum::<Share>() > Share::WHOLE)
    }
}

/// Removes each old entry that another entry supersedes.
fn remove_superseded<T>(
    entries: &mut Vec<T>,
    is_old: impl Fn(&T) -> bool,
    is_superseded_by: impl Fn(&T, &T) -> bool,
) {
    for at in (0..entries.len()).rev() {
        let entry = &entries[at];
        if is_old(entry) && entries.iter().any(|other| is_superseded_by(entry, other)) {
            entries.remove(at);
        }
    }
}

/// The ports of one allocation, each once, without those that may collide.
fn ports<'c>(claim: &Claim<'c>) -> SmallVec<(u16, &'c Name), 4> {
    let ports =
        claim.assigned.ports.iter().filter(|port| !(port.reserved && claim.ignores_collision(&port.label)));
    let mut ports: SmallVec<(u16, &Name), 4> = ports.map(|port| (port.value, &port.host_ip)).collect();
    ports.sort_unstable();
    ports.dedup();
    ports
}
