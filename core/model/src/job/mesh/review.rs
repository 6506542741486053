//! The keys of `connect` blocks that the mesh does not obey.
//!
//! A key is refused if the service would not work or be less protected without it, and named in a warning otherwise.

use std::collections::BTreeSet;

use super::{GatewayFile, MESH_DRIVER, MeshProxy, ProxyRole, consul_needs, path_in_alloc_dir};
use crate::document::Any;
use crate::{
    GatewayHeaders, GatewayIngress, GatewayLinkedService, GatewayListener, GatewayProxy, GatewayTls,
    Integrations, Job, Service, ServiceProvider, SidecarService, SidecarTask, TaskGroup, Upstream,
};

/// Keys of `config` that replace Envoy's listeners or clusters, and with them whatever checks the job put there.
const REPLACING_KEYS: [&str; 5] = [
    "envoy_bootstrap_json_tpl",
    "envoy_public_listener_json",
    "envoy_listener_json",
    "envoy_local_cluster_json",
    "envoy_cluster_json",
];
/// Most services that one gateway links.
const MAX_LINKED: usize = 256;

/// The outcome of reviewing a job's `connect` blocks. Each sentence begins with its group and service.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct MeshReview {
    /// The reasons for refusing the job.
    pub refusals: Vec<String>,
    /// The keys without effect, and other surprises.
    pub warnings: Vec<String>,
}

impl Job {
    /// Reviews its `connect` blocks. Without `integrations`, the settings of servers are not looked at.
    #[must_use]
    pub fn review_mesh(&self, integrations: Option<&Integrations>) -> MeshReview {
        let mut review = MeshReview::default();
        for group in &self.task_groups {
            let mut listeners = BTreeSet::new();
            for service in group.services.iter().filter(|service| service.connect.is_some()) {
                let mut reviewer = Reviewer::new(group, &mut listeners);
                reviewer.service(service, integrations);
                reviewer.finish(service, &mut review);
            }

            review
                .warnings
                .extend(consul_needs::warnings(group, integrations.is_some_and(|known| known.no_consul)));
            for task in &group.tasks {
                let mut refuse = |why: &str| {
                    review.refusals.push(format!("group {:?} task {:?}: {why}", group.name, task.name));
                };
                if task.services.iter().any(|service| service.connect.is_some()) {
                    refuse("a connect block belongs to a service of the group, not of a task");
                }
                if task.driver == MESH_DRIVER && !task.is_mesh_proxy() {
                    refuse("the driver builtin runs only the proxies that connect blocks ask for");
                }
            }
        }
        review
    }
}

/// The review of one service.
struct Reviewer<'a> {
    group: &'a TaskGroup,
    /// The ports and sockets that the group's proxies listen on so far.
    listeners: &'a mut BTreeSet<String>,
    found: MeshReview,
    without_effect: BTreeSet<String>,
}

impl<'a> Reviewer<'a> {
    fn new(group: &'a TaskGroup, listeners: &'a mut BTreeSet<String>) -> Self {
        Self { group, listeners, found: MeshReview::default(), without_effect: BTreeSet::new() }
    }

    fn finish(mut self, service: &Service, review: &mut MeshReview) {
        if !self.without_effect.is_empty() {
            let keys = Vec::from_iter(self.without_effect).join(", ");
            self.found.warnings.push(format!("without effect in the built-in mesh: {keys}"));
        }
        let place = |text: String| format!("group {:?} service {:?}: {text}", self.group.name, service.name);
        review.refusals.extend(self.found.refusals.into_iter().map(place));
        review.warnings.extend(self.found.warnings.into_iter().map(place));
    }

    fn refuse_if(&mut self, is_wrong: bool, why: impl Into<String>) {
        if is_wrong {
            self.found.refusals.push(why.into());
        }
    }

    fn ignore(&mut self, block: &str, keys: &[(&str, bool)]) {
        let given = keys.iter().filter(|(_, is_given)| *is_given);
        self.without_effect.extend(given.map(|(key, _)| format!("{block}.{key}")));
    }

    fn listen(&mut self, key: &str, port: i64) {
        self.refuse_if(
            !(1..=65_535).contains(&port),
            format!("{key} must be between 1 and 65535, not {port}"),
        );
        let is_taken = !self.listeners.insert(port.to_string());
        self.refuse_if(is_taken, format!("{key} {port} is used twice in this group"));
    }

    fn service(&mut self, service: &Service, integrations: Option<&Integrations>) {
        let Some(proxy) = MeshProxy::of(service) else {
            let why = if service.connect.as_ref().is_some_and(|connect| connect.native) {
                "connect.native is not supported, since such a program needs Consul's API; use sidecar_service"
            } else {
                "mesh gateways are not supported, since the built-in mesh ends at its region"
            };
            return self.refuse_if(true, why);
        };

        if let Some(integrations) = integrations.filter(|_| service.provider != ServiceProvider::Nomad) {
            self.refuse_if(
                !integrations.mesh_for_consul,
                "the built-in mesh would bypass Consul's intentions, so it is off for the provider consul; set \
                 provider = \"nomad\" in the service, or mesh_for_consul_services = true in the servers' server block",
            );
            if integrations.mesh_for_consul {
                let note = "connect uses the built-in mesh, with its own intentions instead of Consul's";
                self.found.warnings.push(note.to_owned());
            }
        }
        if service.name.contains("${") {
            // Only a server has resolved what it can.
            self.refuse_if(integrations.is_some(), "the name of a mesh service can refer only to NOMAD_JOB_NAME, NOMAD_JOB_ID, NOMAD_GROUP_NAME, NOMAD_REGION and \
                 the meta of its job and group");
        } else if service.name.contains(|letter: char| letter.is_ascii_uppercase()) {
            let note =
                "Nomad refuses uppercase letters in the name of a mesh service; here their case is ignored";
            self.found.warnings.push(note.to_owned());
        }

        match proxy.role {
            ProxyRole::Sidecar(sidecar) => self.sidecar(&proxy, sidecar),
            ProxyRole::Ingress(ingress) => self.ingress(ingress),
            ProxyRole::Terminating(gateway) => {
                self.refuse_if(self.group.networks.is_empty(), "a terminating gateway needs a network block");
                let count = gateway.services.len();
                self.refuse_if(
                    !(1..=MAX_LINKED).contains(&count),
                    format!("a gateway links 1 to {MAX_LINKED} services"),
                );
                gateway.services.iter().for_each(|linked| self.linked_service(linked));
            }
        }
        if let Some(gateway) = &proxy.connect.gateway {
            let kinds = [gateway.ingress.is_some(), gateway.terminating.is_some(), gateway.mesh.is_some()];
            self.refuse_if(
                kinds.into_iter().filter(|kind| *kind).count() > 1,
                "a gateway is of one kind only",
            );
            gateway.proxy.iter().for_each(|settings| self.gateway_proxy(settings));
        }
        proxy.connect.sidecar_task.iter().for_each(|task| self.sidecar_task(task));
    }

    fn sidecar(&mut self, proxy: &MeshProxy<'_>, sidecar: &SidecarService) {
        self.ignore(
            "sidecar_service",
            &[("tags", !sidecar.tags.is_empty()), ("meta", !sidecar.meta.is_empty())],
        );
        if let Some(settings) = proxy.settings() {
            self.refuse_if(
                settings.transparent_proxy.is_some(),
                "transparent_proxy is not supported; name the services to call in upstreams blocks",
            );
            let port = settings.local_service_port;
            self.refuse_if(!(0..=65_535).contains(&port), format!("local_service_port {port} is not a port"));
            self.config("proxy", settings.config.as_ref(), &[]);
        }
        proxy.upstreams().iter().for_each(|upstream| self.upstream(upstream));

        let ports = self
            .group
            .networks
            .iter()
            .flat_map(|network| network.reserved_ports.iter().chain(&network.dynamic_ports));
        for path in proxy.exposed_paths() {
            let label = &path.listener_port;
            let is_known = ports.clone().any(|port| port.label == *label);
            self.refuse_if(
                !is_known,
                format!("expose: listener_port {label:?} is not a port of the group's network"),
            );
            let port = path.local_path_port;
            self.refuse_if(
                !(0..=65_535).contains(&port),
                format!("expose: local_path_port {port} is not a port"),
            );
            self.refuse_if(
                path.protocol.is_misspelt(),
                format!("expose: protocol must be http or http2, not {:?}", path.protocol),
            );
        }
        for check in proxy.service.checks.iter().filter(|check| check.expose) {
            let is_plain = !check.protocol.eq_ignore_ascii_case("https") && !check.grpc_use_tls;
            self.refuse_if(
                !is_plain,
                format!("check {:?} uses TLS, so its path cannot be exposed", check.name),
            );
        }

        let own = &proxy.service.port_label;
        if let Some(port) = ports.into_iter().find(|port| port.label == *own || port.to.to_string() == *own) {
            self.found.warnings.push(format!(
                "port {:?} is published, so callers can reach the service around the mesh and its intentions",
                port.label
            ));
        }
    }

    fn upstream(&mut self, upstream: &Upstream) {
        let name = &upstream.destination_name;
        self.refuse_if(name.is_empty(), "an upstream needs a destination_name");
        for (key, is_given) in [
            ("destination_peer", !upstream.destination_peer.is_empty()),
            ("destination_partition", !["", "default"].contains(&upstream.destination_partition.as_str())),
            ("destination_type", !["", "service"].contains(&upstream.destination_type.as_str())),
        ] {
            self.refuse_if(
                is_given,
                format!("upstream {name:?}: {key} is not supported, since only Consul has it"),
            );
        }
        self.refuse_if(
            upstream.destination_namespace.contains("${"),
            format!("upstream {name:?}: destination_namespace cannot be interpolated"),
        );

        let socket = &upstream.local_bind_socket_path;
        if socket.is_empty() {
            self.listen("local_bind_port", upstream.local_bind_port);
        } else {
            let why = format!("upstream {name:?}: local_bind_socket_path must be below /alloc");
            self.refuse_if(path_in_alloc_dir(socket).is_none(), why);
            let is_taken = !self.listeners.insert(socket.clone());
            self.refuse_if(is_taken, format!("local_bind_socket_path {socket} is used twice in this group"));
        }

        // The sharing of the allocation's directory decides who reaches the socket.
        let has_gateway = upstream.mesh_gateway.as_ref().is_some_and(|gateway| !gateway.mode.is_empty());
        let has_mode = !upstream.local_bind_socket_mode.is_empty();
        self.ignore("upstreams", &[("mesh_gateway", has_gateway), ("local_bind_socket_mode", has_mode)]);
        self.config("upstreams", upstream.config.as_ref(), &["connect_timeout_ms"]);
    }

    fn config(&mut self, block: &str, config: Option<&Any>, obeyed: &[&str]) {
        let entries = config.and_then(Any::entries).into_iter().flatten();
        for (key, value) in entries.filter(|(key, _)| !obeyed.contains(&key.as_str())) {
            if REPLACING_KEYS.contains(&key.as_str()) {
                self.refuse_if(
                    true,
                    format!("{block}.config.{key} is not supported, since the proxy is not Envoy"),
                );
            } else if key != "protocol" {
                self.without_effect.insert(format!("{block}.config.{key}"));
            } else if value != "tcp" {
                self.without_effect
                    .insert(format!("{block}.config.protocol (it balances connections, not requests)"));
            }
        }
    }

    fn sidecar_task(&mut self, task: &SidecarTask) {
        let keys = [
            ("driver", !task.driver.is_empty()),
            ("user", !task.user.is_empty()),
            ("config", task.config.as_ref().and_then(Any::entries).is_some_and(|config| !config.is_empty())),
            ("env", !task.env.is_empty()),
            ("kill_signal", !task.kill_signal.is_empty()),
            ("volume_mount", !task.volume_mounts.is_empty()),
            ("identity", !task.identities.is_empty()),
        ];
        self.ignore("sidecar_task", &keys);
    }

    fn gateway_proxy(&mut self, proxy: &GatewayProxy) {
        let restricts =
            proxy.bind_addresses.values().any(|bind| !["0.0.0.0", "::"].contains(&bind.address.as_str()));
        self.refuse_if(
            restricts,
            "envoy_gateway_bind_addresses is not supported: a gateway listens on every address",
        );
        let keys = [
            ("envoy_gateway_bind_tagged_addresses", proxy.bind_tagged_addresses),
            ("envoy_dns_discovery_type", !proxy.dns_discovery_type.is_empty()),
        ];
        self.ignore("gateway.proxy", &keys);
        self.config("gateway.proxy", proxy.config.as_ref(), &[]);
    }

    fn ingress(&mut self, ingress: &GatewayIngress) {
        self.ingress_tls(ingress.tls.as_ref());
        self.refuse_if(ingress.listeners.is_empty(), "an ingress gateway needs a listener");
        ingress.listeners.iter().for_each(|listener| self.ingress_listener(listener));
    }

    fn ingress_tls(&mut self, tls: Option<&GatewayTls>) {
        self.refuse_if(
            tls.is_some_and(|tls| tls.enabled || tls.sds.is_some()),
            "tls of an ingress gateway is not supported; end TLS in a load balancer before it",
        );
    }

    fn ingress_listener(&mut self, listener: &GatewayListener) {
        let (port, protocol) = (listener.port, &listener.protocol);
        self.listen("listener port", port);
        let is_tcp = listener.is_tcp();
        let why = format!("listener {port}: protocol must be tcp, http, http2 or grpc, not {protocol:?}");
        self.refuse_if(protocol.is_misspelt(), why);
        self.refuse_if(listener.services.is_empty(), format!("listener {port} has no service"));

        for service in &listener.services {
            let edits_headers = service.request_headers.is_some() || service.response_headers.is_some();
            let needs_http = listener.services.len() > 1 || !service.hosts.is_empty() || edits_headers;
            let why = format!("listener {port}: hosts, headers and several services need the protocol http");
            self.refuse_if(is_tcp && needs_http, why);
            self.refuse_if(
                service.name == "*",
                format!("listener {port}: * is not supported; name each service"),
            );
            self.ingress_tls(service.tls.as_ref());
            let limits = [
                ("max_connections", service.max_connections.is_some()),
                ("max_pending_requests", service.max_pending_requests.is_some()),
                ("max_concurrent_requests", service.max_concurrent_requests.is_some()),
            ];
            self.ignore("listener.service", &limits);
            for (block, edits) in [
                ("request_headers", &service.request_headers),
                ("response_headers", &service.response_headers),
            ] {
                let problems = edits.iter().flat_map(header_problems);
                self.found
                    .warnings
                    .extend(problems.map(|problem| format!("listener {port}: {block}: {problem}")));
            }
        }
    }

    fn linked_service(&mut self, linked: &GatewayLinkedService) {
        let GatewayLinkedService { name, ca_file, cert_file, key_file, sni } = linked;
        let is_name =
            !name.is_empty() && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-');
        self.refuse_if(
            !is_name,
            format!("a terminating gateway links services by their plain names, not {name:?}"),
        );

        let mut refuse_if =
            |is_wrong, why: &str| self.refuse_if(is_wrong, format!("linked service {name:?}: {why}"));
        let is_readable = ca_file.is_empty() || GatewayFile::parse(ca_file).is_some();
        refuse_if(!is_readable, "ca_file must be below /alloc, or /etc/ssl/certs/ca-certificates.crt");
        let is_outside = |file: &String| !file.is_empty() && path_in_alloc_dir(file).is_none();
        refuse_if(
            is_outside(cert_file) || is_outside(key_file),
            "cert_file and key_file must be below /alloc",
        );
        refuse_if(cert_file.is_empty() != key_file.is_empty(), "cert_file and key_file go together");
        let asks_for_tls = !cert_file.is_empty() || !sni.is_empty();
        refuse_if(asks_for_tls && ca_file.is_empty(), "cert_file and sni need a ca_file, which turns TLS on");
    }
}

/// Describes the edits that will not do what they say. Values are left out, since they may be secrets.
fn header_problems(edits: &GatewayHeaders) -> Vec<String> {
    let mut problems = Vec::new();
    for (name, value) in edits.set.iter().chain(&edits.add) {
        // Only the client knows the result of an interpolation.
        if !is_header_name(name) && !name.contains("${") {
            problems.push(format!("{name:?} is skipped, since its name is invalid"));
        } else if value.bytes().any(|byte| byte.is_ascii_control() && byte != b'\t') {
            problems.push(format!("{name:?} is skipped, since its value has a control character"));
        } else if has_envoy_variable(value) {
            problems.push(format!("{name:?} is sent literally, since only Envoy replaces a %VARIABLE%"));
        }
    }
    let invalid = edits.remove.iter().filter(|name| !is_header_name(name));
    problems.extend(invalid.map(|name| format!("{name:?} is skipped, since its name is invalid")));
    problems
}

/// Whether it is a token (RFC 9110, section 5.6.2).
fn is_header_name(name: &str) -> bool {
    !name.is_empty()
        && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"!#$%&'*+-.^_`|~".contains(&byte))
}

/// Looks for `%NAME%` and `%NAME(argument)%`. Two hexadecimal digits are taken for percent-encoding.
fn has_envoy_variable(value: &str) -> bool {
    let Some((closed, _)) = value.rsplit_once('%') else { return false };
    closed.split('%').skip(1).any(|text| {
        let name = text.split_once('(').map_or(text, |(name, _)| name);
        name.bytes().all(|byte| matches!(byte, b'A'..=b'Z' | b'0'..=b'9' | b'_'))
            && !name.bytes().take(2).all(|byte| byte.is_ascii_hexdigit())
    })
}
