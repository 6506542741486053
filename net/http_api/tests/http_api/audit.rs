//! The audit log: who asked what, without secrets, and what happens when it cannot be written.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use axum::body::Body;
use axum::extract::Request;
use http_api::ApiConfig;
use http_api::audit::{Audit, AuditFilter, AuditSettings};
use serde_json::Value;
use telemetry::log::FileSettings;
use tower::ServiceExt as _;
use wire::http::ListenerKind;

use crate::agent::api_of;

/// Asks an API that records requests in a file; returns the status.
async fn ask(file: &Path, enforced: bool, filters: Vec<AuditFilter>, uri: &str) -> u16 {
    let file = FileSettings {
        path: file.to_owned(),
        max_bytes: 0,
        max_age: Duration::MAX,
        max_files: 0,
        mode: 0o600,
    };
    let audit = Audit::open(AuditSettings { file, enforced, filters }, 7).unwrap();
    let config = ApiConfig { audit: Some(Arc::new(audit)), ..ApiConfig::default() };
    let request = Request::get(uri).header("x-nomad-token", "5ec2e7").header("user-agent", "test");
    let mut request = request.body(Body::empty()).unwrap();
    request.extensions_mut().insert(ListenerKind::Unix);
    api_of(config, None).oneshot(request).await.unwrap().status().as_u16()
}

#[tokio::test]
async fn a_request_leaves_a_line_before_and_after_and_no_secret() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("audit/audit.log");
    assert_eq!(ask(&file, true, Vec::new(), "/v1/who?prefix=a&token=5ec2e7").await, 200);
    assert_eq!(ask(&file, true, Vec::new(), "/v1/nobody").await, 404);
    let text = std::fs::read_to_string(&file).unwrap();
    assert!(!text.contains("5ec2e7"), "{text}");
    let lines: Vec<Value> = text.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    let told: Vec<String> = lines
        .iter()
        .map(|line| {
            let payload = &line["payload"];
            format!(
                "{} {} {}",
                payload["stage"], payload["request"]["endpoint"], payload["response"]["status_code"]
            )
        })
        .collect();
    let expected = [
        r#""OperationReceived" "/v1/who?prefix=a&token=redacted" null"#,
        r#""OperationComplete" "/v1/who?prefix=a&token=redacted" 200"#,
        r#""OperationReceived" "/v1/nobody" null"#,
        r#""OperationComplete" "/v1/nobody" 404"#,
    ];
    assert_eq!(told, expected);
    assert_eq!(lines[0]["payload"]["id"], lines[1]["payload"]["id"]);
    assert_eq!(lines[0]["payload"]["request"]["request_meta"]["user_agent"], "test");
}

#[tokio::test]
async fn a_request_that_cannot_be_recorded_is_refused_if_it_has_to_be() {
    // A file that exists and takes nothing.
    let full = Path::new("/dev/full");
    assert_eq!(ask(full, true, Vec::new(), "/v1/who").await, 500);
    assert_eq!(ask(full, false, Vec::new(), "/v1/who").await, 200);
    let all = |text: &str| vec![text.to_owned()];
    let filter = AuditFilter { endpoints: all("/v1/*"), stages: all("*"), operations: all("GET") };
    assert_eq!(ask(full, true, vec![filter], "/v1/who").await, 200);
}

#[tokio::test]
async fn the_completed_request_has_the_namespace_of_its_object() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("audit.log");
    assert_eq!(ask(&file, true, Vec::new(), "/v1/who?namespace=blue&object_in=red").await, 403);
    let text = std::fs::read_to_string(&file).unwrap();
    let complete: Value = serde_json::from_str(text.lines().nth(1).unwrap()).unwrap();
    assert_eq!(complete["payload"]["request"]["namespace"]["id"], "red");
}
