//! TCP relays from the gateway of a Docker network to the same port on the host's loopback.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::net::Ipv4Addr;
use std::time::Duration;

use docker::dev::HostAccess;
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;

use crate::background::Background;

/// Further connections to one port are closed at once.
const MAX_CONNECTIONS: usize = 4_096;
const ACCEPT_RETRY: Duration = Duration::from_millis(100);

/// The relays of one client, by gateway and port.
#[derive(Default)]
pub(super) struct Relays(BTreeMap<(HostAccess, u16), Background>);

impl Relays {
    /// Opens those that are missing, and closes all others.
    pub(super) async fn set(&mut self, wanted: BTreeSet<(HostAccess, u16)>) {
        self.0.retain(|key, _| wanted.contains(key));
        for key @ (gateway, port) in wanted {
            // If the port is taken, its task listens there itself.
            if !self.0.contains_key(&key)
                && let Ok(listener) = TcpListener::bind((gateway.address(), port)).await
            {
                self.0.insert(key, Background::spawn(serve(listener, gateway, port)));
            }
        }
    }
}

async fn serve(listener: TcpListener, gateway: HostAccess, port: u16) {
    let mut connections = JoinSet::new();
    loop {
        let Ok((caller, peer)) = listener.accept().await else {
            tokio::time::sleep(ACCEPT_RETRY).await;
            continue;
        };
        while connections.try_join_next().is_some() {}

        // Other networks, and hosts on the same link, can also send to the gateway's address.
        if gateway.is_neighbour(peer.ip()) && connections.len() < MAX_CONNECTIONS {
            connections.spawn(relay(caller, port));
        }
    }
}

async fn relay(mut caller: TcpStream, port: u16) -> io::Result<()> {
    let mut service = TcpStream::connect((Ipv4Addr::LOCALHOST, port)).await?;
    caller.set_nodelay(true)?;
    service.set_nodelay(true)?;
    tokio::io::copy_bidirectional(&mut caller, &mut service).await.map(drop)
}
