//! Other programs in this process's network namespace, as `/proc` shows them.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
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

    /// Finds the processes of programs with one of these names. Those in other PID namespaces, as tasks have, are left out.
    #[must_use]
    pub fn named(names: &[&str]) -> Vec<Self> {
        Self::all(|process| names.contains(&process.read("comm").trim_end()) && process.shares("pid"))
    }

    /// Finds the processes that listen on a TCP port.
    #[must_use]
    pub fn listening_on(port: u16) -> Vec<Self> {
        let tables = ["net/tcp", "net/tcp6"].map(|table| Self::own().read(table));
        let inodes = tables.iter().flat_map(|table| listeners(table, port));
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

/// Returns the inodes of the sockets in a table of the kernel that listen on a port.
fn listeners(table: &str, port: u16) -> impl Iterator<Item = &str> {
    let suffix = format!(":{port:04X}");
    table.lines().filter_map(move |line| {
        let fields: Vec<&str> = line.split_ascii_whitespace().collect();
        (fields.get(1)?.ends_with(&suffix) && *fields.get(3)? == LISTENING).then(|| fields.get(9).copied())?
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_listener_is_found_by_its_port() {
        let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let found = Neighbour::listening_on(listener.local_addr().unwrap().port());

        assert!(found.iter().any(|process| process.0.ends_with(std::process::id().to_string())), "{found:?}");
        assert_eq!(Neighbour::own().arguments(), std::env::args().collect::<Vec<_>>());
    }
}
