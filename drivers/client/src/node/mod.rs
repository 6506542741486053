//! The node record that the client registers: from the host, or simulated.

pub(crate) mod devices;
pub(crate) mod fingerprints;
pub(crate) mod host;
pub(crate) mod host_networks;
pub(crate) mod metadata;
pub(crate) mod networks;
pub(crate) mod refresh;
pub(crate) mod room;
pub(crate) mod sim;
pub(crate) mod vault;
