//! Guards: rules within a network that drop traffic around its sidecars, or from other namespaces.
//!
//! They are inside, since a host sees traffic between two ports of a bridge only with the module `br_netfilter`. Networks of one
//! namespace know each other by the start of their MAC addresses, so a new one changes no other's rules.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;
use std::io;
use std::net::Ipv4Addr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use model::catalog::Catalog;
use model::{AddressMode, AllocId, Name};
use sandbox::network::{self as host, INNER};

use super::rules;
use crate::shared::Shared;
use crate::state_db::Network;
use crate::task::{AllocContext, inner_port, published_ports};

/// A table that is not there cannot be deleted.
const REMOVAL: &str = "add table inet nomad_guard\ndelete table inet nomad_guard\n";
/// Has the kernel track connections. A guard that comes later would otherwise drop the answers on those that are open.
const TRACKING: &str = "table inet nomad_guard {
  chain input { type filter hook input priority 0; policy accept; ct state established accept; }
}
";
/// The age from which a guard may be lifted. Before that, the catalog may be older than the allocation.
const SETTLED: Duration = Duration::from_secs(5);
const LOOK_EVERY: Duration = Duration::from_secs(5);

/// Returns the MAC address of a network: locally administered, then its namespace's number, then its host part.
pub(super) const fn mac(team: u16, address: Ipv4Addr) -> [u8; 6] {
    let ([high, low], [_, second, third, fourth]) = (team.to_be_bytes(), address.octets());
    [0x02, high, low, second, third, fourth]
}

/// Follows the isolation of namespaces, and the checks of jobs that are updated in place.
pub(crate) async fn keep_guards(shared: Arc<Shared>) {
    let (mut catalog, mut networks) =
        (shared.catalog.subscribe(BTreeSet::new()), shared.networks.changes.subscribe());
    loop {
        let linked = shared.networks.all().into_iter().filter(|(_, network)| network.status.is_some());
        let namespaces: BTreeSet<Name> =
            linked.filter_map(|(alloc, _)| namespace_of(&shared, alloc)).collect();
        let has_any = !namespaces.is_empty();
        catalog.set_namespaces(namespaces);

        let (owned, latest) = (Arc::clone(&shared), catalog.latest());
        let mut failure = None;
        if has_any {
            let _one_at_a_time = shared.networks.changing.lock().await;
            let outcome = shared.block(move || update(&owned, &latest)).await.unwrap_or(Ok(()));
            failure = outcome.err().map(|error| {
                format!("cannot change the rules that protect an allocation's network: {error}")
            });
        }
        shared.conditions.report(model::ConditionKind::Network, "guards", failure);

        tokio::select! {
            () = catalog.changed() => {}
            _ = networks.changed() => {}
            () = tokio::time::sleep(LOOK_EVERY), if has_any => {}
        }
    }
}

fn namespace_of(shared: &Shared, alloc: AllocId) -> Option<Name> {
    shared.allocs.context(alloc).map(|context| Name::from(context.job.namespace.as_str()))
}

/// Brings every guard up to date, and returns the first error. Blocks.
fn update(shared: &Shared, catalog: &Catalog) -> io::Result<()> {
    let (mut results, mut has_changed) = (Vec::new(), false);
    for (alloc, mut network) in shared.networks.all() {
        let is_present = network.open_namespace().map(|namespace| namespace.is_some());
        if !matches!(is_present, Ok(true)) {
            results.push(is_present.map(|_| ()));
            continue;
        }
        let wanted =
            namespace_of(shared, alloc).and_then(|name| Some(catalog.namespaces.get(&name)?.isolated));
        let is_settled =
            shared.networks.guards.lock().get(&alloc).is_some_and(|(_, since)| since.elapsed() >= SETTLED);
        let was_isolated = network.isolated;
        network.isolated = wanted.filter(|isolated| *isolated || is_settled).unwrap_or(was_isolated)
            && network.address.is_some();

        let applied = apply(shared, alloc, &network);
        if applied.is_ok() && network.isolated != was_isolated {
            shared.networks.known.lock().entry(alloc).and_modify(|known| known.isolated = network.isolated);
            shared.db.put_network(alloc, Some(&network));
            has_changed = true;
        }
        results.push(applied);
    }

    if has_changed {
        results.push(shared.networks.write_rules(&shared.config.network));
    }
    results.into_iter().collect()
}

/// Sets, changes or removes the guard of a network. Blocks for milliseconds if there is anything to do.
pub(super) fn apply(shared: &Shared, alloc: AllocId, network: &Network) -> io::Result<()> {
    let Some(context) = shared.allocs.context(alloc).filter(|_| network.namespace.is_some()) else {
        return Ok(());
    };
    let text = match Guard::of(shared, &context, network) {
        Some(guard) => guard.text(),
        None if network.address.is_some() => format!("{REMOVAL}{TRACKING}"),
        None => REMOVAL.to_owned(),
    };
    if shared.networks.guards.lock().get(&alloc).map_or(REMOVAL, |(applied, _)| applied) == text {
        return Ok(());
    }

    let namespace = network.open_namespace()?.ok_or_else(|| io::Error::other("its namespace is gone"))?;
    host::inside(&namespace, || rules::load(&text))?;
    shared.networks.guards.lock().insert(alloc, (text, Instant::now()));
    Ok(())
}

/// The traffic that a guarded network accepts.
struct Guard {
    /// Its published ports, as it sees them.
    published: BTreeSet<u16>,
    /// Further rules that accept.
    exceptions: Vec<String>,
}

impl Guard {
    fn of(shared: &Shared, context: &AllocContext, network: &Network) -> Option<Self> {
        let exceptions = match (network.meshed, network.isolated) {
            (true, _) => for_checks(shared, context, network),
            (false, true) => for_namespace(shared, context, network),
            (false, false) => return None,
        };
        Some(Self { published: published_ports(context).iter().map(inner_port).collect(), exceptions })
    }

    fn text(&self) -> String {
        let published =
            set(&self.published).map(|ports| format!("meta l4proto {{ tcp, udp }} th dport {ports}"));
        let accepted: Vec<String> =
            published.iter().chain(&self.exceptions).map(|rule| format!("    {rule} accept\n")).collect();
        format!(
            "{REMOVAL}table inet nomad_guard {{
  chain input {{ type filter hook input priority 0; policy drop;
    iifname \"lo\" accept
    ct direction reply accept
    ct state related accept
    icmpv6 type {{ nd-neighbor-solicit, nd-neighbor-advert, nd-router-advert }} accept
{}  }}
}}
",
            accepted.concat()
        )
    }
}

/// Lets the host reach the ports that checks probe at the allocation's own address.
fn for_checks(shared: &Shared, context: &AllocContext, network: &Network) -> Vec<String> {
    let group = context.task_group().filter(|_| network.address.is_some());
    let services = group
        .into_iter()
        .flat_map(|group| group.services.iter().chain(group.tasks.iter().flat_map(|task| &task.services)));

    let mut ports = BTreeSet::<u16>::new();
    for (service, check) in
        services.flat_map(|service| service.checks.iter().map(move |check| (service, check)))
    {
        let mode = if check.address_mode.is_empty() { &service.address_mode } else { &check.address_mode };
        if matches!(mode.known(), Some(AddressMode::Alloc | AddressMode::Driver)) {
            let label = if check.port_label.is_empty() { &service.port_label } else { &check.port_label };
            ports.extend(label.parse::<u16>());
        }
    }
    let gateway = shared.config.network.gateway();
    set(&ports).map(|ports| format!("ip saddr {gateway} tcp dport {ports}")).into_iter().collect()
}

/// Lets the host and the other networks of the namespace in.
fn for_namespace(shared: &Shared, context: &AllocContext, network: &Network) -> Vec<String> {
    let settings = &shared.config.network;
    let is_peer =
        |alloc: &AllocId| namespace_of(shared, *alloc).is_some_and(|name| *name == *context.job.namespace);
    let peers: BTreeMap<_, _> =
        shared.networks.all().into_iter().filter(|(alloc, _)| is_peer(alloc)).collect();

    // Networks that an earlier release made have random MAC addresses.
    let mut addresses: BTreeSet<Ipv4Addr> =
        peers.values().filter(|peer| peer.team.is_none()).filter_map(|peer| peer.address).collect();
    addresses.insert(settings.gateway());

    let mut rules = vec![format!("iifname != \"{INNER}\"")];
    rules.extend(set(&addresses).map(|addresses| format!("ip saddr {addresses}")));
    rules.extend(settings.gateway_v6().map(|(gateway, _)| format!("ip6 saddr {gateway}")));
    rules.extend(network.team.or_else(|| peers.values().find_map(|peer| peer.team)).map(|team| {
        let [first, high, low, ..] = mac(team, Ipv4Addr::UNSPECIFIED);
        format!("ether saddr & ff:ff:ff:00:00:00 == {first:02x}:{high:02x}:{low:02x}:00:00:00")
    }));
    rules
}

/// Returns an anonymous set; `None` if it would be empty, which nft refuses.
fn set(elements: &BTreeSet<impl Display>) -> Option<String> {
    let elements: Vec<String> = elements.iter().map(ToString::to_string).collect();
    (!elements.is_empty()).then(|| format!("{{ {} }}", elements.join(", ")))
}
