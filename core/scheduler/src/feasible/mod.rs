//! Feasibility: the nodes that may take a group at all, whatever room they have. One rule a file.

mod class_cache;
mod constraint;
mod csi;
mod datacenter;
mod device;
mod distinct;
mod driver;
mod failing;
mod lost_address;
mod network;
mod order;
mod rows;
mod secret;
mod target;
mod typed;
mod version;
mod volume;

pub use class_cache::INELIGIBLE;
pub(crate) use class_cache::{Feasibility, GroupFilter};
pub(crate) use constraint::Check;
pub use constraint::unmet;
pub(crate) use csi::Mounts;
pub(crate) use datacenter::{in_datacenters, in_scope};
pub(crate) use device::{Rule as DeviceRule, SelectorCheck, is_named, matches_name};
pub(crate) use distinct::{DistinctHosts, DistinctProperty};
pub(crate) use lost_address::LostAddressCheck;
pub(crate) use network::{host_network, names_networks_plainly};
pub(crate) use rows::{Kind, Rows};
pub(crate) use target::Target;
