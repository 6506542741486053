//! Reasons that keep an allocation off a node.
//!
//! Their texts are the names under which metrics count nodes; clients of the API know them from Nomad.

use std::fmt;

use model::Name;

use crate::fits::Misfit;

/// A reason that keeps an allocation off a node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Reason {
    /// The node does not meet a constraint, which has this text.
    Constraint(Name),
    /// The node does not have the driver of a task.
    DriverMissing,
    /// The driver of a task does not work on the node.
    DriverUnhealthy {
        /// Name of the driver.
        driver: Name,
        /// Its own description of the problem.
        description: Name,
    },
    /// The node has no device such as a task asks for.
    DeviceMissing,
    /// The node does not have the network mode, or a host network that a port names.
    Network(String),
    /// The node cannot read the secrets that a task asks for.
    SecretsProviderMissing,
    /// The node does not have a host volume of the group, or has given it to another allocation.
    HostVolumeMissing,
    /// The node has a sticky volume of that name, but not the one of this instance.
    StickyVolume(String),
    /// A volume of a storage plugin cannot be mounted on the node.
    CsiVolume(String),
    /// `distinct_hosts`: another allocation of the group or job is there.
    DistinctHosts,
    /// `distinct_property`: too many allocations share the value of the node, or it has none.
    DistinctProperty {
        /// The property, as the job writes it.
        target: Name,
        /// The text that metrics count.
        text: String,
    },
    /// The node has too little of a resource.
    Misfit(Misfit),
    /// Allocations that are on the node already use the same port.
    PortCollision,
    /// The node has no network in mode `host`.
    NetworkMissing,
    /// The node has no address in a host network, or has lost it.
    AddressMissing {
        /// Name of the network.
        network: String,
    },
    /// The number of a static port is out of range.
    PortInvalid(i64),
    /// A static port is in use.
    PortTaken {
        /// The label of the port.
        label: Name,
        /// Its number.
        port: u16,
    },
    /// Too few dynamic ports are free.
    DynamicPorts,
    /// Too few devices such as a task asks for are free.
    DevicesTaken,
    /// No NUMA node has all the cores that a task asks for.
    NumaCores,
}

impl Reason {
    /// The text of [`Reason::DriverMissing`].
    pub(crate) const DRIVER_MISSING: &str = "missing drivers";
    /// The text of [`Reason::DeviceMissing`].
    pub(crate) const DEVICE_MISSING: &str = "missing devices";
    /// The text of [`Reason::DevicesTaken`].
    pub(crate) const DEVICES_TAKEN: &str = "devices: no devices match request";
    /// The text of [`Reason::SecretsProviderMissing`].
    pub(crate) const SECRETS_PROVIDER_MISSING: &str = "missing secrets provider";
    /// The text of [`Reason::HostVolumeMissing`].
    pub(crate) const HOST_VOLUME_MISSING: &str = "missing compatible host volumes";

    /// Whether the node has no suitable devices, or too few free ones.
    #[must_use]
    pub const fn is_about_devices(&self) -> bool {
        matches!(self, Self::DeviceMissing | Self::DevicesTaken)
    }
}

impl fmt::Display for Reason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Constraint(text) => f.write_str(text),
            Self::DriverMissing => f.write_str(Self::DRIVER_MISSING),
            Self::DriverUnhealthy { driver, description } => {
                write!(f, "unhealthy driver {driver}: {description}")
            }
            Self::DeviceMissing => f.write_str(Self::DEVICE_MISSING),
            Self::Network(text)
            | Self::StickyVolume(text)
            | Self::CsiVolume(text)
            | Self::DistinctProperty { text, .. } => f.write_str(text),
            Self::SecretsProviderMissing => f.write_str(Self::SECRETS_PROVIDER_MISSING),
            Self::HostVolumeMissing => f.write_str(Self::HOST_VOLUME_MISSING),
            Self::DistinctHosts => f.write_str("distinct_hosts"),
            Self::Misfit(misfit) => misfit.fmt(f),
            Self::PortCollision => f.write_str("network: port collision"),
            Self::NetworkMissing => f.write_str("network: no networks available"),
            Self::AddressMissing { network } => {
                write!(f, "network: no addresses available for {network:?} network")
            }
            Self::PortInvalid(port) => write!(f, "network: invalid port {port} (out of range)"),
            Self::PortTaken { label, port } => write!(f, "network: reserved port collision {label}={port}"),
            Self::DynamicPorts => f.write_str("network: dynamic port selection failed"),
            Self::DevicesTaken => f.write_str(Self::DEVICES_TAKEN),
            Self::NumaCores => f.write_str("numa-cores"),
        }
    }
}

impl Misfit {
    /// The reason that it is when the node is too full already, whatever the plan does.
    pub(crate) fn before_the_plan(&self) -> Reason {
        match self {
            Self::Port { .. } => Reason::PortCollision,
            Self::MaxAllocs
            | Self::Cores
            | Self::Cpu
            | Self::Memory
            | Self::Disk
            | Self::Bandwidth
            | Self::Devices
            | Self::Volumes => Reason::Misfit(self.clone()),
        }
    }
}

impl From<Misfit> for Reason {
    fn from(misfit: Misfit) -> Self {
        Self::Misfit(misfit)
    }
}
