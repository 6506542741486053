//! Flows that the kernel tracks: those by UDP keep the way that their first packet took, whatever the rules say since.

use std::collections::BTreeSet;
use std::io;

use rustix::net::netlink::NETFILTER;

use super::netlink::{LIST, Request, Socket, find};

/// Messages of the kernel's table of flows.
const GET: u16 = 0x101;
const DELETE: u16 = 0x102;
/// Length of the fixed part of messages; its first byte is the family of addresses.
const FIXED: usize = 4;

/// Attributes of flows.
const NESTED: u16 = 0x8000;
const ORIGINAL: u16 = 1;
const PROTOCOL: u16 = 2;
const NUMBER: u16 = 1;
const TO_PORT: u16 = 3;
const UDP: u8 = 17;

/// Forgets every flow by UDP to one of these ports, so that its next packet goes by the rules as they are then.
///
/// # Errors
/// What the kernel refuses.
pub fn forget_udp(ports: &BTreeSet<u16>) -> io::Result<()> {
    if ports.is_empty() {
        return Ok(());
    }
    forget(|original| is_udp_to(original, ports))
}

/// Forgets the DNS queries to one server, so that their repeats follow the present rules.
///
/// # Errors
/// What the kernel refuses.
pub fn forget_queries_to(server: std::net::Ipv4Addr) -> io::Result<()> {
    const ADDRESSES: u16 = 1;
    const TO_V4: u16 = 2;
    let port = BTreeSet::from([53]);
    forget(|original| {
        let to = find(original, ADDRESSES).and_then(|addresses| find(addresses, TO_V4));
        is_udp_to(original, &port) && to.is_some_and(|to| to == server.octets())
    })
}

fn forget(is_meant: impl Fn(&[u8]) -> bool) -> io::Result<()> {
    let socket = Socket::open_to(Some(NETFILTER))?;
    let mut found = Vec::new();
    socket.list(Request::new(GET, LIST, &[0; FIXED]), |body| {
        let Some((fixed, attributes)) = body.split_at_checked(FIXED) else { return };
        let original = find(attributes, ORIGINAL).filter(|original| is_meant(original));
        found.extend(original.map(|original| (fixed[0], original.to_vec())));
    })?;
    for (family, original) in found {
        match socket.ask(Request::new(DELETE, 0, &[family, 0, 0, 0]).with(ORIGINAL | NESTED, &original)) {
            // It ended by itself meanwhile.
            Err(error) if error.raw_os_error() == Some(libc::ENOENT) => {}
            other => other?,
        }
    }
    Ok(())
}

/// Whether the packets that began a flow went by UDP to one of these ports.
fn is_udp_to(original: &[u8], ports: &BTreeSet<u16>) -> bool {
    let Some(protocol) = find(original, PROTOCOL) else { return false };
    let port = find(protocol, TO_PORT).and_then(|port| port.try_into().ok()).map(u16::from_be_bytes);
    find(protocol, NUMBER) == Some(&[UDP]) && port.is_some_and(|port| ports.contains(&port))
}

#[cfg(test)]
mod tests {
    use super::super::netlink::put;
    use super::*;

    #[test]
    fn flows_are_known_by_protocol_and_port() {
        let flow = |number: u8, port: u16| {
            let (mut protocol, mut original) = (Vec::new(), Vec::new());
            put(&mut protocol, NUMBER, &[number]);
            put(&mut protocol, TO_PORT, &port.to_be_bytes());
            put(&mut original, PROTOCOL | NESTED, &protocol);
            original
        };
        let ports = BTreeSet::from([514]);
        assert!(is_udp_to(&flow(17, 514), &ports));
        assert!(!is_udp_to(&flow(6, 514), &ports), "by TCP");
        assert!(!is_udp_to(&flow(17, 53), &ports), "to another port");
        assert!(!is_udp_to(&[9, 0, 1], &ports), "cut off");
    }
}
