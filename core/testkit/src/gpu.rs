//! Nodes with GPUs, and jobs that ask for them.

use std::collections::BTreeMap;

use model::{DeviceAsk, DeviceInstance, Job, Name, Node, NodeDevice};

/// Gives a node `count` cards `nvidia/gpu/H200` with the ids `GPU-0`, `GPU-1` …, which tasks may share.
#[must_use]
pub fn with_gpus(mut node: Node, count: u32) -> Node {
    let instance = |number| DeviceInstance {
        id: Name::from(format!("GPU-{number}")),
        healthy: true,
        health_description: Name::from(""),
        pci_bus: Name::from(""),
        numa_node: None,
    };
    node.resources.devices.push(NodeDevice {
        vendor: Name::from("nvidia"),
        device_type: Name::from("gpu"),
        name: Name::from("H200"),
        attributes: BTreeMap::new(),
        instances: (0..count).map(instance).collect(),
    });
    node.announce_features();
    node
}

/// Makes every task of a job ask for one GPU, or for a share of one.
#[must_use]
pub fn asking_gpu(mut job: Job, share: Option<f64>) -> Job {
    let tasks = job.task_groups.iter_mut().flat_map(|group| &mut group.tasks);
    for resources in tasks.filter_map(|task| task.resources.as_mut()) {
        resources.devices =
            vec![DeviceAsk { name: "nvidia/gpu".to_owned(), count: 1, share, ..DeviceAsk::default() }];
    }
    job
}
