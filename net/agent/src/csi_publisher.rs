//! The leader's loop that publishes CSI volumes to the nodes that need them, and unpublishes them afterwards.
//!
//! Limits: [`MAX_RUNNING`] steps at a time, one for each volume. A failed step is retried for as long as the state calls
//! for it.

use std::collections::{BTreeMap, HashSet};
use std::mem::{Discriminant, discriminant};
use std::sync::Arc;
use std::time::Duration;

use control::csi::{Step, steps};
use futures::future::BoxFuture;
use http_api::csi::{Attempt, advance};
use http_api::{Backend, Position, Watch};
use model::{NodeId, csi_backoff};
use state::tables::CsiKey;
use state::watch::WatchKey;
use state::{State, Table};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};

use crate::backend::AgentBackend;

/// Steps that run at the same time.
const MAX_RUNNING: usize = 64;
/// Time between two checks of the leadership, and of the steps to retry.
const TICK: Duration = Duration::from_millis(200);
/// After a scan the loop rests this many times as long, which bounds its share of a busy leader.
const REST: u32 = 20;
/// Steps depend on these tables. Without volumes only the first matters.
const TABLES: [Table; 4] = [Table::CsiVolumes, Table::Allocs, Table::Nodes, Table::Jobs];

/// A step that has been tried.
struct Tried {
    step: Discriminant<Step>,
    failures: u32,
    again_at: Instant,
}

#[derive(Default)]
struct Publisher {
    /// Each returns its volume, its node and whether it succeeded.
    running: JoinSet<(CsiKey, NodeId, bool)>,
    busy: HashSet<CsiKey>,
    tried: BTreeMap<(CsiKey, NodeId), Tried>,
}

/// Runs as long as the server does.
pub(crate) fn run(backend: Arc<AgentBackend>) -> BoxFuture<'static, ()> {
    Box::pin(async move {
        let topics = TABLES.map(WatchKey::Table);
        loop {
            let state = backend.snapshot();
            if state.csi().volumes().next().is_none() {
                // The timeout lets go of the old snapshot.
                let _ = tokio::time::timeout(TICK * 50, backend.changed(&state, &topics[..1])).await;
                continue;
            }
            drop(state);
            Publisher::default().lead(&backend, &topics).await;
            backend.report(model::ConditionKind::Volume, "csi", None);
            sleep(TICK).await;
        }
    })
}

impl Publisher {
    /// Works while this server leads. Steps that are still running are then cancelled.
    fn lead<'a>(mut self, backend: &'a Arc<AgentBackend>, topics: &'a [WatchKey]) -> BoxFuture<'a, ()> {
        Box::pin(async move {
            let mut scanned = None;
            while backend.position() == Position::Leader {
                let (state, started) = (backend.snapshot(), Instant::now());
                if scanned.replace(state.index) != Some(state.index) || !self.tried.is_empty() {
                    self.start_steps(backend, &state);
                    sleep(started.elapsed().saturating_mul(REST).min(TICK * 5)).await;
                }
                let failing = self.tried.values().filter(|tried| tried.failures > 0).count();
                let failure = (failing > 0).then(|| format!("{failing} of the CSI volumes cannot be published or unpublished; the leader's log has the reasons"));
                backend.report(model::ConditionKind::Volume, "csi", failure);
                let mut ended = tokio::select! {
                    biased;
                    Some(ended) = self.running.join_next() => Some(ended),
                    () = backend.changed(&state, topics) => None,
                    () = sleep(TICK) => None,
                };
                while let Some(outcome) = ended {
                    // A step that panicked has not said which volume is free again: start afresh.
                    let Ok((volume, node, succeeded)) = outcome else { return };
                    self.busy.remove(&volume);
                    if let Some(tried) = self.tried.get_mut(&(volume, node)).filter(|_| !succeeded) {
                        tried.failures = tried.failures.saturating_add(1);
                        tried.again_at = Instant::now() + csi_backoff(tried.failures);
                    }
                    ended = self.running.try_join_next();
                }
            }
        })
    }

    fn start_steps(&mut self, backend: &Arc<AgentBackend>, state: &State) {
        let (mut before, now) = (std::mem::take(&mut self.tried), Instant::now());
        for volume in state.csi().volumes() {
            for (node, step) in steps(state, volume) {
                let (key, step) = ((volume.key(), node), discriminant(&step));
                let tried = before.remove(&key).filter(|tried| tried.step == step);
                self.tried.insert(key, tried.unwrap_or(Tried { step, failures: 0, again_at: now }));
            }
        }
        // The longest wait goes first, so that steps which keep failing cannot starve the others.
        let mut due: Vec<_> = self.tried.iter().filter(|(_, tried)| tried.again_at <= now).collect();
        due.sort_by_key(|(_, tried)| tried.again_at);
        for ((volume, node), tried) in due {
            if self.running.len() < MAX_RUNNING && self.busy.insert(volume.clone()) {
                self.running.spawn(take_step(Arc::clone(backend), volume.clone(), *node, tried.failures));
            }
        }
    }
}

async fn take_step(
    backend: Arc<AgentBackend>,
    volume: CsiKey,
    node: NodeId,
    failures: u32,
) -> (CsiKey, NodeId, bool) {
    let _lock = backend.volume_locks.lock(&volume).await;
    let outcome = advance(&*backend, &volume, node, Attempt { failures, force: false }).await;
    if let Err(error) = &outcome
        && failures.is_power_of_two()
    {
        let (namespace, volume) = &volume;
        tracing::warn!(%namespace, %volume, %node, error = error.text(), "cannot publish or unpublish a CSI volume yet");
    }
    (volume, node, outcome.is_ok())
}
