//! The tasks and ports that a server adds for `connect` blocks, with the names and sizes that Nomad gives them.
//!
//! A job that has them already, from here or from Nomad, gets them anew and so stays the same when it is submitted again.

use super::{MESH_DRIVER, MeshProxy, ProxyRole};
use crate::document::Choice;
use crate::job::server_defaults::default_identity;
use crate::{
    CheckType, Constraint, ExposePath, ExposeProtocol, Lifecycle, LifecycleHook, LogConfig, Nanos,
    NetworkAsk, PortAsk, Resources, Service, Task, TaskGroup,
};

const CPU_MHZ: i64 = 250;
const MEMORY_MB: i64 = 128;
const KILL_TIMEOUT: Nanos = Nanos::from_secs(5);
const SHUTDOWN_DELAY: Nanos = Nanos::from_secs(5);

impl TaskGroup {
    /// Adds a task and a port for each proxy, and a listener for each exposed check.
    pub(in crate::job) fn add_mesh_proxies(&mut self) {
        if self.tasks.iter().any(|task| task.has_proxy_kind() && !task.is_mesh_proxy()) {
            self.constraints.retain(|constraint| !is_for_envoy(constraint));
        }
        self.tasks.retain(|task| !task.has_proxy_kind());

        let tasks: Vec<Task> = self.mesh_proxies().map(|proxy| task(&proxy, self)).collect();
        let mut labels: Vec<String> = self.mesh_proxies().filter_map(|proxy| proxy.port_label()).collect();
        self.tasks.extend(tasks);

        for service in &mut self.services {
            labels.extend(expose_checks(service, &self.networks));
            let proxy =
                MeshProxy::of(service).filter(|proxy| matches!(proxy.role, ProxyRole::Terminating(_)));
            if let Some(label) =
                proxy.filter(|_| service.port_label.is_empty()).and_then(|proxy| proxy.port_label())
            {
                service.port_label = label;
            }
        }
        for label in labels {
            add_port(&mut self.networks, label);
        }
    }
}

/// Whether Nomad added a constraint for what its own proxies need.
fn is_for_envoy(constraint: &Constraint) -> bool {
    ["${attr.consul.version}", "${attr.consul.grpc}"].contains(&constraint.ltarget.as_str())
        || constraint.ltarget.starts_with("${attr.plugins.cni.version.")
}

fn task(proxy: &MeshProxy<'_>, group: &TaskGroup) -> Task {
    let is_sidecar = matches!(proxy.role, ProxyRole::Sidecar(_));
    let mut task = Task {
        name: proxy.default_name(),
        kind: proxy.task_kind(),
        driver: MESH_DRIVER.to_owned(),
        resources: Some(Resources { cpu: CPU_MHZ, memory_mb: MEMORY_MB, ..Resources::default() }),
        log_config: Some(LogConfig { max_files: 2, max_file_size_mb: 2, ..LogConfig::default() }),
        restart: group.restart.clone(),
        kill_timeout: KILL_TIMEOUT,
        shutdown_delay: SHUTDOWN_DELAY,
        identity: Some(default_identity()),
        lifecycle: is_sidecar.then(|| Lifecycle { hook: LifecycleHook::Prestart.into(), sidecar: true }),
        ..Task::default()
    };

    let Some(given) = &proxy.connect.sidecar_task else { return task };
    if !given.name.is_empty() {
        task.name.clone_from(&given.name);
    }
    task.meta.clone_from(&given.meta);
    task.resources = given.resources.clone().or(task.resources);
    task.log_config = given.log_config.clone().or(task.log_config);
    task.kill_timeout = given.kill_timeout.unwrap_or(KILL_TIMEOUT);
    task.shutdown_delay = given.shutdown_delay.unwrap_or(SHUTDOWN_DELAY);
    task
}

/// Gives each check with `expose` a path in the sidecar. Returns the labels of the ports that they need.
fn expose_checks(service: &mut Service, networks: &[NetworkAsk]) -> Vec<String> {
    let Some(sidecar) = service.connect.as_mut().and_then(|connect| connect.sidecar_service.as_mut()) else {
        return Vec::new();
    };
    // 0 stands for the service's port, which is known only on the client.
    let inner_port = ports(networks).find(|port| port.label == service.port_label).map(|port| port.to.max(0));
    let local_path_port = inner_port.or_else(|| service.port_label.parse().ok()).unwrap_or(0);

    let mut labels = Vec::new();
    for (number, check) in (1..).zip(&mut service.checks).filter(|(_, check)| check.expose) {
        let (path, protocol) = match check.check_type.known_in_any_case() {
            Some(CheckType::Http) => (check.path.clone(), Choice::default()),
            Some(CheckType::Grpc) => {
                ("/grpc.health.v1.Health/Check".to_owned(), ExposeProtocol::Http2.into())
            }
            Some(CheckType::Tcp | CheckType::Script) | None => continue,
        };
        if check.port_label.is_empty() {
            check.port_label = format!("svc_{}_ck_{number}", service.name);
            labels.push(check.port_label.clone());
        }

        let paths = &mut sidecar.proxy.get_or_insert_default().expose.get_or_insert_default().paths;
        let listener_port = check.port_label.clone();
        if !paths.iter().any(|known| known.path == path && known.listener_port == listener_port) {
            paths.push(ExposePath { path, protocol, local_path_port, listener_port });
        }
    }
    labels
}

fn ports(networks: &[NetworkAsk]) -> impl Iterator<Item = &PortAsk> {
    networks.iter().flat_map(|network| network.reserved_ports.iter().chain(&network.dynamic_ports))
}

fn add_port(networks: &mut [NetworkAsk], label: String) {
    if ports(networks).any(|port| port.label == label) {
        return;
    }
    // Validation refuses a proxy without a network.
    if let Some(network) = networks.first_mut() {
        let host_network = "default".to_owned();
        network.dynamic_ports.push(PortAsk { label, to: -1, host_network, ..PortAsk::default() });
    }
}
