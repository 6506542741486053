//! Upkeep of the rules of the bridge: dockerd that starts later, or a firewall that is loaded anew, closes what was open.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use crate::shared::Shared;

const EVERY: Duration = Duration::from_secs(30);
/// Obstacles that are remembered, so that each is told once.
const MAX_TOLD: usize = 64;

/// Looks every half a minute while allocations are on the bridge, for ever.
pub(crate) async fn run(shared: Arc<Shared>) {
    let mut told = BTreeSet::new();
    // An earlier agent may have written other rules.
    let mut anew = true;
    loop {
        let looking = {
            let _one_at_a_time = shared.networks.changing.lock().await;
            let owned = Arc::clone(&shared);
            shared.block(move || owned.networks.keep_rules(&owned.config.network, anew)).await
        };
        let obstacles = match looking {
            Some(Ok(obstacles)) => obstacles,
            Some(Err(error)) => vec![error.to_string()],
            None => return,
        };
        for obstacle in obstacles {
            if told.len() < MAX_TOLD && told.insert(obstacle.clone()) {
                let bridge = &shared.config.network.bridge;
                tracing::warn!("the host's firewall may cut off allocations on bridge {bridge}: {obstacle}");
            }
        }
        anew = false;
        tokio::time::sleep(EVERY).await;
    }
}
