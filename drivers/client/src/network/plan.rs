//! The record of a network before it is made.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

use model::{AllocId, Name, NetworkStatus, ProxyRole};
use sandbox::network::INNER;

use super::error::MakeError;
use super::request::{Mode, NetworkRequest};
use super::{ipam, team_of};
use crate::shared::Shared;
use crate::state_db::Network;
use crate::task::AllocContext;

/// Plans the network of an allocation, with an unused address. A network that is already known keeps its address.
pub(super) fn plan(
    shared: &Shared,
    context: &AllocContext,
    wanted: &NetworkRequest,
) -> Result<Network, MakeError> {
    let (settings, known) = (&shared.config.network, shared.networks.all());
    let mut used: BTreeSet<Ipv4Addr> = known.values().filter_map(|network| network.address).collect();
    // An allocation from before the DNS server may have its address.
    let has_resolver = shared.dns.is_offered && used.insert(settings.resolver());

    let is_bridged = wanted.mode == Mode::Bridge;
    let kept = known.get(&context.id).and_then(|before| before.address);
    let address = is_bridged
        .then(|| kept.or_else(|| ipam::free(settings, &used)).ok_or(MakeError::NoAddress))
        .transpose()?;

    let catalog = shared.catalog.current.borrow().namespaces.get(context.job.namespace.as_str()).cloned();
    let mut proxies = context.task_group().into_iter().flat_map(|group| group.mesh_proxies());
    Ok(Network {
        namespace: (wanted.mode != Mode::Host).then(|| shared.networks.dir.join(context.id.to_string())),
        hostname: wanted.hostname.clone(),
        address,
        ports: address.map(|address| wanted.port_maps(address)).unwrap_or_default(),
        status: address.map(|address| NetworkStatus {
            interface: Name::from(INNER),
            address: Name::from(address.to_string()),
            address_v6: Name::from(settings.v6_of(address).map(|v6| v6.to_string()).unwrap_or_default()),
        }),
        resolves: has_resolver && wanted.takes_resolver,
        team: team(shared, context, &known).filter(|_| is_bridged),
        isolated: is_bridged && (context.isolated || catalog.is_some_and(|namespace| namespace.isolated)),
        meshed: proxies.any(|proxy| matches!(proxy.role, ProxyRole::Sidecar(_))),
        ..Network::default()
    })
}

/// Returns the number of the job's namespace on this bridge: that of its other networks, or the lowest free one.
fn team(shared: &Shared, context: &AllocContext, known: &BTreeMap<AllocId, Network>) -> Option<u16> {
    let taken: BTreeSet<u16> = known.values().filter_map(|network| network.team).collect();
    team_of(shared, context).or_else(|| (1..=u16::MAX).find(|number| !taken.contains(number)))
}
