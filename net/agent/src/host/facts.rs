//! Facts about the host for debugging: names, networks, disks, environment.
//!
//! Values of variables whose names sound like secrets are left out.

use std::collections::BTreeMap;
use std::fs;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use http_api::stats::{HostAddress, HostFacts, MountedDisk};

/// Parts of names that mean a secret.
const SECRETS: [&str; 8] = ["TOKEN", "SECRET", "PASSWORD", "PASSWD", "KEY", "CREDENTIAL", "LICENSE", "AUTH"];
/// File systems that are no disks.
const VIRTUAL: [&str; 14] = [
    "proc",
    "sysfs",
    "devtmpfs",
    "devpts",
    "cgroup",
    "cgroup2",
    "securityfs",
    "pstore",
    "bpf",
    "tracefs",
    "debugfs",
    "mqueue",
    "hugetlbfs",
    "overlay",
];

/// Everything, as `/v1/agent/host` shows it.
pub(crate) fn read() -> HostFacts {
    let uname = rustix::system::uname();
    let part = |text: &std::ffi::CStr| text.to_string_lossy().into_owned();
    let system = [uname.machine(), uname.nodename(), uname.release(), uname.sysname(), uname.version()];
    HostFacts {
        os: system.map(part).join(" "),
        network: networks(),
        resolv_conf: files::read_lossy("/etc/resolv.conf").unwrap_or_default(),
        hosts: files::read_lossy("/etc/hosts").unwrap_or_default(),
        environment: std::env::vars().map(variable).collect(),
        disk: disks(),
    }
}

fn variable((name, value): (String, String)) -> (String, String) {
    let upper = name.to_uppercase();
    let secret = SECRETS.iter().any(|part| upper.contains(part));
    (name, if secret { "<redacted>".into() } else { value })
}

/// Size and use of every mounted disk, in MB.
fn disks() -> BTreeMap<String, MountedDisk> {
    let mounts = fs::read_to_string("/proc/mounts").unwrap_or_default();
    let disk = |line: &str| {
        let mut words = line.split(' ');
        let (_, place, kind) = (words.next()?, words.next()?, words.next()?);
        if VIRTUAL.contains(&kind) {
            return None;
        }
        let found = rustix::fs::statvfs(place).ok().filter(|found| found.f_blocks > 0)?;
        let mb = |blocks: u64| blocks.saturating_mul(found.f_frsize) >> 20;
        let used = found.f_blocks.saturating_sub(found.f_bfree);
        Some((place.to_owned(), MountedDisk { disk_mb: mb(found.f_blocks), used_mb: mb(used) }))
    };
    mounts.lines().filter_map(disk).collect()
}

/// The addresses of every interface.
fn networks() -> Vec<HostAddress> {
    let four = fs::read_to_string("/proc/net/fib_trie").unwrap_or_default();
    let mut found: Vec<IpAddr> = Vec::new();
    let lines: Vec<&str> = four.lines().collect();
    for pair in lines.windows(2) {
        if pair[1].contains("/32 host LOCAL")
            && let Some(address) =
                pair[0].split_whitespace().last().and_then(|word| word.parse::<Ipv4Addr>().ok())
        {
            found.push(address.into());
        }
    }
    let six = fs::read_to_string("/proc/net/if_inet6").unwrap_or_default();
    let address = |line: &str| u128::from_str_radix(line.split(' ').next()?, 16).ok().map(Ipv6Addr::from);
    found.extend(six.lines().filter_map(address).map(IpAddr::from));
    found.sort_unstable();
    found.dedup();
    let shown = |address: &IpAddr| HostAddress {
        address: address.to_string(),
        family: if address.is_ipv4() { "IPv4" } else { "IPv6" },
    };
    found.iter().map(shown).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn secrets_of_the_environment_are_left_out() {
        let shown = |name: &str| variable((name.to_owned(), "x".to_owned())).1;
        assert_eq!(shown("NOMAD_TOKEN"), "<redacted>");
        assert_eq!(shown("aws_secret_access_key"), "<redacted>");
        assert_eq!(shown("PATH"), "x");
        assert!(!read().network.is_empty());
    }
}
