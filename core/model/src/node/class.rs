//! The computed class: nodes that are alike for every constraint on non-unique attributes.

use crate::{Name, Node, PortRange, TypedValue, splitmix};

/// The class of a node: a hash over datacenter, node class, pool, attributes and metadata whose keys do not
/// begin with `unique.`, and its device groups. Never 0, so that 0 can mean "not computed".
#[must_use]
pub fn computed_class(node: &Node) -> u64 {
    let mut hash = Hasher(0x636c_6173_7300_0001);
    hash.text(&node.datacenter);
    hash.text(&node.class);
    hash.text(&node.pool);
    for (key, value) in node.attributes.iter().chain(&node.meta) {
        if !key.starts_with("unique.") {
            hash.text(key);
            hash.text(value);
        }
    }
    for device in &node.resources.devices {
        hash.text(&device.vendor);
        hash.text(&device.device_type);
        hash.text(&device.name);
        for (key, value) in &device.attributes {
            hash.text(key);
            hash.typed(value);
        }
    }
    hash.0.max(1)
}

/// The part of an offer that most nodes share. [`offer_class`] and [`offers_alike`] both take it apart without `..`, so
/// that neither compiles when it leaves out a field.
struct BaseOffer<'n, Drivers, Networks> {
    drivers: Drivers,
    networks: Networks,
    dynamic_ports: PortRange,
    reserved_ports: &'n [u16],
    /// Whether no host network reserves ports of its own.
    keeps_none: bool,
}

/// The name of a driver, whether it is detected, and whether it is healthy.
type OfferedDriver<'n> = (&'n Name, bool, bool);
/// The mode and alias of a network, whether it lacks an address, and whether its address is lost.
type OfferedNetwork<'n> = (&'n Name, &'n Name, bool, bool);

#[inline]
fn base_offer(
    node: &Node,
) -> BaseOffer<
    '_,
    impl ExactSizeIterator<Item = OfferedDriver<'_>>,
    impl ExactSizeIterator<Item = OfferedNetwork<'_>>,
> {
    let has = &node.resources;
    BaseOffer {
        drivers: node.drivers.iter().map(|(name, driver)| (name, driver.detected, driver.healthy)),
        networks: has.networks.iter().map(|network| {
            (&network.mode, &network.alias, network.ip.is_empty(), node.has_lost(&network.ip))
        }),
        dynamic_ports: has.dynamic_ports,
        reserved_ports: &node.reserved.ports,
        keeps_none: has.host_networks.iter().all(|network| network.reserved_ports.is_empty()),
    }
}

/// Whether two nodes have the same drivers, networks and ports. All that is compared is in [`offer_class`]; that also has
/// the ids of devices, which give every node with a GPU an offer of its own.
#[must_use]
#[inline] // The scheduler, which is compiled for speed, calls it for each such node.
pub fn offers_alike(one: &Node, other: &Node) -> bool {
    let BaseOffer { drivers, networks, dynamic_ports, reserved_ports, keeps_none } = base_offer(one);
    let other = base_offer(other);
    drivers.len() == other.drivers.len()
        && drivers.eq(other.drivers)
        && networks.len() == other.networks.len()
        && networks.eq(other.networks)
        && dynamic_ports == other.dynamic_ports
        && reserved_ports == other.reserved_ports
        && keeps_none == other.keeps_none
}

/// Returns a hash of a node's offer beyond its class: drivers and whether they work, networks and which ports they have,
/// host volumes, storage plugins and device instances. Nodes of one class and one offer pass the same filters, unless those
/// look at something unique.
#[must_use]
pub fn offer_class(node: &Node) -> u64 {
    let mut hash = Hasher(0x6f66_6665_7200_0001);
    let BaseOffer { drivers, networks, dynamic_ports, reserved_ports, keeps_none } = base_offer(node);
    for (name, detected, healthy) in drivers {
        hash.text(name);
        hash.number(u64::from(detected) | u64::from(healthy) << 1);
    }
    hash.number(networks.len() as u64);
    for (mode, alias, lacks_address, is_lost) in networks {
        hash.text(mode);
        hash.text(alias);
        hash.number(u64::from(lacks_address) | u64::from(is_lost) << 1);
    }
    hash.number(u64::from(dynamic_ports.min) << 16 | u64::from(dynamic_ports.max));
    hash.number(reserved_ports.len() as u64);
    for port in reserved_ports {
        hash.number(u64::from(*port));
    }
    hash.number(u64::from(keeps_none));
    for (name, volume) in &node.host_volumes {
        hash.text(name);
        hash.number(u64::from(volume.read_only) | u64::from(volume.id.is_empty()) << 1);
        for terms in volume.terms.iter() {
            hash.text(&terms.namespace);
            for (access, attachment) in &terms.modes {
                hash.text(access);
                hash.text(attachment);
            }
        }
    }
    for (id, plugin) in &node.csi_plugins {
        hash.text(id);
        hash.number(u64::from(plugin.healthy));
        for (key, value) in &plugin.topology {
            hash.text(key);
            hash.text(value);
        }
    }
    for instance in node.resources.devices.iter().flat_map(|device| &device.instances) {
        hash.text(&instance.id);
        hash.number(u64::from(instance.healthy));
        if let Some(numa) = instance.numa_node {
            hash.number(u64::from(numa));
        }
    }
    hash.0
}

struct Hasher(u64);

impl Hasher {
    fn number(&mut self, number: u64) {
        self.0 = splitmix(self.0 ^ number);
    }

    fn text(&mut self, text: &str) {
        self.number(text.len() as u64);
        for chunk in text.as_bytes().chunks(8) {
            let mut word = [0; 8];
            word[..chunk.len()].copy_from_slice(chunk);
            self.number(u64::from_le_bytes(word));
        }
    }

    fn typed(&mut self, value: &TypedValue) {
        match value {
            TypedValue::Bool(flag) => self.number(u64::from(*flag)),
            TypedValue::Text(text) => self.text(text),
            TypedValue::Int(number, unit) => {
                self.number(number.cast_unsigned());
                self.text(unit);
            }
            TypedValue::Float(number, unit) => {
                self.number(number.to_bits());
                self.text(unit);
            }
        }
    }
}
