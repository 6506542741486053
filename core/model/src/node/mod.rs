//! The node: a host that runs allocations. A hot record.

mod class;
mod node_record;
mod resources;

pub use class::{computed_class, offer_class, offers_alike};
pub use node_record::{
    DrainNote, DrainStatus, DrainStrategy, DriverInfo, HostVolume, LastDrain, Node, NodeEvent, NodeStatus,
    VolumeTerms,
};
pub use resources::{HostNetwork, NodeNetwork, NodeResources, PortRange, Reserved};
