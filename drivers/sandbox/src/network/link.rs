//! Bridges, pairs of links, addresses and routes.

use std::fs;
use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::os::fd::{AsFd as _, AsRawFd};
use std::path::Path;

use rustix::net::netdevice::name_to_index;

use super::netlink::{CREATE, EXCLUSIVE, LIST, Request, Socket, find, put, text};
use super::{Attachment, INNER, namespace};

const FORWARDING: &str = "/proc/sys/net/ipv4/ip_forward";

const NEW_LINK: u16 = 16;
const DELETE_LINK: u16 = 17;
const GET_LINK: u16 = 18;
const NEW_ADDRESS: u16 = 20;
const NEW_ROUTE: u16 = 24;

/// Attributes of links.
const HARDWARE_ADDRESS: u16 = 1;
const NAME: u16 = 3;
const MASTER: u16 = 10;
const KIND_INFO: u16 = 18;
const KIND: u16 = 1;
const KIND_DATA: u16 = 2;
const PEER: u16 = 1;
const NAMESPACE: u16 = 28;
const UP: u32 = 1;

/// Makes a bridge with an address, or takes the one that is there, and has the host forward packets for it.
///
/// # Errors
/// What the kernel refuses.
pub fn make_bridge(name: &str, address: Ipv4Addr, prefix: u8) -> io::Result<()> {
    let socket = Socket::open()?;
    let mut info = Vec::new();
    put(&mut info, KIND, &text("bridge"));
    let request = Request::new(NEW_LINK, CREATE | EXCLUSIVE, &link(0, 0, 0));
    unless_there(socket.ask(request.with_text(NAME, name).with(KIND_INFO, &info)))?;
    let index = name_to_index(&socket, name)?;
    pin_hardware_address(&socket, name, index)?;
    unless_there(add_address(&socket, index, address.into(), prefix))?;
    set_up(&socket, index)?;
    fs::write(FORWARDING, "1")?;
    // Ports of loopback lead into namespaces, too.
    fs::write(format!("/proc/sys/net/ipv4/conf/{name}/route_localnet"), "1")
}

/// Keeps a bridge at the MAC address that it has. It would follow the lowest one of its ports, and whenever that changed,
/// the other ports would send into the void until their ARP entries expire.
fn pin_hardware_address(socket: &Socket, name: &str, index: u32) -> io::Result<()> {
    /// For a bridge that has lost its address with its last port. Locally administered.
    const FALLBACK: [u8; 6] = [0x02, b'n', b'o', b'm', b'a', b'd'];
    let mac = Some(hardware_address(socket, name)?).filter(|mac| *mac != [0; 6]).unwrap_or(FALLBACK);
    socket.ask(Request::new(NEW_LINK, 0, &link(index, 0, 0)).with(HARDWARE_ADDRESS, &mac))
}

fn hardware_address(socket: &Socket, name: &str) -> io::Result<[u8; 6]> {
    // A `struct ifreq`: the name, then a `sockaddr` whose data follow two bytes of family.
    const DATA: usize = libc::IFNAMSIZ + 2;
    let mut request = [0_u8; size_of::<libc::ifreq>()];
    request.iter_mut().zip(name.bytes().take(libc::IFNAMSIZ - 1)).for_each(|(place, byte)| *place = byte);

    // SAFETY: the buffer has the size of the struct that the call reads and fills, and outlives the call.
    if unsafe { libc::ioctl(socket.as_fd().as_raw_fd(), libc::SIOCGIFHWADDR as _, request.as_mut_ptr()) } < 0
    {
        return Err(io::Error::last_os_error());
    }
    Ok(std::array::from_fn(|at| request[DATA + at]))
}

/// Gives a bridge a further address, which is never the source of the host's own packets.
///
/// # Errors
/// What the kernel refuses.
pub fn add_bridge_address(name: &str, address: Ipv4Addr, prefix: u8) -> io::Result<()> {
    let socket = Socket::open()?;
    unless_there(add_address(&socket, name_to_index(&socket, name)?, address.into(), prefix))
}

/// Gives a bridge an address of IPv6 as well, and has the host forward packets of it.
///
/// # Errors
/// What the kernel refuses.
pub fn add_bridge_address6(name: &str, address: Ipv6Addr, prefix: u8) -> io::Result<()> {
    const SETTINGS: &str = "/proc/sys/net/ipv6/conf";
    let socket = Socket::open()?;
    let index = name_to_index(&socket, name)?;
    unless_there(add_address(&socket, index, address.into(), prefix))?;
    if fs::read_to_string(format!("{SETTINGS}/all/forwarding"))?.trim() == "1" {
        return Ok(());
    }
    // A host that forwards does not listen to its routers any more unless it is told to.
    for entry in fs::read_dir(SETTINGS)?.flatten() {
        let file = entry.path().join("accept_ra");
        if fs::read_to_string(&file).is_ok_and(|listens| listens.trim() == "1") {
            fs::write(file, "2")?;
        }
    }
    fs::write(format!("{SETTINGS}/all/forwarding"), "1")
}

/// Wires a namespace to a bridge: a link with an address, a route to everywhere else. What an earlier try left is
/// replaced.
///
/// # Errors
/// What the kernel refuses; nothing is left then.
pub fn attach(namespace_path: &Path, wanted: Attachment<'_>) -> io::Result<()> {
    remove_link(wanted.outer)?;
    let socket = Socket::open()?;
    let bridge = name_to_index(&socket, wanted.bridge)?;
    let inside = fs::File::open(namespace_path)?;
    let mut peer = link(0, 0, 0).to_vec();
    put(&mut peer, NAME, &text(INNER));
    if let Some(mac) = wanted.mac {
        put(&mut peer, HARDWARE_ADDRESS, &mac);
    }
    put(&mut peer, NAMESPACE, &inside.as_raw_fd().to_ne_bytes());
    let (mut data, mut info) = (Vec::new(), Vec::new());
    put(&mut data, PEER, &peer);
    put(&mut info, KIND, &text("veth"));
    put(&mut info, KIND_DATA, &data);
    let request = Request::new(NEW_LINK, CREATE | EXCLUSIVE, &link(0, 0, 0)).with_text(NAME, wanted.outer);
    socket.ask(request.with(MASTER, &bridge.to_ne_bytes()).with(KIND_INFO, &info))?;
    let wired = finish(&socket, &inside, wanted);
    if wired.is_err() {
        // The first error is the one that counts.
        let _ = remove_link(wanted.outer);
    }
    wired
}

fn finish(socket: &Socket, inside: &fs::File, wanted: Attachment<'_>) -> io::Result<()> {
    if wanted.hairpin {
        set_hairpin(socket, name_to_index(socket, wanted.outer)?)?;
    }
    set_up(socket, name_to_index(socket, wanted.outer)?)?;
    namespace::inside(inside, || {
        let socket = Socket::open()?;
        let index = name_to_index(&socket, INNER)?;
        add_address(&socket, index, wanted.address.into(), wanted.prefix)?;
        if let Some(v6) = wanted.v6 {
            // Docker switches IPv6 off in the namespaces that it makes.
            for link in ["lo", INNER] {
                let switch = format!("/proc/sys/net/ipv6/conf/{link}/disable_ipv6");
                if fs::read(&switch)?.starts_with(b"1") {
                    fs::write(switch, "0")?;
                }
            }
            add_address(&socket, index, v6.address.into(), v6.prefix)?;
        }
        set_up(&socket, index)?;
        if let Some(v6) = wanted.v6 {
            add_default_route(&socket, v6.gateway.into())?;
        }
        add_default_route(&socket, wanted.gateway.into())
    })
}

/// Whether a bridge is up with these addresses, and the host forwards its packets.
#[must_use]
pub fn is_bridge_intact(name: &str, addresses: &[Ipv4Addr]) -> bool {
    let entries = nix::ifaddrs::getifaddrs().into_iter().flatten();
    let own = entries.filter(|entry| {
        entry.interface_name == name && entry.flags.contains(nix::net::if_::InterfaceFlags::IFF_UP)
    });
    let found: Vec<Ipv4Addr> = own.filter_map(|entry| Some(entry.address?.as_sockaddr_in()?.ip())).collect();
    addresses.iter().all(|address| found.contains(address))
        && fs::read(FORWARDING).is_ok_and(|flag| flag.starts_with(b"1"))
}

/// Returns the names of a bridge's links that are up.
///
/// # Errors
/// There is no such bridge.
pub fn ports_of(bridge: &str) -> io::Result<Vec<String>> {
    let socket = Socket::open()?;
    let (index, head) = (name_to_index(&socket, bridge)?.to_ne_bytes(), link(0, 0, 0));
    let name_of_port = |message: &[u8]| {
        let (fixed, attributes) = message.split_at_checked(head.len())?;
        let is_up = u32::from_ne_bytes(*fixed[8..].first_chunk()?) & UP != 0;
        let name = find(attributes, NAME)?.strip_suffix(&[0])?;
        (is_up && find(attributes, MASTER)? == index).then(|| String::from_utf8_lossy(name).into_owned())
    };

    let mut names = Vec::new();
    socket.list(Request::new(GET_LINK, LIST, &head), |message| names.extend(name_of_port(message)))?;
    Ok(names)
}

/// Returns whether there is a link or a bridge of that name.
#[must_use]
pub fn has_link(name: &str) -> bool {
    Socket::open().is_ok_and(|socket| name_to_index(&socket, name).is_ok())
}

/// Removes a link or a bridge; one that is not there is fine.
///
/// # Errors
/// What the kernel refuses.
pub fn remove_link(name: &str) -> io::Result<()> {
    let socket = Socket::open()?;
    match name_to_index(&socket, name) {
        Err(rustix::io::Errno::NODEV) => Ok(()),
        Err(error) => Err(error.into()),
        Ok(index) => match socket.ask(Request::new(DELETE_LINK, 0, &link(index, 0, 0))) {
            // Its other end was removed meanwhile.
            Err(error) if error.raw_os_error() == Some(libc::ENODEV) => Ok(()),
            other => other,
        },
    }
}

/// Brings the loopback interface of the current namespace up.
pub(super) fn raise_loopback() -> io::Result<()> {
    let socket = Socket::open()?;
    set_up(&socket, name_to_index(&socket, "lo")?)
}

fn unless_there(result: io::Result<()>) -> io::Result<()> {
    match result {
        Err(error) if error.kind() == io::ErrorKind::AlreadyExists => Ok(()),
        other => other,
    }
}

/// The kernel's `struct ifinfomsg`.
fn link(index: u32, flags: u32, change: u32) -> [u8; 16] {
    let mut body = [0; 16];
    body[4..8].copy_from_slice(&index.to_ne_bytes());
    body[8..12].copy_from_slice(&flags.to_ne_bytes());
    body[12..].copy_from_slice(&change.to_ne_bytes());
    body
}

/// Lets a port of a bridge get its own packets back.
fn set_hairpin(socket: &Socket, index: u32) -> io::Result<()> {
    const SET_LINK: u16 = 19;
    const PORT: u16 = 12 | 0x8000;
    const HAIRPIN: u16 = 4;
    let mut body = link(index, 0, 0);
    body[0] = libc::AF_BRIDGE as u8;
    let mut port = Vec::new();
    put(&mut port, HAIRPIN, &[1]);
    socket.ask(Request::new(SET_LINK, 0, &body).with(PORT, &port))
}

fn set_up(socket: &Socket, index: u32) -> io::Result<()> {
    socket.ask(Request::new(NEW_LINK, 0, &link(index, UP, UP)))
}

fn add_address(socket: &Socket, index: u32, address: IpAddr, prefix: u8) -> io::Result<()> {
    const LOCAL: u16 = 2;
    const ADDRESS: u16 = 1;
    const BROADCAST: u16 = 4;
    /// It is used at once: nobody else has it.
    const WITHOUT_ASKING: u8 = 2;
    let (family, octets) = parts(address);
    let flags = if address.is_ipv6() { WITHOUT_ASKING } else { 0 };
    let mut body = [family, prefix, flags, 0, 0, 0, 0, 0];
    body[4..].copy_from_slice(&index.to_ne_bytes());
    let request = Request::new(NEW_ADDRESS, CREATE | EXCLUSIVE, &body);
    let mut request = request.with(LOCAL, &octets).with(ADDRESS, &octets);
    if let IpAddr::V4(address) = address {
        let host_bits = u32::MAX.checked_shr(u32::from(prefix)).unwrap_or(0);
        request = request.with(BROADCAST, &(u32::from(address) | host_bits).to_be_bytes());
    }
    socket.ask(request)
}

/// Number of the family of an address, and its bytes.
fn parts(address: IpAddr) -> (u8, Vec<u8>) {
    match address {
        IpAddr::V4(address) => (libc::AF_INET as u8, address.octets().to_vec()),
        IpAddr::V6(address) => (libc::AF_INET6 as u8, address.octets().to_vec()),
    }
}

fn add_default_route(socket: &Socket, gateway: IpAddr) -> io::Result<()> {
    const GATEWAY: u16 = 5;
    const MAIN_TABLE: u8 = 254;
    const BOOT: u8 = 3;
    const UNICAST: u8 = 1;
    let (family, octets) = parts(gateway);
    let body = [family, 0, 0, 0, MAIN_TABLE, BOOT, 0, UNICAST, 0, 0, 0, 0];
    socket.ask(Request::new(NEW_ROUTE, CREATE | EXCLUSIVE, &body).with(GATEWAY, &octets))
}
