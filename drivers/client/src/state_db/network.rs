//! The record of an allocation's network.

use std::collections::BTreeMap;
use std::fs::File;
use std::io;
use std::net::{Ipv4Addr, Ipv6Addr};
use std::os::unix::fs::MetadataExt as _;
use std::path::PathBuf;

use docker::dev::HostAccess;
use driver::{DevEndpoint, GroupDns, TaskNetwork};
use model::{NetworkStatus, TaskGroup};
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

    /// Gives up a namespace that is named by a process. Each boot hands out the same process and inode numbers again.
    pub(crate) fn note_reboot(&mut self) {
        if self.is_named_by_process() {
            self.inode = Some(NO_INODE);
        }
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_hosts_namespace_is_never_an_allocations() {
        let network = Network { namespace: Some(OWN_NAMESPACE.into()), ..Network::default() };
        assert!(network.open_namespace().expect("readable").is_none());
    }

    #[test]
    fn cni_plugins_do_not_remove_interfaces_of_the_host() {
        let config = Config { name: "lan".to_owned(), version: "1.0.0".to_owned(), plugins: Vec::new() };
        let subject = Subject {
            id: String::new(),
            namespace: OWN_NAMESPACE.into(),
            arguments: BTreeMap::new(),
            ports: Vec::new(),
        };
        let cni = Some(Made { config, subject, result: Value::Null });
        let network = Network { namespace: Some(OWN_NAMESPACE.into()), cni, ..Network::default() };
        assert_eq!(network.cni_to_remove().expect("recorded").subject.namespace, PathBuf::new());
    }

    #[test]
    fn the_namespace_of_a_process_is_gone_after_a_reboot() {
        // A namespace of another kind stands in for a second network, which would need root.
        let mut network = Network { namespace: Some("/proc/self/ns/uts".into()), ..Network::default() };
        assert!(network.open_namespace().expect("readable").is_some());
        network.note_reboot();
        assert!(network.open_namespace().expect("readable").is_none());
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
