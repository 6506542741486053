//! Facts about the interfaces of the calling thread's namespace, where an error must not pass for absence.

use std::io;
use std::net::IpAddr;

use nix::errno::Errno;

/// Whether the kernel says that there is no link of this name.
#[must_use]
pub fn lacks_link(name: &str) -> bool {
    nix::net::if_::if_nametoindex(name) == Err(Errno::ENODEV)
}

/// Returns the addresses of all interfaces.
///
/// # Errors
/// The kernel does not list them.
pub fn addresses() -> io::Result<Vec<IpAddr>> {
    let addresses = nix::ifaddrs::getifaddrs()?.filter_map(|interface| {
        let address = interface.address?;
        let v4 = address.as_sockaddr_in().map(|v4| IpAddr::V4(v4.ip()));
        v4.or_else(|| Some(IpAddr::V6(address.as_sockaddr_in6()?.ip())))
    });
    Ok(addresses.collect())
}
