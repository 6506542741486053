//! Services and checks in the terms of Consul's agent API.

use std::collections::BTreeMap;
use std::net::Ipv6Addr;

use connector::Trust;
use model::Name;
use serde_json::{Map, Value, json};
use sha2::{Digest as _, Sha256};

use super::check::{CheckKind, CheckSpec};
use crate::shared::consul::{ConsulService, ProbeResult, Status, WantedCheck};

/// Says in the metadata of a service which node it is from.
pub(super) const NODE: &str = "nomadctl-node";

/// Begins the ids of the checks that Consul runs. Those of TTL checks are bare SHA-256 digests.
const PROBE_PREFIX: &str = "_nomad-check-";

/// Fields of a check that Consul refuses before 1.11.
const NEWER_FIELDS: [&str; 2] = ["FailuresBeforeWarning", "TLSServerName"];

/// Describes a check for Consul.
pub(super) fn wanted_check(spec: &CheckSpec) -> WantedCheck {
    let probe = probe(spec);
    // Under an id that it knows, Consul keeps the last result, and even the timer of a TTL check that is replaced.
    let id = match &probe {
        Some(probe) => {
            let digest = Sha256::digest(json!([&*spec.id, probe]).to_string());
            format!("{PROBE_PREFIX}{}", hex::encode(digest)).into()
        }
        None => Name::clone(&spec.id),
    };

    WantedCheck {
        id,
        name: Name::clone(&spec.name),
        counts: spec.counts,
        initial: Status::from_word(&spec.initial),
        notes: Name::clone(&spec.notes),
        period: spec.interval + spec.timeout,
        probe,
    }
}

fn probe(spec: &CheckSpec) -> Option<Map<String, Value>> {
    let (mut probe, address, tls) = match &spec.kind {
        CheckKind::Tcp(address) => (json!({ "TCP": address }), address, &None),
        CheckKind::Http { address, method, path, headers, body, tls, .. } => {
            let url = format!("{}://{address}{path}", if tls.is_some() { "https" } else { "http" });
            let mut by_name: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
            for (name, value) in headers {
                // Consul recognises `Host` only in this spelling.
                let name = if name.eq_ignore_ascii_case("host") { "Host" } else { name.as_str() };
                by_name.entry(name).or_default().push(value);
            }
            (json!({ "HTTP": url, "Method": method, "Header": by_name, "Body": body }), address, tls)
        }
        CheckKind::Grpc { address, service, tls } => {
            (json!({ "GRPC": format!("{address}/{service}"), "GRPCUseTLS": tls.is_some() }), address, tls)
        }
        CheckKind::Script(_) | CheckKind::Unsupported(_) => return None,
    };

    if let Some(tls) = tls {
        let (host, _) = split_address(address, 0);
        probe["TLSSkipVerify"] = json!(tls.trust == Trust::Unverified);
        probe["TLSServerName"] = json!(tls.server_name.as_ref().filter(|name| **name != host));
    }

    let (successes, failures) = spec.turns_after;
    probe["Interval"] = json!(format!("{}ms", spec.interval.as_millis()));
    probe["Timeout"] = json!(format!("{}ms", spec.timeout.as_millis()));
    probe["SuccessBeforePassing"] = json!((successes > 1).then_some(successes));
    probe["FailuresBeforeCritical"] = json!((failures > 1).then_some(failures));
    probe["FailuresBeforeWarning"] = json!(spec.warns_after.filter(|warns_after| *warns_after < failures));

    let mut fields = std::mem::take(probe.as_object_mut()?);
    fields.retain(|_, value| !value.is_null() && *value != "");
    Some(fields)
}

/// Builds the body of a registration. New checks start with the `inherited` status, if there is one.
pub(super) fn definition(wanted: &ConsulService, node: &str, inherited: Option<Status>) -> Value {
    let check = |check: &WantedCheck| {
        let ttl = || json!({ "TTL": format!("{}s", check.ttl().as_secs()) });
        let mut fields = check.probe.clone().map_or_else(ttl, Value::Object);
        fields["CheckID"] = json!(&*check.id);
        fields["Name"] = json!(&*check.name);
        fields["Notes"] = json!(&*check.notes);
        fields["Status"] = json!(inherited.unwrap_or(check.initial).as_str());
        fields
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
        "TaggedAddresses": rest.addresses.iter().map(address).collect::<Map<_, _>>(),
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

/// Removes the fields that an old Consul does not know from a registration. Returns whether it had any.
pub(super) fn remove_newer_fields(definition: &mut Value) -> bool {
    let mut removed = false;
    for check in definition["Checks"].as_array_mut().into_iter().flatten().filter_map(Value::as_object_mut) {
        for field in NEWER_FIELDS {
            removed |= check.remove(field).is_some();
        }
    }
    removed
}

/// Finds, in the agent's list of checks, those that a client has registered for a service.
pub(super) fn own_checks<'a>(service: &str, listed: &'a Value) -> Vec<(&'a str, Status)> {
    let is_digest = |id: &str| id.len() == 64 && id.bytes().all(|byte| byte.is_ascii_hexdigit());

    let checks = listed.as_object().into_iter().flatten();
    checks
        .filter(|(id, check)| check["ServiceID"] == service && is_digest(id.trim_start_matches(PROBE_PREFIX)))
        .map(|(id, check)| (id.as_str(), result_of(check).status))
        .collect()
}

/// Reads an entry of the agent's list of checks.
pub(super) fn result_of(check: &Value) -> ProbeResult {
    let text = |field: &str| check[field].as_str().unwrap_or_default();
    ProbeResult { status: Status::from_word(text("Status")), output: text("Output").to_owned() }
}

/// Finds the status code in an output such as `HTTP GET http://host/: 200 OK`.
pub(super) fn status_code(output: &str) -> Option<u16> {
    output.strip_prefix("HTTP ")?.split_once(": ")?.1.get(..3)?.parse().ok()
}

/// Splits `host:port`, where the port is optional.
pub(super) fn split_address(address: &str, default_port: u16) -> (String, u16) {
    let parts = address.rsplit_once(':').filter(|_| address.parse::<Ipv6Addr>().is_err());
    let parts = parts.and_then(|(host, port)| Some((host, port.parse().ok()?)));
    let (host, port) = parts.unwrap_or((address, default_port));
    (host.trim_matches(['[', ']']).to_owned(), port)
}
