//! From the services of a job to what is registered here: names, tags and addresses are final.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr};

use driver::DriverNetwork;
use lifecycle::offer::{CheckRules, Offer};
use model::document::{Choice, GoMap};
use model::{
    AddressMode, AssignedPort, IdentityName, MAX_SERVICES, Name, NetworkStatus, Node, Service,
    ServiceInstance, ServiceProvider, Task, TaskGroup, service_id,
};

use super::check::CheckSpec;
use super::consul_format::split_address;
use super::digest::digest;
use super::registration::{counts_for_health, require_registrations};
use crate::shared::consul::OfConsul;
use crate::task::{AllocContext, NO_SECRETS, Scope, known_ports, service_environment};

/// The inputs from which the services of an allocation are derived.
pub(crate) struct ServiceContext<'a> {
    /// The allocation.
    pub(crate) alloc: &'a AllocContext,
    /// Its node.
    pub(crate) node: &'a Node,
    /// The region of the node.
    pub(crate) region: &'a str,
    /// Its network, once it has one of its own.
    pub(crate) network: Option<NetworkStatus>,
    /// The address that is advertised for its ports in the default host network, if not their own.
    pub(crate) advertised_host: Option<Ipv4Addr>,
    /// Addresses that drivers have given to its tasks.
    pub(crate) addresses: BTreeMap<Name, DriverNetwork>,
    /// Whether it is a canary.
    pub(crate) canary: bool,
    /// Whether this host has a Consul agent.
    pub(crate) consul: bool,
}

/// The services that an allocation offers.
#[derive(Default)]
pub(crate) struct Offered {
    /// Its services.
    pub(crate) offers: Vec<Offer>,
    /// The specifications of their checks.
    pub(crate) specs: Vec<CheckSpec>,
    /// The services that Consul is to know instead of the servers, by id, with what only Consul keeps.
    pub(crate) of_consul: BTreeMap<Name, OfConsul>,
}

/// A service of an allocation with what it belongs to.
pub(super) struct Owned<'a> {
    pub(super) place: &'a ServiceContext<'a>,
    /// The task; none for the group.
    pub(super) task: Option<&'a str>,
    /// The ports that it may name.
    pub(super) ports: &'a [AssignedPort],
    pub(super) service: &'a Service,
    pub(super) scope: &'a Scope<'a>,
}

/// Returns what an allocation offers, and how the checks of it are made. What cannot be registered has no instance;
/// [`notes`] says why.
pub(crate) fn offers(place: &ServiceContext<'_>) -> Offered {
    let mut offered = Offered::default();
    each(place, |owned| {
        if offered.offers.len() >= MAX_SERVICES {
            return;
        }
        if let Ok(instance) = owned.instance() {
            let of_proxy = owned.proxy_check();
            let checks: Vec<(CheckRules, CheckSpec)> = owned
                .service
                .checks
                .iter()
                .chain(&of_proxy)
                .map(|check| owned.check(check, &instance))
                .collect();
            let (rules, made): (Vec<_>, Vec<_>) = checks.into_iter().unzip();
            if owned.is_in_consul() {
                let mut details = owned.of_consul(&instance);
                details.revision = digest(&(&instance, &details, &made));
                offered.of_consul.insert(Name::clone(&instance.id), details);
            }
            offered.offers.push(Offer {
                task: owned.task.map(Name::from),
                instance: Some(instance),
                checks: rules,
            });
            offered.specs.extend(made);
        } else if counts_for_health(place.alloc, owned.task) {
            offered.offers.push(Offer {
                task: owned.task.map(Name::from),
                instance: None,
                checks: Vec::new(),
            });
        }
    });
    require_registrations(place.alloc, &mut offered.offers, &offered.of_consul);
    offered
}

/// Says, in one sentence a task, which services are registered otherwise than the job says, or not at all.
pub(crate) fn notes(place: &ServiceContext<'_>) -> BTreeMap<Name, String> {
    let mut notes: BTreeMap<Name, String> = BTreeMap::new();
    let group = place.alloc.task_group();
    let tasks = group.map(|group| group.tasks.as_slice()).unwrap_or_default();
    let mode = group.and_then(|group| group.networks.first()).map_or("", |ask| ask.mode.as_str());
    // It gets its addresses later, and what they are does not matter here.
    let later =
        || NetworkStatus { address: "0.0.0.0".into(), address_v6: "::".into(), ..NetworkStatus::default() };
    let network =
        place.network.clone().or_else(|| (mode == "bridge" || mode.starts_with("cni/")).then(later));
    // Containers get theirs when they start.
    let contained = tasks.iter().filter(|task| {
        matches!(&*task.driver, "docker" | "podman")
            || may_be_advertised(task)
            || !crate::drivers::is_built_in(&task.driver)
    });
    let addresses = contained
        .map(|task| (Name::from(task.name.as_str()), DriverNetwork::at(IpAddr::from([0, 0, 0, 0]))))
        .collect::<BTreeMap<_, _>>();
    each(&ServiceContext { network, addresses, ..*place }, |owned| {
        let name = &owned.service.name;
        let mut said = match owned.instance() {
            Err(reason) => vec![format!("service {name:?} is not registered: {reason}")],
            Ok(instance) => owned.unmade(&instance),
        };
        if said.is_empty() && owned.service.provider != ServiceProvider::Nomad && !place.consul {
            said.push(format!(
                "service {name:?} is registered with Nomad, since this node has no Consul agent"
            ));
        }
        if owned.service.identity.is_some()
            && (!place.consul || owned.service.provider == ServiceProvider::Nomad)
        {
            said.push(format!("the identity of service {name:?} is for Consul, and nobody asks for it here"));
        }
        for task in tasks.iter().filter(|task| owned.task.is_none_or(|own| own == task.name)) {
            let note = notes.entry(Name::from(task.name.as_str())).or_default();
            for said in &said {
                note.push_str(if note.is_empty() { "" } else { "; " });
                note.push_str(said);
            }
        }
    });
    notes.retain(|_, note| !note.is_empty());
    notes
}

/// Whether a service or a check of a group is to be found at the address that a driver gives.
pub(crate) fn want_addresses_of_drivers(group: &TaskGroup) -> bool {
    let of_tasks = group.tasks.iter().flat_map(|task| &task.services);
    let by_driver = |service: &Service| {
        service.address_mode == AddressMode::Driver
            || service.checks.iter().any(|check| check.address_mode == AddressMode::Driver)
    };
    group.services.iter().chain(of_tasks).any(by_driver) || group.tasks.iter().any(may_be_advertised)
}

/// Whether a task may have an address that its services get without asking.
fn may_be_advertised(task: &Task) -> bool {
    let config = task.config.as_ref().and_then(|config| config.entries());
    let keys = ["network_mode", "advertise_ipv6_address", "driver_ip"];
    config.is_some_and(|config| keys.into_iter().any(|key| config.get(key).is_some()))
}

fn each(place: &ServiceContext<'_>, mut found: impl FnMut(&Owned<'_>)) {
    let (alloc, node, region) = (place.alloc, place.node, place.region);
    let Some(group) = alloc.task_group() else { return };
    let tasks = group.tasks.iter().filter(|task| !task.services.is_empty());
    let owners =
        std::iter::once((None, &group.services)).chain(tasks.map(|task| (Some(task), &task.services)));
    for (task, services) in owners.filter(|(_, services)| !services.is_empty()) {
        let env = service_environment(alloc, group, task, node, region);
        let scope = Scope::new(node, region, &env, &NO_SECRETS);
        let ports = known_ports(&alloc.assigned, group, task);
        for service in services {
            found(&Owned {
                place,
                task: task.map(|task| task.name.as_str()),
                ports: &ports,
                service,
                scope: &scope,
            });
        }
    }
}

impl Owned<'_> {
    pub(super) fn is_in_consul(&self) -> bool {
        self.place.consul && self.service.provider != ServiceProvider::Nomad
    }

    /// Whether the servers know it. Those of the mesh they do even if Consul does too.
    pub(super) fn is_with_servers(&self, instance: &ServiceInstance) -> bool {
        !self.is_in_consul() || instance.mesh.is_some()
    }

    fn instance(&self) -> Result<ServiceInstance, String> {
        let service = self.service;
        let name = self.scope.text(&service.name);
        if !is_label(&name) {
            return Err(format!(
                "{name:?} is not a valid service name: letters, digits and hyphens, at most 63"
            ));
        }
        let label = self.scope.text(&service.port_label);
        let fixed = self.scope.text(&service.address);
        let advertised =
            self.task.and_then(|task| self.place.addresses.get(task)).is_some_and(|given| given.advertise);
        let is_drivers = service.address_mode.is_auto() && advertised && fixed.is_empty();
        let mode = if is_drivers { &AddressMode::Driver.into() } else { &service.address_mode };
        let (address, port) = self.address(&label, mode, &fixed)?;
        let tags = if self.place.canary && !service.canary_tags.is_empty() {
            &service.canary_tags
        } else {
            &service.tags
        };
        Ok(ServiceInstance {
            id: Name::from(service_id(
                self.place.alloc.id,
                &self.place.alloc.group,
                self.task,
                &name,
                &label,
            )),
            name: Name::from(name),
            tags: tags.iter().map(|tag| Name::from(self.scope.text(tag))).collect(),
            address: Name::from(address),
            port,
            checks: Vec::new(),
            mesh: self.mesh_endpoint(),
        })
    }

    /// Builds the data that Consul stores besides name, tags and address.
    fn of_consul(&self, instance: &ServiceInstance) -> OfConsul {
        let service = self.service;
        let texts = |map: &GoMap| -> BTreeMap<String, String> {
            map.iter().map(|(key, value)| (self.scope.text(key), self.scope.text(value))).collect()
        };
        let canary = self.place.canary && !service.canary_meta.is_empty();
        let first = || self.place.alloc.task_group()?.tasks.first().map(|task| task.name.as_str());
        OfConsul {
            revision: Name::default(),
            task: Name::from(self.task.or_else(first).unwrap_or_default()),
            meta: texts(if canary { &service.canary_meta } else { &service.meta }),
            addresses: texts(&service.tagged_addresses)
                .into_iter()
                .map(|(name, address)| (name, split_address(&address, instance.port)))
                .collect(),
            weights: service.weights.as_ref().map(|weights| (weights.passing, weights.warning)),
            enable_tag_override: service.enable_tag_override,
            kind: service.kind.to_string(),
            identity: service.identity.as_ref().map(|identity| IdentityName {
                task: self.task.unwrap_or_default().into(),
                service: service.name.as_str().into(),
                identity: identity.name.as_str().into(),
            }),
        }
    }

    /// Resolves the address of a port: a label of the allocation's ports, or a number on the node's address.
    pub(super) fn address(
        &self,
        label: &str,
        mode: &Choice<AddressMode>,
        fixed: &str,
    ) -> Result<(String, u16), String> {
        let assigned = self.ports.iter().find(|port| *port.label == *label);
        let node_ip = || self.place.node.resources.networks.first().map(|network| network.ip.to_string());
        let number = || match (assigned, label) {
            (Some(port), _) => Ok(port.value),
            (None, "") => Ok(0),
            (None, number) => number.parse().map_err(|_| format!("there is no port {label:?}")),
        };
        match (mode.known(), assigned) {
            _ if mode.is_auto() && !fixed.is_empty() => Ok((fixed.to_owned(), number()?)),
            (Some(AddressMode::Alloc | AddressMode::AllocIpv6 | AddressMode::Driver), _) => {
                self.inner_address(label, mode, assigned)
            }
            (_, Some(port)) => Ok((self.host_address(port), port.value)),
            (_, None) if label.is_empty() => Ok((String::new(), 0)),
            (_, None) => Ok((node_ip().unwrap_or_default(), number()?)),
        }
    }

    fn host_address(&self, port: &AssignedPort) -> String {
        let advertised = self.place.advertised_host.filter(|_| port.is_on_default_network());
        advertised.map_or_else(|| port.host_ip.to_string(), |address| address.to_string())
    }

    /// Resolves the address of a port within the allocation's network.
    fn inner_address(
        &self,
        label: &str,
        mode: &Choice<AddressMode>,
        assigned: Option<&AssignedPort>,
    ) -> Result<(String, u16), String> {
        let of_task = [self.task.unwrap_or_default(), self.service.task_name.as_str()];
        let of_task = of_task.into_iter().find_map(|task| self.place.addresses.get(task));
        let address = match (&self.place.network, of_task) {
            (Some(network), _) if *mode == AddressMode::AllocIpv6 => network.address_v6.to_string(),
            (_, Some(given)) if *mode == AddressMode::Driver => match given.ports.get(label) {
                Some(port) => return Ok((given.address.to_string(), *port)),
                None => given.address.to_string(),
            },
            (Some(network), _) => network.address.to_string(),
            (None, _) => {
                return Err(format!(
                    "address_mode {mode:?} needs a network of its own, and the group uses the host's"
                ));
            }
        };
        if address.is_empty() {
            return Err(format!("address_mode {mode:?}: the allocation has no such address"));
        }
        let port = match assigned {
            Some(port) if port.to > 0 => port.to,
            Some(port) => port.value,
            None if label.is_empty() => 0,
            None => label.parse().map_err(|_| format!("there is no port {label:?}"))?,
        };
        Ok((address, port))
    }
}

/// Whether a text is a label of RFC 1123.
fn is_label(text: &str) -> bool {
    let inner = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'-';
    (1..=63).contains(&text.len())
        && text.bytes().all(inner)
        && !text.starts_with('-')
        && !text.ends_with('-')
}
