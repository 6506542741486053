//! One request as the log has it.

use http::Uri;
use serde_json::{Value, json};
use wire::http::ListenerKind;

use super::Stage;
use crate::authorize::{Access, Permit};

/// Parameters whose values say where something is, and are no secrets. Others are only named.
const PLAIN: [&str; 24] = [
    "all_at_once",
    "allocations",
    "consistent",
    "context",
    "create",
    "follow",
    "global",
    "index",
    "job",
    "job_id",
    "namespace",
    "node_id",
    "origin",
    "path",
    "per_page",
    "prefix",
    "purge",
    "region",
    "resources",
    "reverse",
    "stale",
    "task",
    "type",
    "wait",
];

/// The facts that are known about a request when it arrives.
#[derive(Clone, Debug)]
pub(super) struct Event {
    pub(super) id: String,
    pub(super) time: String,
    pub(super) method: String,
    pub(super) path: String,
    pub(super) endpoint: String,
    pub(super) namespace: String,
    pub(super) from: String,
    pub(super) agent: String,
    pub(super) auth: Value,
}

impl Event {
    /// The line of a stage; `response` says what became of the request.
    pub(super) fn line(&self, stage: Stage, now: &str, response: Option<Value>) -> String {
        let mut payload = json!({
            "id": self.id, "stage": stage.as_str(), "type": "audit", "timestamp": self.time, "version": 1,
            "auth": self.auth,
            "request": {
                "id": self.id, "operation": self.method, "endpoint": self.endpoint,
                "namespace": { "id": self.namespace },
                "request_meta": { "remote_address": self.from, "user_agent": self.agent },
            },
        });
        if let Some(response) = response {
            payload["response"] = response;
        }
        json!({ "created_at": now, "event_type": "audit", "payload": payload }).to_string()
    }
}

/// The path of a request with its query, in which only plain values are readable.
pub(super) fn endpoint(uri: &Uri) -> String {
    let Some(query) = uri.query().filter(|query| !query.is_empty()) else { return uri.path().to_owned() };
    let shown = query.split('&').map(|pair| match pair.split_once('=') {
        Some((name, _)) if !PLAIN.contains(&name) => format!("{name}=redacted"),
        _ => pair.to_owned(),
    });
    format!("{}?{}", uri.path(), shown.collect::<Vec<_>>().join("&"))
}

/// Returns the origin of a request.
pub(super) fn origin(via: &ListenerKind) -> String {
    match via {
        ListenerKind::Tcp { peer, .. } => peer.to_string(),
        ListenerKind::Unix => "unix".to_owned(),
        ListenerKind::Quic(peer) => format!("quic {}", peer.dns_name()),
    }
}

/// Describes the caller by the public parts of the token.
pub(super) fn auth(permit: Option<&dyn Permit>) -> Value {
    let Some(permit) = permit else { return json!({ "name": "Invalid Token" }) };
    match permit.access() {
        None => Value::Null,
        Some(Access { accessor, .. }) if !accessor.is_empty() => {
            json!({ "accessor_id": accessor, "management": permit.is_management() })
        }
        Some(access) => match access.permit.workload() {
            Some(task) => {
                let parts = [&task.namespace, &task.job, &task.group, &task.task].map(String::as_str);
                json!({ "accessor_id": "workload", "name": parts.join("/") })
            }
            None => json!({ "accessor_id": "anonymous", "name": "Anonymous Token" }),
        },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_that_may_be_secrets_are_not_written() {
        let shown = |uri: &str| endpoint(&uri.parse().expect("it is a URI"));
        assert_eq!(shown("/v1/jobs"), "/v1/jobs");
        assert_eq!(
            shown("/v1/jobs?prefix=web&token=abc&pretty"),
            "/v1/jobs?prefix=web&token=redacted&pretty"
        );
        let exec = "/v1/client/allocation/1/exec?task=t&command=%5B%22login%22%2C%22-p%22%2C%22secret%22%5D";
        assert_eq!(shown(exec), "/v1/client/allocation/1/exec?task=t&command=redacted");
    }
}
