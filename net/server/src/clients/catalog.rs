//! Streaming the catalog to a client.

use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use control::catalog_watch::{CatalogWatch, TABLES};
use keyring::Keyring;
use model::catalog::{CatalogChange, CatalogPush, MAX_CATALOG_NAMESPACES};
use model::link::ServerMessage;
use model::{MeshRoot, Name, NodeId, RootKeyId, RootKeyState};
use state::State;
use state::watch::WatchKey;
use wire::frame::{Refusal, ResponseSender};
use wire::with_causes;

use super::ClientContext;
use crate::protocol::FromServer;

/// The shortest time between two pushes to one client.
const LEAST_PAUSE: Duration = Duration::from_millis(50);
/// The pause grows with the streams, so that a server makes at most 5,000 pushes a second.
const PAUSE_PER_STREAM: Duration = Duration::from_micros(200);
/// The time between two looks for what changes no watched table: a root key that arrives, or the node's allocations.
const POLL: Duration = Duration::from_secs(1);

/// The number of catalog streams of a server.
#[derive(Default)]
pub(crate) struct CatalogStreams(AtomicU32);

struct Counted<'a>(&'a CatalogStreams);

impl CatalogStreams {
    fn enter(&self) -> Counted<'_> {
        self.0.fetch_add(1, Ordering::Relaxed);
        Counted(self)
    }

    fn pause(&self) -> Duration {
        (PAUSE_PER_STREAM * self.0.load(Ordering::Relaxed)).max(LEAST_PAUSE)
    }
}

impl Drop for Counted<'_> {
    fn drop(&mut self) {
        self.0.0.fetch_sub(1, Ordering::Relaxed);
    }
}

/// Sends the catalog and its changes until the stream ends.
pub(super) async fn stream(
    context: &ClientContext,
    node: NodeId,
    namespaces: &[Name],
    answer: &mut ResponseSender<FromServer>,
) -> Result<(), Refusal> {
    if namespaces.len() > MAX_CATALOG_NAMESPACES {
        return Err(Refusal::new(400, format!("more than {MAX_CATALOG_NAMESPACES} namespaces")));
    }
    // A server that is behind would bring back instances that are gone, and intentions that were replaced.
    let barrier = context.calls.consensus.barrier(raft::Barrier::Lease).await;
    barrier.map_err(|error| Refusal::new(503, with_causes(&error)))?;

    let _counted = context.catalogs.enter();
    let (keyring, keys) = (&context.calls.local.keyring, TABLES.map(WatchKey::Table));
    let mut watch = CatalogWatch::new(node, namespaces);
    let mut changes = vec![CatalogChange::NoConsul(context.no_consul)];
    let mut sent_roots = Vec::new();
    loop {
        let state = context.store.snapshot();
        changes.extend(watch.next(&state));
        let held = held_keys(&state, keyring);
        if held != sent_roots && held.iter().any(|(_, is_active)| *is_active) {
            changes.push(CatalogChange::Roots(roots(keyring, &held)));
            sent_roots = held;
        }

        if !changes.is_empty() {
            for push in CatalogPush::pieces(std::mem::take(&mut changes)) {
                if answer.send(&FromServer(ServerMessage::Catalog(push))).await.is_err() {
                    return Ok(());
                }
            }
        }

        tokio::time::sleep(context.catalogs.pause()).await;
        tokio::select! {
            () = context.watchers.changed(&context.store, &state, &keys) => {}
            () = tokio::time::sleep(POLL), if watch.withholds_any() || sent_roots.len() < state.root_keys().count() => {}
        }
    }
}

/// Returns the root keys that this server has, each with whether it is the active one.
fn held_keys(state: &State, keyring: &Keyring) -> Vec<(RootKeyId, bool)> {
    let held = state.root_keys().filter(|key| keyring.holds(key.id));
    held.map(|key| (key.id, key.state == RootKeyState::Active)).collect()
}

fn roots(keyring: &Keyring, keys: &[(RootKeyId, bool)]) -> Vec<MeshRoot> {
    let root = |&(key, active): &(RootKeyId, bool)| {
        Some(MeshRoot { key, active, certificate: keyring.mesh_root(key).ok()? })
    };
    keys.iter().filter_map(root).collect()
}
