//! Jobs that wait for something that one node lacks and gets without leaving its class.

use model::{DeviceAsk, DeviceInstance, Name, Nanos, NetworkAsk, Node, NodeDevice, TaskGroup};
use testkit::{job, node};

use crate::cluster::Cluster;
use crate::servers::{add, register};

/// One test case: a requirement that the node meets or lacks.
struct Case {
    name: &'static str,
    ask: fn(&mut TaskGroup),
    /// Has the node offer it, or not.
    offer: fn(&mut Node, bool),
}

const CASES: [Case; 4] = [
    Case {
        name: "driver",
        ask: |_| {},
        offer: |node, works| {
            for driver in node.drivers.values_mut() {
                driver.healthy = works;
            }
        },
    },
    Case {
        name: "device",
        ask: |group| {
            let resources = group.tasks[0].resources.as_mut().expect("set by the testkit");
            resources.devices = vec![DeviceAsk { name: "gpu".to_owned(), count: 1, ..DeviceAsk::default() }];
        },
        offer: |node, works| {
            let instance = DeviceInstance {
                id: Name::from("gpu-1"),
                healthy: works,
                health_description: Name::from(""),
                pci_bus: Name::from(""),
                numa_node: None,
            };
            node.resources.devices = vec![NodeDevice {
                vendor: Name::from("nvidia"),
                device_type: Name::from("gpu"),
                name: Name::from("H200"),
                attributes: Default::default(),
                instances: vec![instance],
            }];
        },
    },
    Case {
        name: "network",
        ask: |group| {
            group.networks = vec![NetworkAsk { mode: "bridge".to_owned(), ..NetworkAsk::default() }];
        },
        offer: |node, works| {
            if works {
                let mut bridge = node.resources.networks[0].clone();
                bridge.mode = Name::from("bridge");
                node.resources.networks.push(bridge);
            }
        },
    },
    Case {
        name: "volume",
        ask: |group| {
            let volume = model::VolumeRequest {
                name: "data".to_owned(),
                volume_type: "host".into(),
                source: "data".to_owned(),
                ..model::VolumeRequest::default()
            };
            group.volumes.insert("data".to_owned(), volume);
        },
        offer: |node, works| {
            if works {
                node.host_volumes.insert(Name::from("data"), model::HostVolume::default());
            }
        },
    },
];

#[test]
fn a_job_that_waits_for_what_its_only_node_lacks_is_placed_once_it_is_there() {
    for Case { name, ask, offer } in CASES {
        let offering = |works: bool| {
            let mut node = node(1);
            offer(&mut node, works);
            node
        };
        let mut cluster = Cluster::new(1);
        add(&mut cluster, 1, offering(false));
        let mut web = job("web");
        ask(&mut web.task_groups[0]);
        register(&mut cluster, web, 1);
        assert!(!cluster.show("web").contains("node-1"), "{name}: {}", cluster.show("web"));
        cluster.pass(Nanos::from_secs(1));
        add(&mut cluster, 2, offering(true));
        assert!(cluster.show("web").contains("1 × node-1 run/pending"), "{name}: {}", cluster.show("web"));
    }
}
