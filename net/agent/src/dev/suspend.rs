//! Suspension of a persistent cluster: before its tasks are stopped, it records what the next start must run again.
//!
//! Limits: a region without a leader cannot record anything, and is given up after [`TIMEOUT`].

use std::time::{Duration, SystemTime};

use control::EvalIds;
use control::request::{interrupt_batch_work, redeploy_services};
use model::Timestamp;
use server::Server;
use state::{Command, State};

const TIMEOUT: Duration = Duration::from_secs(10);
const RETRY_INTERVAL: Duration = Duration::from_millis(50);

/// Suspends the region of these servers, whose workers must be off.
pub(super) async fn suspend(servers: &[&Server]) {
    let record = async {
        commit(servers, redeploy_services).await;
        commit(servers, interrupt_batch_work).await;
    };
    if tokio::time::timeout(TIMEOUT, record).await.is_err() {
        tracing::warn!("there is no leader, so interrupted work may not run again at the next start");
    }
}

/// Proposes the command of a request, if it has one, until a leader accepts it.
pub(super) async fn commit(
    servers: &[&Server],
    request: impl Fn(&State, Timestamp, &mut EvalIds) -> Option<Command>,
) {
    let mut ids = EvalIds::new(uuid::Uuid::new_v4().as_u128());
    loop {
        if let Some(leader) = servers.iter().find(|server| server.is_leader()) {
            let Some(command) = request(&leader.snapshot(), SystemTime::now().into(), &mut ids) else {
                return;
            };
            if leader.propose(None, command).await.is_ok_and(|applied| applied.reply.is_ok()) {
                return;
            }
        }
        tokio::time::sleep(RETRY_INTERVAL).await;
    }
}
