//! Repair of the bridge, its links and its rules, after a firewall was reloaded or somebody else has changed them.

use std::io;
use std::sync::Arc;

use model::ConditionKind;
use sandbox::network as host;

use super::error::MakeError;
use super::make;
use super::rules::{self, Contents};
use crate::shared::Shared;
use crate::state_db::Network;

/// Brings them in line with the recorded networks. Returns whether that has worked.
pub(crate) async fn repair(shared: &Arc<Shared>) -> bool {
    let _one_at_a_time = shared.networks.changing.lock().await;
    let owned = Arc::clone(shared);
    let Some(outcome) = shared.block(move || repair_all(&owned)).await else { return true };

    let bridge = &shared.config.network.bridge;
    let failure = outcome.as_ref().err().map(|error| format!("bridge {bridge} cannot be repaired: {error}"));
    shared.conditions.report(ConditionKind::Network, "bridge", failure);
    let Ok(obstacles) = outcome else { return false };

    let failure =
        format!("the host's firewall may cut off allocations on bridge {bridge}: {}", obstacles.join("; "));
    shared.conditions.report(ConditionKind::Firewall, "forward", (!obstacles.is_empty()).then_some(failure));
    true
}

/// Returns the obstacles that only an operator can remove.
fn repair_all(shared: &Shared) -> Result<Vec<String>, MakeError> {
    let (settings, networks) = (&shared.config.network, &shared.networks);
    let failed = |source| MakeError::Io { step: "set the rules of its ports", source };
    let Some(contents) = networks.contents() else {
        // A saved ruleset can bring back ports that are long gone. With a bridge, they are those of another agent on this host.
        if super::can_bridge() && !rules::listing(settings).is_empty() && !host::has_link(&settings.bridge) {
            rules::load(&rules::wanted(settings, None)).map_err(failed)?;
        }
        return Ok(Vec::new());
    };

    repair_rules(shared, &contents).map_err(failed)?;
    let obstacles = networks.open_firewall(settings);
    repair_links(shared, contents.resolves)?;
    Ok(obstacles)
}

fn repair_rules(shared: &Shared, contents: &Contents) -> io::Result<()> {
    let settings = &shared.config.network;
    let wanted = rules::wanted(settings, Some(contents));
    if shared.networks.written.lock().text == wanted {
        if are_intact(shared, &wanted)? {
            return Ok(());
        }
        tracing::warn!(
            "somebody changed or removed the rules of bridge {}: they are written again",
            settings.bridge
        );
    }
    shared.networks.write_rules(settings)?;

    // Senders by UDP would stay on the path that they took meanwhile.
    make::forget_senders(&contents.ports);
    host::forget_queries_to(settings.resolver()).ok();
    Ok(())
}

/// Whether the kernel has the rules that were written last, as this `text`.
fn are_intact(shared: &Shared, text: &str) -> io::Result<bool> {
    let settings = &shared.config.network;
    let found = rules::listing(settings);
    if found.is_empty() {
        return Ok(false);
    }
    let known = shared.networks.written.lock().listing.clone();
    let intact = known.map_or_else(|| rules::intact_listing(settings, text), Ok)?;
    Ok(rules::are_alike(&found, shared.networks.written.lock().listing.insert(intact)))
}

fn repair_links(shared: &Shared, resolves: bool) -> Result<(), MakeError> {
    let settings = &shared.config.network;
    let addresses =
        Vec::from_iter([settings.gateway()].into_iter().chain(resolves.then(|| settings.resolver())));
    if !host::is_bridge_intact(&settings.bridge, &addresses) {
        make::make_bridge(settings, resolves)?;
    }

    let attached = host::ports_of(&settings.bridge)
        .map_err(|source| MakeError::Io { step: "list the bridge's links", source })?;
    let networks = shared.networks.all();
    // A link that is set down loses its IPv6 addresses, and keeps the others.
    let is_linked = networks.values().any(|network| network.address.is_some());
    let mut outcome = if is_linked { make::add_ipv6(settings) } else { Ok(()) };
    for (alloc, network) in networks {
        // Without an inode, a driver's path may lead to the namespace of any process.
        let is_own = network.inode.is_some()
            || network.namespace.as_ref().is_some_and(|path| path.starts_with(&shared.networks.dir));
        let is_detached = network.address.is_some() && !attached.contains(&Network::host_link(alloc));
        if !is_own || !is_detached {
            continue;
        }
        match network.open_namespace() {
            Ok(Some(_)) => {
                tracing::warn!(%alloc, "an allocation has lost its link to bridge {}: it gets a new one", settings.bridge);
                outcome = outcome.and(make::attach(settings, alloc, &network));
            }
            Ok(None) => {}
            Err(source) => {
                outcome = outcome.and(Err(MakeError::Io { step: "open a network namespace", source }))
            }
        }
    }
    outcome
}
