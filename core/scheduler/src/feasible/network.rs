//! Networks: the node must offer the mode, and every host network that a port names.

use std::borrow::Cow;

use model::{DEFAULT_NETWORK, NetworkAsk, Node, PortAsk, TaskGroup};

use super::target::Target;

/// The network that a group asks for.
#[derive(Debug, Clone)]
pub(crate) struct NetworkCheck(Option<NetworkAsk>);

impl NetworkCheck {
    pub(crate) fn of(group: &TaskGroup) -> Self {
        Self(group.networks.first().cloned())
    }

    /// Whether a port names its network by something that differs between nodes of one class.
    pub(crate) fn is_unique(&self) -> bool {
        let ports = self.0.iter().flat_map(|ask| ask.reserved_ports.iter().chain(&ask.dynamic_ports));
        let mut networks = ports.map(|port| Target::parse(&port.host_network));
        networks.any(|network| !network.is_of_class())
    }

    /// Whether the node can take it, and so can all nodes with its offer.
    pub(crate) fn is_offered(&self, node: &Node) -> bool {
        self.0.iter().all(names_networks_plainly) && self.reason(node).is_none()
    }

    /// Returns the reason why the node cannot take it; none when it can.
    pub(crate) fn reason(&self, node: &Node) -> Option<String> {
        let ask = self.0.as_ref()?;
        let mode = if ask.mode.is_empty() { "host" } else { ask.mode.as_str() };
        if mode == "none" {
            return None;
        }
        if !node.resources.networks.iter().any(|network| *network.mode == *mode) {
            return Some("missing network".to_owned());
        }
        ask.reserved_ports.iter().chain(&ask.dynamic_ports).find_map(|port| port_reason(node, port))
    }
}

/// Whether no port names its host network by a template.
pub(crate) fn names_networks_plainly(ask: &NetworkAsk) -> bool {
    ask.reserved_ports.iter().chain(&ask.dynamic_ports).all(|port| !port.host_network.starts_with("${"))
}

fn port_reason(node: &Node, port: &PortAsk) -> Option<String> {
    let Some(name) = host_network(node, port) else {
        let (network, label) = (&port.host_network, &port.label);
        return Some(format!("invalid host network {network:?} template for port {label:?}"));
    };
    if name == DEFAULT_NETWORK || node.resources.networks.iter().any(|network| *network.alias == *name) {
        return None;
    }
    Some(format!("missing host network {name:?} for port {:?}", port.label))
}

/// The host network that a port is taken from; none when its template names nothing of the node.
pub(crate) fn host_network<'p>(node: &Node, port: &'p PortAsk) -> Option<Cow<'p, str>> {
    match port.host_network.as_str() {
        "" => Some(Cow::Borrowed(DEFAULT_NETWORK)),
        name if !name.starts_with("${") => Some(Cow::Borrowed(name)),
        template => Target::parse(template).resolve(node).map(|name| Cow::Owned(name.into_owned())),
    }
}
