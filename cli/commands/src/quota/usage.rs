//! Usage of a quota, asked of every region that has a limit.

use std::collections::BTreeMap;

use api::view::{QuotaUsageView, QuotaView};
use api::{Client, Reply};

/// The answers of regions by name, and why others gave none.
#[derive(Debug, Default)]
pub(super) struct Usages {
    pub(super) found: BTreeMap<String, Reply<QuotaUsageView>>,
    pub(super) failed: BTreeMap<String, String>,
}

/// Asks every region that the quota names.
pub(super) async fn usages(client: &Client, quota: &QuotaView) -> Usages {
    let mut usages = Usages::default();
    for region in quota.limits.iter().map(|limit| limit.region.clone()) {
        match client.scoped(Some(&region), None).quotas().usage(&quota.name).await {
            Ok(usage) => _ = usages.found.insert(region, usage),
            Err(error) => _ = usages.failed.insert(region, error.to_string()),
        }
    }
    usages
}
