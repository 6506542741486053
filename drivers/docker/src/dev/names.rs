//! Names of services. Those of a container are its aliases in Docker's DNS. An alias cannot point to the host, so services that run
//! there are in each container's `/etc/hosts`.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, Read as _, Seek as _, Write as _};
use std::net::Ipv4Addr;
use std::path::Path;

use driver::DevEndpoint;

/// The `resolv.conf` of a container that uses Docker's DNS.
pub(crate) const RESOLV_CONF: &str = "nameserver 127.0.0.11\noptions ndots:0\n";
/// The file in a task's directory that is its container's `/etc/hosts`.
pub(crate) const HOSTS_FILE: &str = "etc-hosts";
pub(super) const HOST_NAME: &str = "host.docker.internal";
const DOMAIN: &str = ".service.nomad";
/// Ends the lines that are kept up to date. Others may be the task's own.
const MARK: &str = " # nomadctl service";
const MAX_HOSTS_BYTES: u64 = 16 << 20;

/// Returns all names of these services.
pub(crate) fn aliases(services: &BTreeSet<String>) -> impl Iterator<Item = String> {
    services.iter().flat_map(|service| names_of(service))
}

/// Returns a container's aliases, with those of `services` in place of those of its earlier services.
pub(super) fn replace_services(present: &BTreeSet<String>, services: &BTreeSet<String>) -> BTreeSet<String> {
    let earlier = present.iter().filter_map(|alias| alias.strip_suffix(DOMAIN)).flat_map(names_of).collect();
    present.difference(&earlier).cloned().chain(aliases(services)).collect()
}

/// Returns the `/etc/hosts` with which a container starts. Its `extra` lines take precedence.
pub(crate) fn hosts(endpoint: &DevEndpoint, extra: &str) -> String {
    let fixed = format!(
        "127.0.0.1 localhost\n::1 localhost ip6-localhost ip6-loopback\n{extra}{} {HOST_NAME}\n",
        endpoint.host
    );
    with_services(&fixed, endpoint.host, &endpoint.host_services)
}

/// Brings the host's services in a running container's `/etc/hosts` up to date. Blocks.
///
/// # Errors
/// The file cannot be read or written, or the task has made it huge.
pub fn update_hosts(task_dir: &Path, host: Ipv4Addr, services: &BTreeSet<String>) -> io::Result<()> {
    let mut file = File::options().read(true).write(true).open(task_dir.join(HOSTS_FILE))?;
    if file.metadata()?.len() > MAX_HOSTS_BYTES {
        return Err(io::ErrorKind::FileTooLarge.into());
    }
    let mut present = String::new();
    file.read_to_string(&mut present)?;

    let wanted = with_services(&present, host, services);
    if wanted != present {
        // In place, since it is mounted.
        file.rewind()?;
        file.write_all(wanted.as_bytes())?;
        file.set_len(wanted.len() as u64)?;
    }
    Ok(())
}

fn with_services(hosts: &str, host: Ipv4Addr, services: &BTreeSet<String>) -> String {
    let others = hosts.lines().filter(|line| !line.ends_with(MARK)).map(|line| format!("{line}\n"));
    others
        .chain(services.iter().map(|service| format!("{host} {}{MARK}\n", names_of(service).join(" "))))
        .collect()
}

fn names_of(service: &str) -> [String; 2] {
    [service.to_owned(), format!("{service}{DOMAIN}")]
}

#[cfg(test)]
mod tests {
    use super::*;

    fn set(names: &str) -> BTreeSet<String> {
        names.split(' ').map(str::to_owned).collect()
    }

    #[test]
    fn renaming_a_service_keeps_other_aliases() {
        let renamed = replace_services(&set("3f2a9c db db.service.nomad"), &set("pg"));
        assert_eq!(renamed, set("3f2a9c pg pg.service.nomad"));
    }

    #[test]
    fn an_update_keeps_the_tasks_own_hosts() {
        let (dir, host) = (tempfile::tempdir().unwrap(), Ipv4Addr::new(172, 18, 0, 1));
        let path = dir.path().join(HOSTS_FILE);
        std::fs::write(&path, with_services("", host, &set("mail search")) + "10.0.0.7 own").unwrap();

        update_hosts(dir.path(), host, &set("api")).unwrap();
        let expected = "10.0.0.7 own\n172.18.0.1 api api.service.nomad # nomadctl service\n";
        assert_eq!(std::fs::read_to_string(path).unwrap(), expected);
    }
}
