//! Probe of the path from tasks to the client's DNS server. Where the host's firewall blocks it, queries are sent on to a resolver
//! outside, so that only the names of services are lost.
//!
//! Limits: one task on the bridge and one container in an engine's network speak for all; only UDP is tried.

use std::fs::File;
use std::io;
use std::net::{IpAddr, Ipv4Addr, SocketAddr, UdpSocket};
use std::sync::Arc;
use std::time::Duration;

use model::ConditionKind;
use sandbox::network as host;

use super::{files, forward};
use crate::dns;
use crate::shared::Shared;
use crate::shared::networks::DnsDetour;

/// Asks for `probe.service.nomad`, which the server answers by itself.
const QUERY: &[u8] = b"\0\x01\0\0\0\x01\0\0\0\0\0\0\x05probe\x07service\x05nomad\0\0\x01\0\x01";
const TIMEOUT: Duration = Duration::from_millis(150);
const ATTEMPTS: usize = 3;

/// Returns whether the rules have to be written again.
pub(crate) async fn check_dns_path(shared: &Arc<Shared>) -> bool {
    let on_bridge = shared.allocs.running().into_iter().find_map(|(context, _)| {
        shared
            .networks
            .of(context.id)
            .filter(|network| network.resolves && network.address.is_some())?
            .open_namespace()
            .ok()?
    });
    let namespaces = [on_bridge, namespace_of_container(shared).await];
    // The server answers nobody whom it does not know yet.
    if namespaces.iter().any(Option::is_some) && dns::publish(shared).await.is_err() {
        return false;
    }
    let owned = Arc::clone(shared);
    let detour = shared.block(move || find_detour(&owned, namespaces)).await.flatten();
    std::mem::replace(&mut *shared.networks.dns_detour.lock(), detour) != detour
}

async fn namespace_of_container(shared: &Shared) -> Option<File> {
    let (task, _) = shared.dns.containers.lock().values().next()?.clone();
    let driver = shared.allocs.context(task.alloc.parse().ok()?)?.driver(&shared.drivers, &task.task)?;
    File::open(format!("/proc/{}/ns/net", driver.pid(&task).await?)).ok()
}

fn find_detour(shared: &Shared, namespaces: [Option<File>; 2]) -> Option<DnsDetour> {
    let settings = &shared.config.network;
    let server = SocketAddr::new(settings.resolver().into(), dns::PORT);
    let [from_bridge, from_engines] =
        namespaces.map(|namespace| namespace.is_some_and(|namespace| is_blocked(&namespace, server)));

    let failure = (from_bridge || from_engines).then(|| {
        format!(
            "the host's firewall keeps tasks from their DNS server, so they cannot resolve services; add to {}: \
             ip daddr {} meta l4proto {{ tcp, udp }} th dport {} accept",
            forward::input_suspects(&settings.bridge), server.ip(), server.port()
        )
    });
    shared.conditions.report(ConditionKind::Firewall, "dns", failure.as_ref());
    failure?;
    Some(DnsDetour { to: outside_resolver(shared)?, from_bridge, from_engines })
}

/// A server that does not answer the host either is busy or down, and the firewall is not to blame.
fn is_blocked(namespace: &File, server: SocketAddr) -> bool {
    let is_dropped = || {
        let outcome = host::inside(namespace, || Ok(ask(server)));
        // Without a route, the network is being taken apart.
        matches!(outcome, Ok(Err(error)) if error.kind() != io::ErrorKind::NetworkUnreachable)
    };
    (0..ATTEMPTS).all(|_| is_dropped() && ask(server).is_ok())
}

fn ask(server: SocketAddr) -> io::Result<()> {
    let socket = UdpSocket::bind((Ipv4Addr::UNSPECIFIED, 0))?;
    socket.connect(server)?;
    socket.set_read_timeout(Some(TIMEOUT))?;
    socket.send(QUERY)?;
    socket.recv(&mut [0; 512]).map(drop)
}

fn outside_resolver(shared: &Shared) -> Option<SocketAddr> {
    match shared.config.dns.forwarders.as_slice() {
        [] => Some(SocketAddr::new(IpAddr::V4(files::outside_resolver()?), 53)),
        configured => {
            configured.iter().copied().find(|server| server.is_ipv4() && !server.ip().is_loopback())
        }
    }
}
