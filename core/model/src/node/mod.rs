//! The node: a host that runs allocations. A hot record.

mod class;
mod device;
mod node_record;
mod resources;

pub use class::{computed_class, offer_class, offers_alike};
pub use device::{DeviceInstance, NodeDevice, TypedValue};
pub use node_record::{
    DrainNote, DrainStatus, DrainStrategy, DriverInfo, HostVolume, LastDrain, Node, NodeEvent, NodeStatus,
    VolumeTerms,
};
pub use resources::{Core, HostNetwork, NodeNetwork, NodeResources, PortRange, Reserved};
