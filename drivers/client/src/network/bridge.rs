//! The bridge of a node: whether there can be one, and its rules as a whole.

use std::io;

use model::{Name, Node, NodeNetwork};
use sandbox::network as host;

use super::rules::Contents;
use super::{cni, forward, rules};
use crate::NetworkSettings;
use crate::shared::networks::{Networks, WrittenRules};
use crate::state_db::Network;

const ENGINE_BRIDGES: [&str; 2] = ["docker0", "podman0"];

/// Whether this host lets the client make a bridge and set its rules.
pub(crate) fn can_bridge() -> bool {
    host::missing().is_none() && rules::program().is_some()
}

impl Networks {
    /// Adds to a node the modes that its allocations can ask for.
    pub(crate) fn describe(&self, settings: &NetworkSettings, node: &mut Node) {
        let hairpin = Name::from(settings.hairpin.to_string());
        node.attributes.insert(Name::from("nomad.bridge.hairpin_mode"), hairpin);
        let mut modes = Vec::new();
        if self.dev.is_some() || can_bridge() {
            modes.push("bridge".to_owned());
        }
        if let Some(obstacle) = host::missing() {
            tracing::debug!(obstacle, "the client cannot make networks for allocations");
        } else {
            if modes.is_empty() {
                tracing::info!("network mode \"bridge\" is off: there is no program nft (package nftables)");
            }
            modes
                .extend(cni::configs(&settings.cni_config_dir).into_keys().map(|name| format!("cni/{name}")));
        }
        let none = || Name::from("");
        node.resources.networks.extend(modes.into_iter().map(|mode| NodeNetwork {
            mode: Name::from(mode),
            device: none(),
            ip: none(),
            cidr: none(),
            mbits: 0,
            alias: none(),
        }));
    }

    /// Writes the rules of every network of the bridge; with the last one goes the bridge. Blocks.
    pub(super) fn write_rules(&self, settings: &NetworkSettings) -> io::Result<()> {
        let contents = self.contents();
        let text = rules::wanted(settings, contents.as_ref());
        rules::load(&text)?;
        if contents.is_some() {
            *self.written.lock() = WrittenRules { text, listing: None };
            return Ok(());
        }
        let closed = forward::close(settings);
        host::remove_link(&settings.bridge).and(closed)
    }

    /// Returns what the rules have to say; `None` if no network needs the bridge.
    pub(super) fn contents(&self) -> Option<Contents> {
        let known = self.known.lock();
        known.values().any(Network::needs_bridge).then(|| Contents {
            ports: known.values().flat_map(|network| network.ports.iter().cloned()).collect(),
            guarded: known
                .values()
                .filter_map(|network| Some((network.guarded_address()?, network.team)))
                .collect(),
            fetchers: self.fetchers.lock().iter().copied().collect(),
            resolves: known.values().any(|network| network.resolves),
            detour: *self.dns_detour.lock(),
        })
    }

    /// Has the host's firewall let the bridge through. Returns what is in the way. Blocks.
    pub(super) fn open_firewall(&self, settings: &NetworkSettings) -> Vec<String> {
        // Without an address on this bridge, only containers in their engine's network use the DNS server.
        let has_containers =
            self.known.lock().values().any(|network| network.resolves && network.address.is_none());
        let engines = Vec::from_iter(
            ENGINE_BRIDGES.into_iter().filter(|bridge| has_containers && host::has_link(bridge)),
        );
        forward::open(settings, self.contents().is_some_and(|contents| contents.resolves), &engines)
    }
}
