//! Quotas and what is used of them.

use std::collections::BTreeMap;

use api::view::{QuotaResourcesView, QuotaUsageView, QuotaView};
use frontend::format::{KeyValue, Table};

/// Returns quotas as a table.
#[must_use]
pub fn quota_list(quotas: &[QuotaView]) -> String {
    if quotas.is_empty() {
        return "No quotas found".to_owned();
    }
    let mut table = Table::new(&["Name", "Description"]);
    for quota in quotas {
        table.row([&quota.name, &quota.description]);
    }
    table.render()
}

/// Returns a quota as blocks: what is used of each limit, and which regions gave no answer.
#[must_use]
pub fn quota(
    quota: &QuotaView,
    usages: &BTreeMap<String, QuotaUsageView>,
    failed: &BTreeMap<String, String>,
) -> String {
    let mut text = KeyValue::new()
        .add("Name", &quota.name)
        .add("Description", &quota.description)
        .add("Limits", quota.limits.len())
        .render();
    let mut limits = Table::new(&[
        "Region",
        "CPU Usage",
        "Core Usage",
        "Memory Usage",
        "Memory Max Usage",
        "Variables Usage",
        "Host Volumes Usage",
    ]);
    let mut devices = Table::new(&["Region", "Device Name", "Device Usage"]);
    let mut has_devices = false;
    for limit in &quota.limits {
        let used = usages.get(&limit.region).and_then(|usage| usage.used.get(&limit.hash));
        let used = used.map(|used| &used.region_limit);
        let (max, region) = (&limit.region_limit, &limit.region);
        let share = |number: fn(&QuotaResourcesView) -> i64| share(used.map(number), number(max));
        limits.row([
            region,
            &share(|one| one.cpu),
            &share(|one| one.cores),
            &share(|one| one.memory_mb),
            &share(|one| one.memory_max_mb),
            &share(|one| one.storage.variables_mb),
            &share(|one| one.storage.host_volumes_mb),
        ]);
        for device in &max.devices {
            has_devices = true;
            let count = used.map_or("?".to_owned(), |used| {
                let same = used.devices.iter().find(|one| one.name == device.name);
                match same.and_then(|usage| usage.share) {
                    Some(share) => share.to_string(),
                    None => same.map_or(0, |usage| usage.count).to_string(),
                }
            });
            devices.row([region, &device.name, &format!("{count} / {}", device.count)]);
        }
    }
    text.push_str(&format!("\n\nQuota Limits\n{}", limits.render()));
    if has_devices {
        text.push_str(&format!("\n\nQuota Device Limits\n{}", devices.render()));
    }
    if !failed.is_empty() {
        let block =
            failed.iter().fold(KeyValue::new(), |block, (region, problem)| block.add(region, problem));
        text.push_str(&format!("\n\nLookup Failures\n{}", block.render()));
    }
    text
}

/// Formats the usage of a limit, such as `5 / inf`; `?` if the region gave no answer.
fn share(used: Option<i64>, limit: i64) -> String {
    let used = used.map_or("?".to_owned(), |used| used.to_string());
    match limit {
        0 => format!("{used} / inf"),
        limit => format!("{used} / {}", limit.max(0)),
    }
}
