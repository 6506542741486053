//! Services and checks in the terms of Consul's agent API.

use serde_json::{Value, json};

use crate::shared::checks::{CheckResult, CheckStatus};
use crate::shared::consul::{ConsulService, WantedCheck};

/// Says in the metadata of a service which node it is from.
pub(super) const NODE: &str = "nomadctl-node";

/// Builds the body of a registration. A check without an `initial_status` starts with its latest result.
pub(super) fn definition(wanted: &ConsulService, node: &str, results: &[CheckResult]) -> Value {
    let check = |check: &WantedCheck| {
        let current = latest(check, results).map_or("critical", |(status, _)| status);
        let status = if check.initial.is_empty() { current } else { &*check.initial };
        json!({
            "CheckID": &*check.id, "Name": &*check.name, "TTL": format!("{}s", check.ttl.as_secs()), "Status": status,
            "Notes": &*check.notes,
        })
    };
    let (instance, rest) = (&wanted.instance, &wanted.rest);
    let mut meta = rest.meta.clone();
    meta.extend(
        [("external-source", "nomad"), (NODE, node)].map(|(key, value)| (key.to_owned(), value.to_owned())),
    );
    let address = |(name, (address, port)): (&String, &(String, u16))| {
        (name.clone(), json!({ "Address": address, "Port": port }))
    };
    let mut body = json!({
        "ID": &*instance.id, "Name": &*instance.name, "Tags": instance.tags.iter().map(|tag| &**tag).collect::<Vec<_>>(),
        "Address": &*instance.address, "Port": instance.port, "Meta": meta,
        "EnableTagOverride": rest.enable_tag_override,
        "TaggedAddresses": rest.addresses.iter().map(address).collect::<serde_json::Map<_, _>>(),
        "Checks": wanted.checks.iter().map(check).collect::<Vec<_>>(),
    });
    if let Some((passing, warning)) = rest.weights {
        body["Weights"] = json!({ "Passing": passing, "Warning": warning });
    }
    if !rest.kind.is_empty() {
        body["Kind"] = json!(rest.kind);
    }
    body
}

/// Returns the status and the output of a check, once it has run.
pub(super) fn latest<'a>(check: &WantedCheck, results: &'a [CheckResult]) -> Option<(&'static str, &'a str)> {
    let result = results.iter().find(|result| result.id == check.id)?;
    let status = match result.status {
        CheckStatus::Pending => return None,
        _ if result.warning => "warning",
        CheckStatus::Success => "passing",
        CheckStatus::Failure => "critical",
    };
    Some((status, &result.output))
}

/// Returns what to report for a registered check. While Consul refuses an update it has checks that no longer run: they
/// get the worst result of the service's current ones, rather than expire.
pub(super) fn status_for<'a>(
    check: &WantedCheck,
    service: &ConsulService,
    results: &'a [CheckResult],
) -> Option<(&'static str, &'a str)> {
    if service.checks.iter().any(|current| current.id == check.id) {
        return latest(check, results);
    }

    let current: Vec<_> = service.checks.iter().map(|check| latest(check, results)).collect::<Option<_>>()?;
    let worst = current.into_iter().max_by_key(|(status, _)| (*status == "critical", *status == "warning"));
    Some(worst.unwrap_or(("passing", "")))
}

/// Finds, in the agent's list of checks, those that a client once registered for a service which no longer has them.
pub(super) fn stale_checks<'a>(service: &ConsulService, listed: &'a Value) -> Vec<&'a str> {
    // Our ids are SHA-256 digests.
    let is_ours = |id: &str| id.len() == 64 && id.bytes().all(|byte| byte.is_ascii_hexdigit());
    let is_wanted = |id: &str| service.checks.iter().any(|check| *check.id == *id);

    let checks = listed.as_object().into_iter().flatten();
    let of_service = checks.filter(|(_, check)| check["ServiceID"] == *service.instance.id);
    of_service.map(|(id, _)| id.as_str()).filter(|id| is_ours(id) && !is_wanted(id)).collect()
}
