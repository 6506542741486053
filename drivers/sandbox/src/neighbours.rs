//! Other programs in this process's network namespace, as `/proc` shows them.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::net::Ipv4Addr;
use std::os::unix::fs::MetadataExt as _;
use std::path::PathBuf;

/// The state of a listening socket in `/proc/net/tcp`.
const LISTENING: &str = "0A";

/// A process. Whatever is read of one that has ended is empty.
#[derive(Debug, Clone)]
pub struct Neighbour(PathBuf);

impl Neighbour {
    /// Returns this process.
    #[must_use]
    pub fn own() -> Self {
        Self(PathBuf::from("/proc/self"))
    }

    /// Returns the process with this pid.
    #[must_use]
    pub fn with_pid(pid: i32) -> Self {
        Self(PathBuf::from(format!("/proc/{pid}")))
    }

    /// Finds the processes of programs with one of these names. Those in other PID namespaces, as tasks have, are left out.
    #[must_use]
    pub fn named(names: &[&str]) -> Vec<Self> {
        Self::all(|process| names.contains(&process.read("comm").trim_end()) && process.shares("pid"))
    }

    /// Finds the processes that listen on a TCP port.
    #[must_use]
    pub fn listening_on(port: u16) -> Vec<Self> {
        let inodes = listeners().filter(|listener| listener.port == port).map(|listener| listener.inode);
        let sockets: BTreeSet<PathBuf> = inodes.map(|inode| format!("socket:[{inode}]").into()).collect();
        if sockets.is_empty() {
            return Vec::new();
        }

        Self::all(|process| {
            let mut open = fs::read_dir(process.0.join("fd")).into_iter().flatten().flatten();
            open.any(|file| fs::read_link(file.path()).is_ok_and(|target| sockets.contains(&target)))
        })
    }

    fn all(is_wanted: impl Fn(&Self) -> bool) -> Vec<Self> {
        let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
        let pids = entries
            .filter(|entry| entry.file_name().to_str().is_some_and(|name| name.parse::<u32>().is_ok()));
        pids.map(|entry| Self(entry.path()))
            .filter(|process| process.shares("net") && is_wanted(process))
            .collect()
    }

    fn shares(&self, namespace: &str) -> bool {
        let of = |process: &Self| fs::read_link(process.0.join("ns").join(namespace)).ok();
        of(self) == of(&Self::own())
    }

    /// Returns its command line.
    #[must_use]
    pub fn arguments(&self) -> Vec<String> {
        self.read("cmdline").split_terminator('\0').map(str::to_owned).collect()
    }

    /// Returns the variables that it was started with.
    #[must_use]
    pub fn environment(&self) -> BTreeMap<String, String> {
        let text = self.read("environ");
        let pairs = text.split('\0').filter_map(|entry| entry.split_once('='));
        pairs.map(|(name, value)| (name.to_owned(), value.to_owned())).collect()
    }

    /// Returns the user that it runs as.
    #[must_use]
    pub fn user(&self) -> Option<u32> {
        fs::metadata(&self.0).ok().map(|directory| directory.uid())
    }

    /// Returns its path in the unified hierarchy of cgroups.
    #[must_use]
    pub fn cgroup(&self) -> Option<String> {
        self.read("cgroup").lines().find_map(|line| line.strip_prefix("0::")).map(str::to_owned)
    }

    fn read(&self, file: &str) -> String {
        String::from_utf8_lossy(&fs::read(self.0.join(file)).unwrap_or_default()).into_owned()
    }
}

/// Returns the TCP ports on which something listens at 127.0.0.1, rather than at all addresses.
#[must_use]
pub fn loopback_listeners() -> BTreeSet<u16> {
    let address = format!("{:08X}", u32::from_ne_bytes(Ipv4Addr::LOCALHOST.octets()));
    // Java listens at the IPv4-mapped address.
    let on_loopback = listeners().filter(|listener| listener.address.ends_with(&address));
    on_loopback.map(|listener| listener.port).collect()
}

/// A listening socket, as a row of the kernel's tables.
struct Listener {
    /// In hexadecimal, as words of the machine.
    address: String,
    port: u16,
    inode: u64,
}

impl Listener {
    fn parse(row: &str) -> Option<Self> {
        let fields: Vec<&str> = row.split_ascii_whitespace().collect();
        let (address, port) = fields.get(1).filter(|_| fields.get(3) == Some(&LISTENING))?.split_once(':')?;
        Some(Self {
            address: address.to_owned(),
            port: u16::from_str_radix(port, 16).ok()?,
            inode: fields.get(9)?.parse().ok()?,
        })
    }
}

fn listeners() -> impl Iterator<Item = Listener> {
    let tables = ["net/tcp", "net/tcp6"].map(|table| Neighbour::own().read(table));
    tables.into_iter().flat_map(|table| Vec::from_iter(table.lines().filter_map(Listener::parse)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_listener_on_all_addresses_is_not_one_on_loopback() {
        let listeners =
            ["127.0.0.1:0", "0.0.0.0:0"].map(|address| std::net::TcpListener::bind(address).unwrap());
        let found = loopback_listeners();

        assert_eq!(
            listeners.map(|listener| found.contains(&listener.local_addr().unwrap().port())),
            [true, false]
        );
    }

    #[test]
    fn a_listener_is_found_by_its_port() {
        let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let found = Neighbour::listening_on(listener.local_addr().unwrap().port());

        assert!(found.iter().any(|process| process.0.ends_with(std::process::id().to_string())), "{found:?}");
        assert_eq!(Neighbour::own().arguments(), std::env::args().collect::<Vec<_>>());
    }
}
