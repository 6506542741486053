//! The node: a host that runs allocations. A hot record.

mod addresses;
mod class;
mod csi_plugin;
mod epoch;
mod node_record;
mod resources;

pub use addresses::DEFAULT_NETWORK;
pub use class::{computed_class, offer_class, offers_alike};
pub use csi_plugin::{ControllerCapability, CsiInstance, CsiNodePlugin, NodeCapability};
pub use epoch::EpochClaim;
pub use node_record::{
    DEVICE_SHARES_ATTRIBUTE, DrainNote, DrainStatus, DrainStrategy, DriverInfo, GANGS_ATTRIBUTE,
    ISOLATION_ATTRIBUTE, LastDrain, Node, NodeEvent, NodeStatus, ROLLING_RESTART_ATTRIBUTE,
    USAGE_HISTORY_ATTRIBUTE,
};
pub use resources::{NodeNetwork, NodeResources};
