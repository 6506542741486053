//! Upkeep of the history: writing its queue, and copying from other servers what this one has not seen.

use std::sync::Arc;
use std::time::Duration;

use history_store::HistoryStore;
use model::{ConditionKind, JumpDetector};
use tokio::time::sleep;

use crate::leader_call::Calls;
use crate::levels;
use crate::protocol::{PeerRequest, PeerResponse};
use crate::seed::clocks;

/// The feature level of servers that keep a history.
const LEVEL: u8 = 2;
const WRITE_INTERVAL: Duration = Duration::from_secs(1);
/// The pauses between two searches for the same holes, which nobody may ever fill.
const SHORTEST_PAUSE: Duration = Duration::from_secs(1);
const LONGEST_PAUSE: Duration = Duration::from_mins(5);
/// The holes that one request names.
const MAX_HOLES: usize = 256;

/// Runs some work on the history beside the runtime; none if that is shutting down.
pub(crate) async fn on_disk<T: Send + 'static>(
    history: &Arc<HistoryStore>,
    work: impl FnOnce(&HistoryStore) -> T + Send + 'static,
) -> Option<T> {
    let history = Arc::clone(history);
    tokio::task::spawn_blocking(move || work(&history)).await.ok()
}

/// Ends with the server.
pub(crate) async fn run(calls: Calls, history: Arc<HistoryStore>) {
    let write = async {
        // The host may have been started with a wrong date.
        let mut jumps = JumpDetector::default();
        jumps.suspect(clocks());
        loop {
            sleep(WRITE_INTERVAL).await;
            let now = clocks();
            jumps.observe(now);
            on_disk(&history, move |history| history.maintain(now.date, jumps.trust())).await;
            let failure = history.failure().map(|error| format!("the history cannot be written: {error}"));
            calls.local.conditions.report(ConditionKind::History, "", failure);
        }
    };
    tokio::join!(write, fill_holes(&calls, &history));
}

async fn fill_holes(calls: &Calls, history: &Arc<HistoryStore>) {
    let (mut searched, mut waited, mut pause) = (Vec::new(), Duration::ZERO, SHORTEST_PAUSE);
    loop {
        sleep(SHORTEST_PAUSE).await;
        waited += SHORTEST_PAUSE;
        let holes = on_disk(history, HistoryStore::holes).await.unwrap_or_default();
        if holes.is_empty() || (holes == searched && waited < pause) {
            continue;
        }

        pause = if holes == searched { (pause * 2).min(LONGEST_PAUSE) } else { SHORTEST_PAUSE };
        (searched, waited) = (holes, Duration::ZERO);
        for member in
            calls.consensus.status().members.iter().filter(|other| other.member.id != calls.consensus.id())
        {
            if levels::ask(calls, member).await.is_some_and(|level| level >= LEVEL) {
                let address = calls.local.book.address_of(&member.member);
                while copy_excerpt(calls, history, &address).await.is_some() {}
            }
        }
    }
}

/// Fills a part of a hole from another server; none if that has nothing more to give.
async fn copy_excerpt(calls: &Calls, history: &Arc<HistoryStore>, address: &str) -> Option<()> {
    let holes = on_disk(history, HistoryStore::holes).await.filter(|holes| !holes.is_empty())?;
    let request = PeerRequest::History(holes.iter().take(MAX_HOLES).copied().collect());
    let Ok(PeerResponse::History(Some(excerpt))) = calls.peer(address, &request).await else { return None };

    let left = on_disk(history, move |history| {
        history.fill(&excerpt);
        history.holes()
    });
    (left.await? != holes).then_some(())
}
