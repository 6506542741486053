//! Network namespaces of allocations: made, wired to a bridge of the host, entered, removed.
//!
//! Links, addresses and routes are set by the kernel's routing socket, without a program. A namespace is kept by a
//! bind mount of a file of its own, so that it outlives the agent and is found again by its path.
//!
//! Limits: nothing but the bridge and the links that the caller names is touched, the host's switches for forwarding, and an empty legacy `nat` table.
//! Which addresses and ports are used is the caller's to decide.

mod interfaces;
mod request;
#[cfg(posix)]
mod unavailable;

#[cfg(not(posix))]
mod cover;
#[cfg(not(posix))]
mod join;
#[cfg(not(posix))]
mod legacy_nat;
#[cfg(not(posix))]
mod link;
#[cfg(not(posix))]
mod namespace;
#[cfg(not(posix))]
mod netlink;
#[cfg(not(posix))]
mod tracked;

pub use interfaces::{addresses, lacks_link};
pub use request::{Attachment, Attachment6, Entry};
#[cfg(posix)]
pub use unavailable::*;
#[cfg(not(posix))]
pub use {
    cover::cover_again,
    join::join,
    legacy_nat::{add_idle_nat_rule, remove_idle_nat_rule},
    link::{
        add_bridge_address, add_bridge_address6, attach, has_link, is_bridge_intact, make_bridge, ports_of,
        remove_link,
    },
    namespace::{create, enter_new, exists, inside, inside_new, remove},
    tracked::{forget_queries_to, forget_udp},
};

/// A version of the Internet Protocol.
#[derive(Debug, Clone, Copy)]
pub enum IpVersion {
    /// IPv4.
    V4,
    /// IPv6.
    V6,
}

/// Name of the interface within a namespace.
pub const INNER: &str = "eth0";

/// Returns what this process lacks to make network namespaces; nothing when it can.
#[must_use]
pub fn missing() -> Option<&'static str> {
    const NET_ADMIN: u32 = 12;
    const SYS_ADMIN: u32 = 21;
    if !os::IS_LINUX {
        return Some("network namespaces need Linux");
    }
    let held = crate::isolate::CapabilitySet::held();
    if held.has(NET_ADMIN) && held.has(SYS_ADMIN) { None } else { Some("the agent does not run as root") }
}
