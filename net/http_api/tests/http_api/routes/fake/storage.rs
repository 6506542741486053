//! The storage of the fake's node: host volumes, and a CSI plugin that agrees to everything and remembers nothing.

use model::{ControllerCall, CsiOperation, CsiRequest, CsiResponse, CsiSnapshot, ExternalVolume};
use serde_json::{Value, json};

/// The plugin has `vol-NAME` and its snapshot `snap-NAME` for each of these.
const NAMES: [&str; 3] = ["alpha", "bravo", "spare"];

/// Answers `PUT /v1/client/volume/:action`.
pub(super) fn answer(action: &str, body: &str) -> Value {
    if action == "csi" {
        return json!({ "Ok": csi(serde_json::from_str(body).unwrap()) });
    }

    let volume: Value = serde_json::from_str(body).unwrap();
    let path = if action == "register" { &volume["HostPath"] } else { &volume["Parameters"]["path"] };
    json!({ "path": path.as_str().unwrap_or("/v/1"), "bytes": 0 })
}

/// Names are case-insensitive, so that two of them can mean the same storage.
fn csi(request: CsiRequest) -> CsiResponse {
    let volume = |name: &str| ExternalVolume {
        id: format!("vol-{}", name.to_lowercase()),
        ..ExternalVolume::default()
    };
    let snapshot = |name: &str| CsiSnapshot {
        id: format!("snap-{name}"),
        source: volume(name).id,
        ready: true,
        ..CsiSnapshot::default()
    };

    let mut response = CsiResponse::default();
    let CsiOperation::Controller(call) = request.operation else { return response };
    match *call {
        ControllerCall::Create => response.volumes.push(volume(&request.volume.name)),
        ControllerCall::CreateSnapshot { name, .. } => response.snapshots.push(snapshot(&name)),
        ControllerCall::ListVolumes { .. } => response.volumes.extend(NAMES.map(volume)),
        ControllerCall::ListSnapshots { limit: 0, .. } => response.snapshots.extend(NAMES.map(snapshot)),
        // One snapshot a page, so that a search has to follow the tokens.
        ControllerCall::ListSnapshots { token, .. } => {
            let position = token.parse().unwrap_or(0);
            response.snapshots.push(snapshot(NAMES[position]));
            if position + 1 < NAMES.len() {
                response.next_token = (position + 1).to_string();
            }
        }
        _ => {}
    }
    response
}
