//! Simulated nodes: machines that do not exist, all different in the same way every time.

use std::collections::BTreeMap;

use model::{
    Core, CsiNodePlugin, DeviceInstance, DriverInfo, Name, Node, NodeDevice, NodeNetwork, NodeResources,
    PortRange,
};

use super::host::names;
use crate::identity::Identity;
use crate::{Config, SimGpus, SimNode};

const KERNELS: [&str; 3] = ["5.15.0", "6.1.0", "6.8.0"];

/// Builds the record of a simulated node.
pub(crate) fn node(
    config: &Config,
    sim: &SimNode,
    identity: &Identity,
    drivers: BTreeMap<Name, DriverInfo>,
) -> Node {
    let mut node = Node::new(identity.id, identity.secret, sim.name());
    node.datacenter = Name::from(sim.machine.datacenter.as_str());
    node.class = Name::from(sim.machine.class.as_str());
    node.pool = Name::from(config.node.pool.as_str());
    node.http_addr = Name::from(config.node.http_addr.as_str());
    node.meta = names(&config.node.meta);
    node.meta.extend(names(&sim.machine.meta));
    node.attributes = attributes(sim);
    for driver in drivers.iter().filter(|(_, info)| info.detected).map(|(driver, _)| driver) {
        node.attributes.insert(Name::from(format!("driver.{driver}")), Name::from("1"));
    }
    node.drivers = drivers;
    node.resources = resources(sim);
    if sim.machine.has_storage_plugin {
        node.csi_plugins.insert(Name::from("sim"), storage_plugin(&node));
    }
    node
}

fn attributes(sim: &SimNode) -> BTreeMap<Name, Name> {
    let cores = sim.machine.cores();
    let compute = sim.machine.cpu_mhz;
    let memory = sim.machine.memory_mb << 20;
    let disk = sim.machine.disk_mb << 20;
    let mut put = BTreeMap::new();
    for (key, value) in [
        ("kernel.name", "linux".to_owned()),
        ("kernel.arch", "x86_64".to_owned()),
        ("kernel.version", KERNELS[sim.index as usize % KERNELS.len()].to_owned()),
        ("cpu.arch", "amd64".to_owned()),
        ("cpu.numcores", cores.to_string()),
        ("cpu.reservablecores", cores.to_string()),
        ("cpu.frequency", sim.machine.core_mhz().to_string()),
        ("cpu.totalcompute", compute.to_string()),
        ("cpu.usablecompute", compute.to_string()),
        ("memory.totalbytes", memory.to_string()),
        ("numa.node.count", "1".to_owned()),
        ("os.name", "debian".to_owned()),
        ("os.version", "12.11".to_owned()),
        ("os.signals", driver::signal::announced()),
        ("nomad.version", "2.0.5".to_owned()),
        ("nomad.service_discovery", "true".to_owned()),
        ("plugins.secrets.nomad.version", "1.0.0".to_owned()),
        ("unique.hostname", sim.name()),
        ("unique.network.ip-address", address(sim)),
        ("unique.storage.bytestotal", disk.to_string()),
        ("unique.storage.bytesfree", disk.to_string()),
    ] {
        put.insert(key.to_owned(), value);
    }
    names(&put)
}

/// Returns an address of the range that is kept for benchmarks.
fn address(sim: &SimNode) -> String {
    let [_, high, middle, low] = sim.index.to_be_bytes();
    format!("198.{}.{middle}.{low}", 18 + high % 2)
}

fn resources(sim: &SimNode) -> NodeResources {
    let (cores, mhz) = (sim.machine.cores(), sim.machine.core_mhz());
    let ip = address(sim);
    NodeResources {
        cpu_mhz: sim.machine.cpu_mhz,
        cores: (0..cores).map(|id| Core { id, numa: 0, socket: 0, mhz, disabled: false }).collect(),
        memory_mb: sim.machine.memory_mb,
        disk_mb: sim.machine.disk_mb,
        networks: vec![NodeNetwork {
            mode: Name::from("host"),
            device: Name::from("eth0"),
            cidr: Name::from(format!("{ip}/32")),
            ip: Name::from(ip),
            mbits: sim.machine.mbits,
            alias: Name::from("default"),
        }],
        host_networks: Vec::new(),
        dynamic_ports: PortRange::default(),
        devices: sim.machine.gpus.iter().map(|cards| gpus(sim, cards)).collect(),
        max_allocs: 0,
    }
}

/// The plugin knows in which rack its node is, and mounts eight volumes there.
fn storage_plugin(node: &Node) -> CsiNodePlugin {
    CsiNodePlugin {
        healthy: true,
        provider: Name::from("simulated"),
        version: Name::from("1.0.0"),
        max_volumes: 8,
        instance: None,
        topology: node
            .meta
            .get("rack")
            .map(|rack| (Name::from("rack"), Name::clone(rack)))
            .into_iter()
            .collect(),
    }
}

fn gpus(sim: &SimNode, cards: &SimGpus) -> NodeDevice {
    let instance = |number: u32| DeviceInstance {
        id: Name::from(format!("GPU-{:08x}-{number}", sim.index)),
        healthy: true,
        health_description: Name::from(""),
        pci_bus: Name::from(format!("0000:{:02x}:00.0", number + 1)),
        numa_node: None,
    };
    NodeDevice {
        vendor: Name::from("nvidia"),
        device_type: Name::from("gpu"),
        name: Name::clone(&cards.model),
        attributes: cards.attributes.clone(),
        instances: (0..cards.count).map(instance).collect(),
    }
}
