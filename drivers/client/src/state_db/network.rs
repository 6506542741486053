//! The record of an allocation's network.

use std::collections::BTreeMap;
use std::fs::File;
use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::os::unix::fs::MetadataExt as _;
use std::path::PathBuf;

use docker::dev::HostAccess;
use driver::{DevEndpoint, GroupDns, TaskNetwork};
use model::{AllocId, NetworkStatus, TaskGroup};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use crate::NetworkSettings;

const OWN_NAMESPACE: &str = "/proc/thread-self/ns/net";
/// Matches no namespace.
const NO_INODE: u64 = 0;

/// The network of an allocation.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Network {
    pub(crate) namespace: Option<PathBuf>,
    /// The inode of that namespace. A driver's path names a process, whose number another may get.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) inode: Option<u64>,
    pub(crate) hostname: Option<String>,
    pub(crate) hosts: Option<PathBuf>,
    pub(crate) resolv_conf: Option<PathBuf>,
    /// Its address on the bridge.
    pub(crate) address: Option<Ipv4Addr>,
    pub(crate) ports: Vec<PortMap>,
    pub(crate) cni: Option<Made>,
    /// The status that is reported to the servers.
    pub(crate) status: Option<NetworkStatus>,
    /// Whether its tasks use the client's DNS server.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) resolves: bool,
    /// The number that the networks of its job's namespace have on this bridge. It is part of their MAC addresses.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) team: Option<u16>,
    /// Whether it drops traffic from other namespaces.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) isolated: bool,
    /// Whether it drops traffic around its sidecars.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) meshed: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) dev: Option<DevNetwork>,
}

/// The Docker network of a dev cluster that an allocation's containers are in.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct DevNetwork {
    pub(crate) name: String,
    pub(crate) host: HostAccess,
    /// Whether they share a pause container.
    pub(crate) is_shared: bool,
    pub(crate) dns: GroupDns,
}

impl Network {
    /// Returns the name of the host's end of an allocation's link to the bridge.
    pub(crate) fn host_link(alloc: AllocId) -> String {
        format!("nv{:012x}", alloc.0 >> 80)
    }

    /// Returns its address on the bridge, if it has a guard.
    pub(crate) fn guarded_address(&self) -> Option<Ipv4Addr> {
        self.address.filter(|_| self.isolated || self.meshed)
    }

    /// Whether it needs the bridge, for its link or for the address of the DNS server.
    pub(crate) const fn needs_bridge(&self) -> bool {
        self.address.is_some() || self.resolves
    }

    /// Opens its namespace; none if it has none, or if that is gone.
    pub(crate) fn open_namespace(&self) -> io::Result<Option<File>> {
        let Some(path) = &self.namespace else { return Ok(None) };
        let file = match files::if_present(File::open(path)) {
            // A driver's process is exiting, or its number has gone to another user's.
            Err(error) if error.kind() == io::ErrorKind::PermissionDenied => None,
            opened => opened?,
        };
        let Some(file) = file.filter(|_| sandbox::network::exists(path)) else { return Ok(None) };
        let inode = file.metadata()?.ino();
        // Version 0.3.0 recorded no inode, and a guard in the host's namespace would cut the host off.
        let is_of_host = std::fs::metadata(OWN_NAMESPACE).is_ok_and(|own| own.ino() == inode);
        Ok((!is_of_host && self.inode.is_none_or(|recorded| recorded == inode)).then_some(file))
    }

    /// Gives up a namespace that is named by a process, since another may have its number by now.
    pub(crate) fn give_up_process(&mut self) {
        if self.is_named_by_process() {
            self.inode = Some(NO_INODE);
        }
    }

    /// Whether its namespace has ended unnoticed under version 0.3.0, which recorded no inode. The host's end of a link ends with it.
    pub(crate) fn has_ended_unnoticed(&self, alloc: AllocId) -> bool {
        if self.inode.is_some() || !self.is_named_by_process() {
            return false;
        }
        let of_bridge = self.address.map(|_| Self::host_link(alloc));
        let links: Vec<&str> =
            self.cni.iter().flat_map(Made::host_links).chain(of_bridge.as_deref()).collect();
        if links.is_empty() {
            // As with macvlan. This is weaker evidence, since a task may change its addresses.
            return self.has_lost_addresses().unwrap_or(false);
        }
        links.into_iter().any(sandbox::network::lacks_link)
    }

    /// Whether its path leads to no namespace, or to one without any of the addresses that it was given.
    fn has_lost_addresses(&self) -> io::Result<bool> {
        let Some(namespace) = self.open_namespace()? else { return Ok(true) };
        let recorded = self.status.iter().flat_map(|status| [&status.address, &status.address_v6]);
        let recorded: Vec<IpAddr> = recorded.filter_map(|address| address.parse().ok()).collect();
        if recorded.is_empty() {
            return Ok(false);
        }
        let found = sandbox::network::inside(&namespace, sandbox::network::addresses)?;
        Ok(!recorded.iter().any(|address| found.contains(address)))
    }

    /// Returns what CNI plugins have made. They get no path that may lead to another's interfaces by now.
    pub(crate) fn cni_to_remove(&self) -> Option<Made> {
        let mut made = self.cni.clone()?;
        if self.is_named_by_process() && matches!(self.open_namespace(), Ok(None)) {
            made.subject.namespace.clear();
        }
        Some(made)
    }

    fn is_named_by_process(&self) -> bool {
        self.namespace.as_ref().is_some_and(|path| path.starts_with("/proc"))
    }

    /// As tasks join it.
    pub(crate) fn of_tasks(
        &self,
        group: &TaskGroup,
        settings: &NetworkSettings,
        dev: Option<DevEndpoint>,
    ) -> TaskNetwork {
        TaskNetwork {
            resolver: self.resolves.then(|| settings.resolver().into()),
            namespace: self.namespace.clone(),
            hostname: self.hostname.clone(),
            hosts: self.hosts.clone(),
            resolv_conf: self.resolv_conf.clone().filter(|_| dev.is_none()),
            dev,
            has_dns_block: group.networks.first().is_some_and(|network| network.dns.is_some()),
            address: self.status.as_ref().and_then(|status| status.address.parse().ok()),
        }
    }
}

/// A port of the host that leads into a network.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct PortMap {
    /// Address on the host; with none of either kind it is every one.
    pub(crate) host: Option<Ipv4Addr>,
    /// The same of IPv6.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) host_v6: Option<Ipv6Addr>,
    /// Port on the host.
    pub(crate) port: u16,
    /// Address within.
    pub(crate) address: Ipv4Addr,
    /// Port within.
    pub(crate) to: u16,
}

/// A CNI network as its file describes it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Config {
    pub(crate) name: String,
    pub(crate) version: String,
    pub(crate) plugins: Vec<Map<String, Value>>,
}

/// The allocation that a CNI network is for.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Subject {
    /// The allocation.
    pub(crate) id: String,
    /// Path of its namespace.
    pub(crate) namespace: PathBuf,
    /// Arguments of the job.
    pub(crate) arguments: BTreeMap<String, String>,
    /// Ports as the plugins want them.
    pub(crate) ports: Vec<Value>,
}

/// A network that CNI plugins have made, or have begun to.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Made {
    pub(crate) config: Config,
    pub(crate) subject: Subject,
    pub(crate) result: Value,
}

impl Made {
    /// Returns the interfaces that the plugins have made on the host; none if they do not mark the sandbox's.
    fn host_links(&self) -> Vec<&str> {
        let interfaces = self.result["interfaces"].as_array().into_iter().flatten();
        let (outer, inner): (Vec<_>, Vec<_>) =
            interfaces.partition(|interface| interface["sandbox"].as_str().is_none_or(str::is_empty));
        if inner.is_empty() {
            return Vec::new();
        }
        outer.into_iter().filter_map(|interface| interface["name"].as_str()).collect()
    }
}

#[cfg(test)]
mod tests {
    use std::os::fd::AsRawFd as _;

    use serde_json::json;

    use super::*;
    use crate::shared::networks::Networks;
    use crate::state_db::StateDb;

    #[test]
    fn the_hosts_namespace_is_never_an_allocations() {
        let network = Network { namespace: Some(OWN_NAMESPACE.into()), ..Network::default() };
        assert!(network.open_namespace().expect("readable").is_none());
    }

    fn made(result: Value) -> Made {
        let config = Config { name: "lan".to_owned(), version: "1.0.0".to_owned(), plugins: Vec::new() };
        let subject = Subject {
            id: String::new(),
            namespace: OWN_NAMESPACE.into(),
            arguments: BTreeMap::new(),
            ports: Vec::new(),
        };
        Made { config, subject, result }
    }

    #[test]
    fn cni_plugins_do_not_remove_interfaces_of_the_host() {
        let cni = Some(made(Value::Null));
        let network = Network { namespace: Some(OWN_NAMESPACE.into()), cni, ..Network::default() };
        assert_eq!(network.cni_to_remove().expect("recorded").subject.namespace, PathBuf::new());
    }

    /// Whether an agent that starts on this record takes the namespace of a live process for the allocation's, and so does the next.
    fn is_adopted(network: Network, rebooted: bool) -> bool {
        let (dir, alloc) = (tempfile::tempdir().expect("directory"), AllocId(1));
        let db = StateDb::open(dir.path(), model::Timestamp::NEVER).expect("database");
        // A namespace of another kind stands in for a second network, which would need root.
        db.put_network(alloc, Some(&Network { namespace: Some("/proc/self/ns/uts".into()), ..network }));

        let [first, next] = [rebooted, false].map(|rebooted| {
            let network = Networks::read(dir.path(), &db, None, rebooted).of(alloc).expect("recorded");
            network.open_namespace().expect("readable").is_some()
        });
        assert_eq!(first, next);
        first
    }

    #[test]
    fn the_namespace_of_a_process_is_gone_after_a_reboot() {
        assert!(is_adopted(Network::default(), false));
        assert!(!is_adopted(Network::default(), true));
    }

    #[test]
    fn a_namespace_without_its_link_to_the_bridge_needs_a_recorded_inode() {
        let unlinked = Network { address: Some(Ipv4Addr::new(172, 26, 64, 2)), ..Network::default() };
        let inode = Some(std::fs::metadata("/proc/self/ns/uts").expect("namespace").ino());
        assert!(is_adopted(Network { inode, ..unlinked.clone() }, false));
        assert!(!is_adopted(unlinked, false));
    }

    #[test]
    fn a_cni_namespace_without_an_inode_ends_with_its_link_on_the_host() {
        for (link, sandbox, expected) in
            [("lo", "/ns", true), ("veth-gone", "/ns", false), ("veth-gone", "", true)]
        {
            let result = json!({ "interfaces": [{ "name": link }, { "name": "inner", "sandbox": sandbox }] });
            let network = Network { cni: Some(made(result)), ..Network::default() };
            assert_eq!(is_adopted(network, false), expected, "{link} {sandbox}");
        }
    }

    #[test]
    #[ignore = "needs root"]
    fn a_namespace_without_an_inode_or_a_link_is_known_by_its_address() {
        let open_new = || sandbox::network::enter_new().and_then(|()| File::open(OWN_NAMESPACE));
        let file = std::thread::spawn(open_new).join().expect("thread").expect("namespace");

        for (address, has_ended) in [("127.0.0.1", false), ("", false), ("192.0.2.7", true)] {
            let network = Network {
                namespace: Some(format!("/proc/self/fd/{}", file.as_raw_fd()).into()),
                status: Some(NetworkStatus {
                    interface: "eth0".into(),
                    address: address.into(),
                    address_v6: "".into(),
                }),
                ..Network::default()
            };
            assert_eq!(network.has_ended_unnoticed(AllocId(1)), has_ended, "{address}");
        }
    }

    #[test]
    fn a_namespace_that_cannot_be_opened_is_not_gone() {
        let dir = tempfile::tempdir().expect("directory");
        let path = dir.path().join("net");
        let network = Network { namespace: Some(path.clone()), ..Network::default() };
        assert!(network.open_namespace().expect("absent").is_none());
        std::os::unix::fs::symlink(&path, &path).expect("loop");
        network.open_namespace().expect_err("unknown");
    }
}
