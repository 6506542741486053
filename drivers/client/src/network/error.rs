//! The reasons why an allocation gets no network.

use std::io;

/// An error from creating an allocation's network.
#[derive(Debug, thiserror::Error)]
pub(crate) enum MakeError {
    /// There is no such mode.
    #[error("there is no network mode {0:?}")]
    Mode(String),
    /// A port is on something that is no address.
    #[error("port {0:?}: host address {1:?} is not a valid IP address")]
    HostAddress(String, String),
    /// A port is on an address of IPv6, and the bridge does not speak it.
    #[error(
        "port {0:?}: host address {1:?} needs a bridge with IPv6: set client.bridge_network_subnet_ipv6 on this node"
    )]
    NoIpv6(String, String),
    /// Every address of the bridge is taken.
    #[error("all addresses of the bridge network are taken: client.bridge_network_subnet is too small")]
    NoAddress,
    /// No file describes the network.
    #[error("there is no CNI network {0:?} on this node")]
    NoConfig(String),
    /// A plugin refuses.
    #[error("CNI plugin {plugin}: {operation}: {reason}")]
    Plugin {
        /// Its type.
        plugin: String,
        /// `ADD` or `DEL`.
        operation: String,
        /// Its error message.
        reason: String,
    },
    /// A driver that makes networks could not.
    #[error("the driver cannot make a network: {0}")]
    Driver(String),
    /// Docker makes the networks, and a task is not one of its containers.
    #[error(
        "task {task:?} cannot join a bridge network with the driver {driver}: that needs root and nft on Linux, so remove `mode = \"bridge\"` or use docker"
    )]
    NeedsRoot {
        /// The task.
        task: String,
        /// Its driver.
        driver: String,
    },
    /// The system refuses.
    #[error("cannot make the network: {step}: {source}")]
    Io {
        /// The step that failed.
        step: &'static str,
        /// The system's answer.
        source: io::Error,
    },
    /// The client cannot record it, or is going away.
    #[error("the network could not be recorded")]
    NotRecorded,
}
