//! The reasons for which a scan closes a cohort, in one byte.

use super::static_ports::StaticPorts;
use crate::fits::Misfit;
use crate::reason::Reason;

/// The first resource that the nodes of a cohort lack.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Shortage {
    /// The first static port.
    Port,
    Devices,
    Cores,
    NumaCores,
    MaxAllocs,
    Cpu,
    Memory,
    Disk,
    Bandwidth,
}

impl Shortage {
    /// All variants, in the order of their declaration.
    pub(super) const ALL: [Self; 9] = [
        Self::Port,
        Self::Devices,
        Self::Cores,
        Self::NumaCores,
        Self::MaxAllocs,
        Self::Cpu,
        Self::Memory,
        Self::Disk,
        Self::Bandwidth,
    ];

    pub(super) fn reason(self, ports: Option<&StaticPorts>) -> Reason {
        match self {
            Self::Port => ports.expect("only a group with static ports lacks one").first_taken.clone(),
            Self::NumaCores => Reason::NumaCores,
            Self::Devices => Reason::DevicesTaken,
            Self::Cores => Misfit::Cores.into(),
            Self::MaxAllocs => Misfit::MaxAllocs.into(),
            Self::Cpu => Misfit::Cpu.into(),
            Self::Memory => Misfit::Memory.into(),
            Self::Disk => Misfit::Disk.into(),
            Self::Bandwidth => Misfit::Bandwidth.into(),
        }
    }
}

/// One value for each kind of shortage.
pub(super) type ByShortage<T> = [T; Shortage::ALL.len()];
