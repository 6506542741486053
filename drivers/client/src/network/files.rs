//! `/etc/hosts` and `/etc/resolv.conf` of a network.

use std::fs;
use std::net::Ipv4Addr;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

use driver::DnsOverrides;
use files::read_lossy;
use model::Dns;

pub(super) const RESOLVERS: &str = "/etc/resolv.conf";
const SERVER: &str = "nameserver";
/// The files in which daemons that listen on loopback list their upstream resolvers: systemd-resolved, NetworkManager and
/// dnsmasq.
const UPSTREAM: [&str; 3] = [
    "/run/systemd/resolve/resolv.conf",
    "/run/NetworkManager/no-stub-resolv.conf",
    "/run/dnsmasq/resolv.conf",
];

/// Returns the names that every host knows, and that of the allocation.
pub(super) fn hosts(address: &str, name: &str) -> String {
    let own = if address.is_empty() { String::new() } else { format!("{address} {name}\n") };
    format!("127.0.0.1 localhost\n::1 localhost ip6-localhost ip6-loopback\n{own}")
}

/// Returns the `resolv.conf` for a job's settings. Those that it leaves out come from `inherited`, or else from the host.
pub(super) fn resolvers(dns: &Dns, inherited: Option<String>) -> String {
    let inherited = inherited.or_else(|| read_lossy(RESOLVERS).ok()).unwrap_or_default();
    DnsOverrides { servers: &dns.servers, searches: &dns.searches, options: &dns.options }.apply(&inherited)
}

/// Returns the host's `resolv.conf` with one server in place of its own. A second one would be asked for services too.
pub(super) fn with_resolver(server: Ipv4Addr) -> String {
    resolvers(&Dns { servers: vec![server.to_string()], ..Dns::default() }, None)
}

/// Returns other resolvers than the host's for a network of its own, where the host's are only on its loopback: those
/// that the daemon there asks, else that daemon by way of the bridge, whose rules lead to it.
pub(super) fn reachable_resolvers(bridge: Option<Ipv4Addr>) -> Option<String> {
    instead(&read_lossy(RESOLVERS).ok()?, &UPSTREAM.map(Path::new), bridge)
}

/// Returns the resolver on the host's loopback that networks of the bridge are led to; `None` when they need none.
pub(super) fn resolver_of_host() -> Option<Ipv4Addr> {
    let own = read_lossy(RESOLVERS).ok()?;
    let others = upstream(&UPSTREAM.map(Path::new));
    if is_reachable(&own) || others.is_some() { None } else { on_loopback(&own) }
}

/// Returns a resolver of this host that runs on another one.
pub(super) fn outside_resolver() -> Option<Ipv4Addr> {
    let find = |text: String| {
        servers(&text).find_map(|server| server.parse().ok().filter(|ip: &Ipv4Addr| !ip.is_loopback()))
    };
    host_files().filter_map(|path| read_lossy(path).ok()).find_map(find)
}

/// Returns the directories in which the host's resolvers can change.
pub(crate) fn host_directories() -> Vec<PathBuf> {
    let paths = host_files().flat_map(|path| fs::canonicalize(path).into_iter().chain([path.to_owned()]));
    paths.filter_map(|path| Some(path.parent()?.to_owned())).collect()
}

/// Whether the host's resolvers may have changed since a file was written.
pub(super) fn has_host_changed_since(written: &fs::Metadata) -> bool {
    let changed = |file: &fs::Metadata| (file.ctime(), file.ctime_nsec());
    let mut files = host_files().flat_map(|path| [fs::metadata(path), fs::symlink_metadata(path)]).flatten();
    files.any(|file| changed(&file) >= changed(written))
}

fn host_files() -> impl Iterator<Item = &'static Path> {
    [RESOLVERS].into_iter().chain(UPSTREAM).map(Path::new)
}

/// The first of these files that names a resolver which is not on the loopback.
fn upstream(files: &[&Path]) -> Option<String> {
    files.iter().filter_map(|path| read_lossy(path).ok()).find(|text| is_reachable(text))
}

fn instead(own: &str, files: &[&Path], bridge: Option<Ipv4Addr>) -> Option<String> {
    if is_reachable(own) {
        return None;
    }
    upstream(files).or_else(|| {
        let (bridge, _) = bridge.zip(on_loopback(own))?;
        let rest = own.lines().filter(|line| !line.starts_with(SERVER)).map(|line| format!("{line}\n"));
        Some(format!("{SERVER} {bridge}\n{}", rest.collect::<String>()))
    })
}

fn servers(text: &str) -> impl Iterator<Item = &str> {
    text.lines().filter_map(|line| Some(line.strip_prefix(SERVER)?.trim()))
}

/// Whether one of the resolvers is not on the loopback.
fn is_reachable(text: &str) -> bool {
    servers(text).any(|server| !server.starts_with("127.") && server != "::1")
}

fn on_loopback(text: &str) -> Option<Ipv4Addr> {
    servers(text).find_map(|server| server.parse().ok().filter(Ipv4Addr::is_loopback))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_are_written_as_their_readers_want_them() {
        let texts = |words: &[&str]| words.iter().map(|word| (*word).to_owned()).collect();
        let dns = Dns {
            servers: texts(&["10.0.0.1", "10.0.0.2"]),
            searches: texts(&["a.b", "c"]),
            options: Vec::new(),
        };
        let merged = resolvers(&dns, Some("nameserver 192.0.2.1\noptions ndots:3\n".to_owned()));
        assert_eq!(merged, "nameserver 10.0.0.1\nnameserver 10.0.0.2\nsearch a.b c\noptions ndots:3\n");
        assert!(hosts("10.0.0.7", "web").ends_with("loopback\n10.0.0.7 web\n"));
        let dir = tempfile::tempdir().expect("directory");
        let [stub, upstream] = ["stub", "upstream"].map(|name| dir.path().join(name));
        fs::write(&stub, "nameserver 127.0.0.1\n").expect("file");
        fs::write(&upstream, "nameserver 192.0.2.1\n").expect("file");
        let bridge = Some(Ipv4Addr::new(172, 26, 64, 1));
        let files: [&Path; 3] = [dir.path(), &stub, &upstream];
        assert_eq!(instead("nameserver 192.0.2.9\nnameserver 127.0.0.1\n", &files, bridge), None);
        let found = instead("nameserver 127.0.0.53\noptions edns0\n", &files, bridge);
        assert_eq!(found.as_deref(), Some("nameserver 192.0.2.1\n"));
        let of_host = instead("search a\nnameserver 127.0.0.1\n", &files[..2], bridge);
        assert_eq!(of_host.as_deref(), Some("nameserver 172.26.64.1\nsearch a\n"));
        assert_eq!(instead("nameserver 127.0.0.1\n", &files[..2], None), None);
    }
}
