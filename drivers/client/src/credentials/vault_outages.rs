//! Outages of Vault: they are a condition while they last, and the revocations that they put off are made up for afterwards.

use std::sync::Arc;
use std::time::Duration;

use conditions::ConditionKind;
use integrations::VaultServer;

use super::tokens::revoke;
use crate::clock;
use crate::shared::Shared;

/// Time between two probes of a Vault that works.
const PROBE_EVERY: Duration = Duration::from_secs(30);
/// The same during an outage.
const RETRY: Duration = Duration::from_secs(5);

/// Follows the state of Vault, for ever.
pub(crate) async fn follow(shared: Arc<Shared>) {
    let Some(server) = &shared.vault else { return };
    loop {
        let outage = server.outage().await;
        let failure =
            outage.as_ref().map(|reason| format!("tasks get no tokens or secrets from Vault: {reason}"));
        shared.conditions.report(ConditionKind::Credentials, "vault", failure);

        let is_settled = outage.is_none() && revoke_queued(&shared, server).await;
        tokio::time::sleep(if is_settled { PROBE_EVERY } else { RETRY }).await;
    }
}

/// Works off the queue until a request fails. Returns whether none did.
async fn revoke_queued(shared: &Shared, server: &VaultServer) -> bool {
    while let Some(held) = shared.vault_revocations.first() {
        let failed = revoke(server, &held).await.is_err();
        shared.vault_revocations.update(&shared.db, |queue| {
            queue.pop_front();
            // At the back, a token that Vault keeps failing on holds up no other.
            if failed && clock::now() < held.lease.expires {
                queue.push_back(held);
            }
        });
        if failed {
            return false;
        }
    }
    true
}
