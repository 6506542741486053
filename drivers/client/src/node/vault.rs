//! Attributes of the node that describe its Vault.

use std::sync::Arc;
use std::time::Duration;

use integrations::vault_attributes;

use crate::shared::Shared;

/// Time between two requests for Vault's version.
const FINGERPRINT_EVERY: Duration = Duration::from_secs(30);

/// Keeps the node's `vault.*` attributes up to date. They stay during an outage.
pub(crate) async fn run(shared: Arc<Shared>) {
    let Some(vault) = &shared.vault else { return };
    if !shared.config.fingerprints.allows("vault") {
        return;
    }
    loop {
        if let Ok(status) = vault.status().await {
            shared.node.set_attributes(vault_attributes(&status));
        }
        tokio::time::sleep(FINGERPRINT_EVERY).await;
    }
}
