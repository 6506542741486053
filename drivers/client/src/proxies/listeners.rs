//! From a `connect` block to the listeners of its proxy, with every reference resolved.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use mesh::config::{
    Backend, Bind, Destination, HeaderEdits, HttpRoute, HttpRule, LinkedService, LinkedTls, Listener,
    ProxyConfig, Purpose,
};
use model::document::GoMap;
use model::{
    AssignedPort, ExposeProtocol, GatewayFile, GatewayHeaders, GatewayLinkedService, GatewayListener,
    ListenerProtocol, MeshProxy, Name, ProxyRole, ServiceKey, Task, TaskGroup, Upstream, path_in_alloc_dir,
};

use crate::services::host_and_port;
use crate::shared::Shared;
use crate::task::{
    AllocContext, NO_SECRETS, Scope, inner_port, published_ports, service_environment, upstream_address,
};

/// The reason why a proxy cannot be configured.
#[derive(Debug, thiserror::Error)]
pub(super) enum ListenerError {
    #[error("task {0:?} is not the proxy of a connect block")]
    NoProxy(String),
    #[error("there is no port {0:?}")]
    NoPort(String),
    #[error("upstream {0:?}: local_bind_address is not an IP address")]
    UpstreamAddress(String),
    #[error("{0:?} is not below /alloc")]
    Path(String),
}

/// Whether a task is a proxy that a server has put beside the job's own tasks. A command for all tasks does not mean it.
pub(crate) fn is_beside_own_tasks(group: Option<&TaskGroup>, task: &str) -> bool {
    group.is_some_and(|group| {
        group.task(task).is_some_and(Task::is_mesh_proxy) && !group.tasks.iter().all(Task::is_mesh_proxy)
    })
}

/// Returns the configuration of the proxy that a task runs.
pub(super) fn proxy_config(
    shared: &Shared,
    context: &AllocContext,
    task: &str,
) -> Result<ProxyConfig, ListenerError> {
    let find = || {
        let group = context.task_group()?;
        let spec = group.task(task)?;
        Some((group, spec, group.mesh_proxy_of(spec)?, context.paths.as_ref()?.task(task).shared))
    };
    let (group, spec, proxy, alloc_dir) = find().ok_or_else(|| ListenerError::NoProxy(task.to_owned()))?;

    let (node, region) = (shared.node.current(), &shared.config.region);
    let env = service_environment(context, group, None, &node, region);
    let builder = Builder {
        proxy,
        namespace: &context.job.namespace,
        ports: published_ports(context),
        is_on_host: group.networks.first().is_none_or(|network| matches!(&*network.mode, "" | "host")),
        scope: Scope::new(&node, region, &env, &NO_SECRETS),
    };
    Ok(ProxyConfig {
        service: builder.key(&proxy.service.name),
        alloc_dir,
        listeners: builder.listeners()?,
        kill_timeout: spec.kill_timeout.to_duration(),
    })
}

struct Builder<'a> {
    proxy: MeshProxy<'a>,
    namespace: &'a str,
    ports: Vec<AssignedPort>,
    is_on_host: bool,
    scope: Scope<'a>,
}

impl Builder<'_> {
    fn listeners(&self) -> Result<Vec<Listener>, ListenerError> {
        match self.proxy.role {
            ProxyRole::Sidecar(_) => {
                let local = self.local_port()?.map(|port| self.local_address(port));
                let mut listeners = vec![self.inbound(Backend::Local(local))?];
                for upstream in self.proxy.upstreams() {
                    listeners.push(self.upstream(upstream)?);
                }
                listeners.extend(self.exposed()?);
                Ok(listeners)
            }
            ProxyRole::Ingress(gateway) => {
                gateway.listeners.iter().map(|listener| self.ingress(listener)).collect()
            }
            ProxyRole::Terminating(gateway) => {
                let linked =
                    gateway.services.iter().map(|linked| self.linked(linked)).collect::<Result<_, _>>()?;
                Ok(vec![self.inbound(Backend::Linked(linked))?])
            }
        }
    }

    fn key(&self, name: &str) -> ServiceKey {
        ServiceKey::new(self.namespace, &self.scope.text(name))
    }

    /// Resolves a label, or a number, to the port that is listened on.
    fn port(&self, label: &str) -> Result<u16, ListenerError> {
        let label = self.scope.text(label);
        match self.ports.iter().find(|port| *port.label == *label) {
            Some(port) if self.is_on_host => Ok(port.value),
            Some(port) => Ok(inner_port(port)),
            None => label.parse().map_err(|_| ListenerError::NoPort(label)),
        }
    }

    fn local_port(&self) -> Result<Option<u16>, ListenerError> {
        let given =
            self.proxy.settings().map(|settings| settings.local_service_port).filter(|port| *port > 0);
        let label = given.map_or_else(|| self.proxy.service.port_label.clone(), |port| port.to_string());
        (!label.is_empty()).then(|| self.port(&label)).transpose()
    }

    fn local_address(&self, port: u16) -> String {
        let given = self.proxy.settings().map(|settings| self.scope.text(&settings.local_service_address));
        host_and_port(given.as_deref().filter(|host| !host.is_empty()).unwrap_or("127.0.0.1"), port)
    }

    fn inbound(&self, backend: Backend) -> Result<Listener, ListenerError> {
        let port = self.port(&self.proxy.port_label().unwrap_or_default())?;
        Ok(Listener { bind: Bind::Any(port), purpose: Purpose::Inbound(backend) })
    }

    fn upstream(&self, upstream: &Upstream) -> Result<Listener, ListenerError> {
        let mut destination = Destination::new(self.key(&upstream.destination_name));
        if !upstream.destination_namespace.is_empty() {
            destination.service.namespace = upstream.destination_namespace.as_str().into();
        }
        destination.datacenter =
            Some(self.scope.text(&upstream.datacenter)).filter(|name| !name.is_empty()).map(Name::from);
        let timeout = upstream.config.as_ref().and_then(|config| config.entries()?.get("connect_timeout_ms"));
        let millis = timeout.and_then(|value| value.as_u64().or_else(|| value.as_str()?.parse().ok()));
        destination.connect_timeout =
            millis.filter(|millis| *millis > 0).map_or(destination.connect_timeout, Duration::from_millis);

        let bind = if upstream.local_bind_socket_path.is_empty() {
            let invalid = || ListenerError::UpstreamAddress(upstream.destination_name.clone());
            let address = upstream_address(upstream, &self.scope).ok_or_else(invalid)?;
            Bind::Address(address.ip(), address.port())
        } else {
            Bind::Socket(self.shared_file(&upstream.local_bind_socket_path)?)
        };
        Ok(Listener { bind, purpose: Purpose::Upstream(destination) })
    }

    /// Returns one listener for each port that has exposed paths.
    fn exposed(&self) -> Result<Vec<Listener>, ListenerError> {
        let mut routes: BTreeMap<u16, Vec<HttpRoute>> = BTreeMap::new();
        for exposed in self.proxy.exposed_paths() {
            let given = u16::try_from(exposed.local_path_port).ok().filter(|port| *port > 0);
            let port = given
                .or(self.local_port()?)
                .ok_or_else(|| ListenerError::NoPort("local_path_port".to_owned()))?;
            let path = self.scope.text(&exposed.path);
            let path = format!("/{}", path.split('?').next().unwrap_or_default().trim_start_matches('/'));

            routes.entry(self.port(&exposed.listener_port)?).or_default().push(HttpRoute {
                rule: HttpRule::Expose { path, local: self.local_address(port) },
                http2: exposed.protocol == ExposeProtocol::Http2,
                request_headers: HeaderEdits::default(),
                response_headers: HeaderEdits::default(),
            });
        }
        Ok(routes
            .into_iter()
            .map(|(port, routes)| Listener { bind: Bind::Any(port), purpose: Purpose::Http(routes) })
            .collect())
    }

    fn gateway_destination(&self, name: &str) -> Destination {
        let mut destination = Destination::new(self.key(name));
        let timeout =
            self.proxy.connect.gateway.as_ref().and_then(|gateway| gateway.proxy.as_ref()?.connect_timeout);
        let timeout = timeout.filter(|timeout| timeout.0 > 0);
        destination.connect_timeout = timeout.map_or(destination.connect_timeout, model::Nanos::to_duration);
        destination
    }

    fn ingress(&self, listener: &GatewayListener) -> Result<Listener, ListenerError> {
        let bind = Bind::Any(self.port(&listener.port.to_string())?);
        if listener.is_tcp()
            && let [service] = listener.services.as_slice()
        {
            return Ok(Listener {
                bind,
                purpose: Purpose::Upstream(self.gateway_destination(&service.name)),
            });
        }

        let routes = listener.services.iter().map(|service| {
            let destination = self.gateway_destination(&service.name);
            let mut hosts: Vec<String> = service.hosts.iter().map(|host| self.scope.text(host)).collect();
            if hosts.is_empty() {
                hosts.push(format!("{}.ingress.*", destination.service.name));
            }
            HttpRoute {
                rule: HttpRule::Ingress { hosts, destination },
                http2: listener.protocol != ListenerProtocol::Http,
                request_headers: self.header_edits(service.request_headers.as_ref()),
                response_headers: self.header_edits(service.response_headers.as_ref()),
            }
        });
        Ok(Listener { bind, purpose: Purpose::Http(routes.collect()) })
    }

    fn header_edits(&self, headers: Option<&GatewayHeaders>) -> HeaderEdits {
        let resolved = |map: &GoMap| self.scope.block(map.iter());
        let edits = |given: &GatewayHeaders| HeaderEdits {
            remove: given.remove.clone(),
            set: resolved(&given.set),
            add: resolved(&given.add),
        };
        headers.map(edits).unwrap_or_default()
    }

    fn linked(&self, linked: &GatewayLinkedService) -> Result<LinkedService, ListenerError> {
        let destination = self.gateway_destination(&linked.name);
        if linked.ca_file.is_empty() {
            return Ok(LinkedService { destination, tls: None });
        }

        let is_own_ca = GatewayFile::parse(&linked.ca_file) != Some(GatewayFile::SystemRoots);
        let identity = || Ok((self.shared_file(&linked.cert_file)?, self.shared_file(&linked.key_file)?));
        let tls = LinkedTls {
            ca_file: is_own_ca.then(|| self.shared_file(&linked.ca_file)).transpose()?,
            identity: (!linked.cert_file.is_empty()).then(identity).transpose()?,
            server_name: Some(self.scope.text(&linked.sni)).filter(|name| !name.is_empty()),
        };
        Ok(LinkedService { destination, tls: Some(tls) })
    }

    fn shared_file(&self, path: &str) -> Result<PathBuf, ListenerError> {
        let inner = path_in_alloc_dir(path).ok_or_else(|| ListenerError::Path(path.to_owned()))?;
        Ok(self.scope.text(inner).into())
    }
}
