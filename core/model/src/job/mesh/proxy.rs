//! The proxy that a `connect` block asks for, with the names of its task and its port.

use std::collections::BTreeSet;

use crate::{
    Connect, ConnectProxy, ExposePath, GatewayIngress, GatewayTerminating, Job, Service, SidecarService,
    Task, TaskGroup, Upstream,
};

/// The driver of proxy tasks.
pub const MESH_DRIVER: &str = "builtin";

/// The beginnings of the `Kind` of proxy tasks, as Nomad has them.
const SIDECAR: &str = "connect-proxy";
const INGRESS: &str = "connect-ingress";
const TERMINATING: &str = "connect-terminating";

/// The work of a proxy.
#[derive(Debug, Clone, Copy)]
pub enum ProxyRole<'a> {
    /// Accepts calls for its service, and makes those of its upstreams.
    Sidecar(&'a SidecarService),
    /// Lets traffic into the mesh.
    Ingress(&'a GatewayIngress),
    /// Lets traffic out of the mesh.
    Terminating(&'a GatewayTerminating),
}

/// A service of a group that gets a proxy.
#[derive(Debug, Clone, Copy)]
pub struct MeshProxy<'a> {
    /// The service.
    pub service: &'a Service,
    /// Its `connect` block.
    pub connect: &'a Connect,
    /// The proxy's work.
    pub role: ProxyRole<'a>,
}

impl<'a> MeshProxy<'a> {
    /// Returns the proxy of a service, if it asks for one that the mesh has.
    #[must_use]
    pub fn of(service: &'a Service) -> Option<Self> {
        let connect = service.connect.as_ref()?;
        let gateway = connect.gateway.as_ref();
        let sidecar = connect.sidecar_service.as_ref().map(ProxyRole::Sidecar);
        let role = sidecar
            .or_else(|| gateway?.ingress.as_ref().map(ProxyRole::Ingress))
            .or_else(|| gateway?.terminating.as_ref().map(ProxyRole::Terminating))?;
        Some(Self { service, connect, role })
    }

    const fn prefix(&self) -> &'static str {
        match self.role {
            ProxyRole::Sidecar(_) => SIDECAR,
            ProxyRole::Ingress(_) => INGRESS,
            ProxyRole::Terminating(_) => TERMINATING,
        }
    }

    /// Returns the `Kind` of its task.
    pub(super) fn task_kind(&self) -> String {
        format!("{}:{}", self.prefix(), self.service.name)
    }

    /// Returns the name that its task and its port have unless the job gives others.
    pub(super) fn default_name(&self) -> String {
        format!("{}-{}", self.prefix(), self.service.name)
    }

    /// Returns the label of the port at which it accepts mutual TLS. An ingress gateway has none.
    #[must_use]
    pub fn port_label(&self) -> Option<String> {
        match self.role {
            ProxyRole::Sidecar(sidecar) if !sidecar.port.is_empty() => Some(sidecar.port.clone()),
            ProxyRole::Sidecar(_) | ProxyRole::Terminating(_) => Some(self.default_name()),
            ProxyRole::Ingress(_) => None,
        }
    }

    /// Returns the services that it has certificates for.
    #[must_use]
    pub fn identities(&self) -> Vec<&'a str> {
        match self.role {
            ProxyRole::Sidecar(_) | ProxyRole::Ingress(_) => vec![&self.service.name],
            ProxyRole::Terminating(gateway) => gateway.services.iter().map(|linked| &*linked.name).collect(),
        }
    }

    /// Returns the `proxy` block of a sidecar.
    #[must_use]
    pub fn settings(&self) -> Option<&'a ConnectProxy> {
        self.connect.sidecar_service.as_ref()?.proxy.as_ref()
    }

    /// Returns the upstreams of a sidecar.
    #[must_use]
    pub fn upstreams(&self) -> &'a [Upstream] {
        self.settings().map_or(&[], |proxy| &proxy.upstreams)
    }

    /// Returns the paths that a sidecar serves without mutual TLS.
    pub fn exposed_paths(&self) -> impl Iterator<Item = &'a ExposePath> + use<'a> {
        let blocks =
            self.settings().into_iter().flat_map(|proxy| proxy.expose.iter().chain(&proxy.expose_config));
        blocks.flat_map(|block| block.paths.iter().chain(&block.path))
    }
}

impl Task {
    /// Whether it is a proxy of the built-in mesh.
    #[must_use]
    pub fn is_mesh_proxy(&self) -> bool {
        self.driver == MESH_DRIVER && self.has_proxy_kind()
    }

    /// Whether a server added it for a `connect` block, here or in Nomad.
    pub(super) fn has_proxy_kind(&self) -> bool {
        self.kind.split_once(':').is_some_and(|(prefix, _)| [SIDECAR, INGRESS, TERMINATING].contains(&prefix))
    }
}

impl TaskGroup {
    /// Returns the proxies that its services ask for.
    pub fn mesh_proxies(&self) -> impl Iterator<Item = MeshProxy<'_>> {
        self.services.iter().filter_map(MeshProxy::of)
    }

    /// Returns the proxy that one of its tasks runs.
    #[must_use]
    pub fn mesh_proxy_of(&self, task: &Task) -> Option<MeshProxy<'_>> {
        self.mesh_proxies().find(|proxy| task.is_mesh_proxy() && proxy.task_kind() == task.kind)
    }

    /// Whether each of its `connect` blocks has a task. Releases up to 0.2.0 stored jobs without them.
    #[must_use]
    pub fn has_all_mesh_proxies(&self) -> bool {
        let blocks = self.services.iter().filter(|service| service.connect.is_some()).count();
        self.tasks.iter().filter(|task| task.is_mesh_proxy()).count() == blocks
    }

    /// Returns the namespaces that its upstreams name.
    #[must_use]
    pub fn upstream_namespaces(&self) -> BTreeSet<&str> {
        let upstreams = self.mesh_proxies().flat_map(|proxy| proxy.upstreams());
        upstreams.map(|upstream| &*upstream.destination_namespace).filter(|name| !name.is_empty()).collect()
    }
}

impl Job {
    /// Whether it has a proxy of the built-in mesh.
    #[must_use]
    pub fn has_mesh_proxies(&self) -> bool {
        self.task_groups.iter().flat_map(|group| &group.tasks).any(Task::is_mesh_proxy)
    }
}
