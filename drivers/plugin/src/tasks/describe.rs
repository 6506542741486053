//! The description of a task for `StartTask`.

use std::path::Path;

use driver::{FsIsolation, Propagation, TaskConfig};
use executor::Pipes;
use prost::Message;
use sandbox::cgroup::{Hierarchies, Mode};
use serde_json::json;

use super::driver::fs_isolation;
use super::{Record, network};
use crate::proto::driver::MOUNTS_NONE;
use crate::proto::task::{Allocated, Device, Linux, Memory, Mount, Port, Resources, Task};
use crate::session::Session;
use crate::supervisor::Plugin;

pub(super) fn describe(
    plugin: &Plugin,
    session: &Session,
    task: &TaskConfig,
    record: &Record,
    config: Vec<u8>,
) -> Task {
    let label = |name: &str| task.labels.get(name).cloned().unwrap_or_default();
    let (stdout_path, stderr_path) = match record.collector.as_ref().map(|collector| &collector.pipes) {
        Some(Pipes::Plain(stdout, stderr)) => (text(stdout), text(stderr)),
        Some(Pipes::Cri(_)) | None => ("/dev/null".to_owned(), "/dev/null".to_owned()),
    };
    let device =
        |driver::Device { host_path, task_path, permissions }| Device { task_path, host_path, permissions };
    Task {
        id: record.run.clone(),
        name: task.id.task.clone(),
        msgpack_config: config,
        env: task.env.clone(),
        resources: Some(resources(task, record, plugin.context.host.cpu_mhz)),
        mounts: mounts(session, task),
        devices: task.devices.iter().cloned().map(device).collect(),
        user: record
            .dynamic_user
            .map(|id| format!("nomad-{id}"))
            .or_else(|| task.user.clone())
            .unwrap_or_default(),
        alloc_dir: text(&task.dirs.alloc),
        stdout_path,
        stderr_path,
        group_name: label("task_group_name"),
        job_name: label("job_name"),
        alloc_id: task.id.alloc.clone(),
        network: network::spec(plugin, task),
        dns: network::dns(task),
        job_id: label("job_id"),
        namespace: label("namespace"),
        node_name: label("node_name"),
        node_id: label("node_id"),
        parent_job_id: task.env.get("NOMAD_JOB_PARENT_ID").cloned().unwrap_or_default(),
    }
}

fn resources(task: &TaskConfig, record: &Record, node_mhz: u32) -> Resources {
    let asked = &task.resources;
    let memory = Memory { mb: asked.memory_mb, max_mb: asked.memory_max_mb.unwrap_or(0) };
    let linux = Linux {
        cpu_shares: asked.cpu_mhz,
        memory_limit_bytes: memory.mb.max(memory.max_mb) << 20,
        cpuset_cpus: asked.cores.clone().unwrap_or_default(),
        share_of_node: asked.cpu_mhz as f64 / f64::from(node_mhz.max(1)),
        cgroup: record.cgroup.as_deref().and_then(cgroup_path).unwrap_or_default(),
    };
    let ports = task.ports.iter().map(|port| Port {
        label: port.label.clone(),
        value: port.value.into(),
        to: port.to.into(),
        host_ip: port.host_ip.clone(),
    });
    let allocated = Allocated { cpu_mhz: Some(asked.cpu_mhz.cast_signed()), memory: Some(memory) };
    Resources { allocated: Some(allocated), linux: Some(linux), ports: ports.collect() }
}

fn cgroup_path(name: &str) -> Option<String> {
    let hierarchies = Hierarchies::detect().ok()?;
    Some(text(&hierarchies.directory((hierarchies.mode() != Mode::V2).then_some("cpuset"), name)?))
}

fn mounts(session: &Session, task: &TaskConfig) -> Vec<Vec<u8>> {
    let capabilities = &session.capabilities;
    let has_image =
        fs_isolation(capabilities) == FsIsolation::Image && capabilities.mount_configs != MOUNTS_NONE;
    let hosts = task.network.as_ref().and_then(|network| network.hosts.clone()).filter(|_| has_image);
    let hosts = hosts.map(|source| driver::Mount {
        source,
        target: "/etc/hosts".to_owned(),
        read_only: false,
        propagation: Propagation::Private,
        selinux_label: String::new(),
    });
    let shape = session.descriptors.request("StartTask").field(1).field(7);
    let encode = |mount: &driver::Mount| {
        let propagation = match mount.propagation {
            Propagation::Private => "private",
            Propagation::HostToTask => "host-to-task",
            Propagation::Bidirectional => "bidirectional",
        };
        let known = Mount {
            task_path: mount.target.clone(),
            host_path: text(&mount.source),
            read_only: mount.read_only,
            propagation: propagation.to_owned(),
        };
        [known.encode_to_vec(), shape.encode(&json!({ "selinux_label": mount.selinux_label }))].concat()
    };
    task.mounts.iter().chain(&hosts).map(encode).collect()
}

fn text(path: &Path) -> String {
    path.to_string_lossy().into_owned()
}
