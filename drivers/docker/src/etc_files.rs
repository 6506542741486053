//! `/etc/hosts` and `/etc/resolv.conf` of a container that is in the network of its allocation.
//!
//! The daemon takes no names and resolvers for a network that it did not make, so what a task adds is written into copies
//! of the allocation's files, in the task's directory.

use std::fs;
use std::io::{self, Write as _};
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};

use driver::{DnsOverrides, StartError, TaskConfig, TaskNetwork};
use sandbox::beneath::Root;

use crate::config::Config;
use crate::dev::names::{self, HOSTS_FILE, RESOLV_CONF};

/// The address that stands for the host in `extra_hosts`.
const HOST: &str = "host-gateway";
const RESOLVERS: &str = "/etc/resolv.conf";

/// Whether a container finds its hosts in a file of the allocation.
pub(crate) fn replaces_hosts(network: &TaskNetwork) -> bool {
    network.hosts.is_some() || network.dev.is_some()
}

/// Whether a container finds its resolvers in a file of the allocation, or of its own where it has DNS settings.
pub(crate) fn replaces_resolvers(network: &TaskNetwork) -> bool {
    network.resolv_conf.is_some() || network.is_shared()
}

/// Returns the files that stand in the place of the container's own, as binds. Blocks for two small files.
///
/// # Errors
/// [`StartError::Fatal`] for a host without an address.
pub(crate) fn binds(
    config: &Config,
    task: &TaskConfig,
    network: &TaskNetwork,
) -> Result<Vec<String>, StartError> {
    let unwritten =
        |error: io::Error| StartError::Recoverable(format!("cannot write names for the task: {error}"));
    let list = |key: &str| config.text_list(key).unwrap_or_default();
    let own = |name: &str, text: String| {
        let written = Root::open(&task.dirs.task).and_then(|dir| dir.replace_file(name, 0o644));
        written.and_then(|mut file| file.write_all(text.as_bytes())).map_err(unwritten)?;
        Ok::<PathBuf, StartError>(task.dirs.task.join(name))
    };
    let read = |path: &Path| files::read_lossy(path).map_err(unwritten);

    let mut hosts = network.hosts.clone();
    let mut extra = list("extra_hosts");
    let address = network.address.unwrap_or(Ipv4Addr::LOCALHOST.into());
    // Docker's DNS knows the name of a container that is in a dev network by itself.
    let hostname = config.filled("hostname").filter(|_| network.dev.is_none() || network.is_shared());
    extra.extend(hostname.map(|name| format!("{name}:{address}")));
    if network.dev.is_some() && network.is_shared() {
        let name = network.hostname.clone().unwrap_or_else(|| TaskNetwork::default_hostname(&task.id.alloc));
        extra.push(format!("{name}:{address}"));
    }
    let extra_lines = |gateway: Option<Ipv4Addr>| {
        let lines: Result<String, String> = extra.iter().map(|entry| host(entry, gateway)).collect();
        lines.map_err(StartError::Fatal)
    };
    if let Some(endpoint) = &network.dev {
        hosts = Some(own(HOSTS_FILE, names::hosts(endpoint, &extra_lines(Some(endpoint.host))?))?);
    } else if let Some(path) = hosts.as_ref().filter(|_| !extra.is_empty()) {
        let lines = extra_lines(network.namespace.as_deref().and_then(gateway))?;
        hosts = Some(own(HOSTS_FILE, read(path)? + &lines)?);
    }

    let mut resolvers = network.resolv_conf.clone();
    let overrides = DnsOverrides {
        servers: &list("dns_servers"),
        searches: &list("dns_search_domains"),
        options: &list("dns_options"),
    };
    if replaces_resolvers(network) && overrides != DnsOverrides::default() {
        let before = match &resolvers {
            None if network.dev.is_some() => RESOLV_CONF.to_owned(),
            path => read(path.as_deref().unwrap_or(Path::new(RESOLVERS)))?,
        };
        resolvers = Some(own("etc-resolv.conf", overrides.apply(&before))?);
    }

    let files = [(hosts, "/etc/hosts"), (resolvers, RESOLVERS)];
    Ok(files.into_iter().filter_map(|(file, place)| Some(format!("{}:{place}", file?.display()))).collect())
}

/// Reads `name:address`, whose address may have colons, as a line of `hosts(5)`.
fn host(entry: &str, gateway: Option<Ipv4Addr>) -> Result<String, String> {
    let parts =
        entry.split_once([':', '=']).filter(|(name, address)| !name.is_empty() && !address.is_empty());
    let (name, address) = parts.ok_or_else(|| format!("extra_hosts: {entry:?} is not name:address"))?;
    if address != HOST {
        return Ok(format!("{} {name}\n", address.trim_start_matches('[').trim_end_matches(']')));
    }
    let address =
        gateway.ok_or_else(|| format!("extra_hosts: {entry:?}: the network has no way to the host"))?;
    Ok(format!("{address} {name}\n"))
}

/// Returns the address by which a namespace reaches everything else: that of the host. `namespace` is a process's.
fn gateway(namespace: &Path) -> Option<Ipv4Addr> {
    let process = namespace.ancestors().nth(2)?;
    default_route(&fs::read_to_string(process.join("net/route")).ok()?)
}

/// Reads the kernel's table: name, destination and gateway as numbers in the order of the machine.
fn default_route(table: &str) -> Option<Ipv4Addr> {
    let mut routes = table.lines().skip(1).map(|line| line.split_whitespace().collect::<Vec<_>>());
    let gateway =
        routes.find_map(|route| (route.get(1) == Some(&"00000000")).then(|| route.get(2).copied())?)?;
    u32::from_str_radix(gateway, 16).ok().map(|number| Ipv4Addr::from(number.to_ne_bytes()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hosts_are_lines_and_one_of_them_is_the_host() {
        let table =
            "Iface Destination Gateway Flags\neth0 00401AAC 00000000 0001\neth0 00000000 01401AAC 0003\n";
        let line = |entry| host(entry, default_route(table));
        assert_eq!(line("db:10.0.0.7").as_deref(), Ok("10.0.0.7 db\n"));
        assert_eq!(line("db:fd00::7").as_deref(), Ok("fd00::7 db\n"));
        assert_eq!(line("db=[fd00::7]").as_deref(), Ok("fd00::7 db\n"));
        if cfg!(target_endian = "little") {
            assert_eq!(
                line("host.docker.internal:host-gateway").as_deref(),
                Ok("172.26.64.1 host.docker.internal\n")
            );
        }
        assert_eq!(line("db").unwrap_err(), "extra_hosts: \"db\" is not name:address");
    }
}
