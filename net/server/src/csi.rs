//! Claims of clients on CSI volumes, and the sealed secrets of volumes.
//!
//! Limits: an answer waits at most [`LONGEST_WAIT`] for a volume to be published.

use std::time::Duration;

use model::{AllocId, CsiClaim, NodeId};
use state::apply::CsiCommand;
use state::tables::CsiKey;
use state::watch::WatchKey;
use state::{Command, Snapshot, Table};
use tokio::time::{Instant, timeout_at};

use crate::clients::ClientContext;
use crate::keys::{KeyError, unseal_items};
use crate::peers::Local;

/// After this long a client is told what it is waiting for.
const LONGEST_WAIT: Duration = Duration::from_secs(2);

/// Tells a node whether one of its allocations may mount a volume.
pub(crate) async fn claim(context: &ClientContext, node: NodeId, alloc: AllocId, id: &str) -> CsiClaim {
    // A server that is cut off must not grant a volume that has moved to another node since.
    let barrier = tokio::time::timeout(LONGEST_WAIT, context.calls.consensus.barrier(raft::Barrier::Lease));
    if !matches!(barrier.await, Ok(Ok(_))) {
        return CsiClaim::Waiting("the servers have no leader".to_owned());
    }
    let deadline = Instant::now() + LONGEST_WAIT;
    let topics = [Table::CsiVolumes, Table::Allocs].map(WatchKey::Table);
    loop {
        let state = context.store.snapshot();
        let mut claim = control::csi::claim(&state, node, alloc, id);
        if let CsiClaim::Granted(grant) = &mut claim
            && let Some(sealed) = &state.csi().details(&grant.volume).secrets
        {
            match unseal_items(&context.calls.local.keyring, &grant.volume.secrets_key(), sealed) {
                Ok(secrets) => grant.secrets.0 = secrets,
                Err(error) => claim = CsiClaim::Waiting(format!("its secrets cannot be read: {error}")),
            }
        }
        if !matches!(claim, CsiClaim::Waiting(_)) || Instant::now() >= deadline {
            return claim;
        }
        let _ = timeout_at(deadline, context.watchers.changed(&context.store, &state, &topics)).await;
    }
}

/// Seals the secrets of a volume with the active root key.
pub(crate) async fn reseal(local: &Local, state: &Snapshot, key: CsiKey) -> Result<(), KeyError> {
    let Some(volume) = state.csi().volume(&key.0, &key.1) else { return Ok(()) };
    let Some(before) = state.csi().details(volume).secrets.clone() else { return Ok(()) };
    let active = state.active_root_key().ok_or(KeyError::NoKey)?.id;
    let about = volume.secrets_key().to_string();
    let after = local.keyring.seal(active, &about, &local.keyring.unseal(&about, &before)?)?;
    let command = CsiCommand::Reseal { volume: key, before: Box::new(before), after: Box::new(after) };
    local.propose(Command::Csi(command)).await?;
    Ok(())
}
