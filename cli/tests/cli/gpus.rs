//! GPUs in `explain`, `whatif` and `node status`.

use commands::show;
use frontend::format::Length;
use serde_json::{Value, from_value, json};

use crate::agent::Agent;
use crate::run;

fn usage() -> Value {
    json!({ "Total": 2, "Used": 1.25, "Free": 0.75, "Stranded": 0.5 })
}

/// Checks that each of `expected` is a line of `text`, however its columns are padded.
fn assert_lines(text: &str, expected: &[&str]) {
    for expected in expected {
        let found = text.lines().any(|line| line.split_whitespace().eq(expected.split_whitespace()));
        assert!(found, "{expected:?} is not in\n{text}");
    }
}

#[test]
fn an_explanation_has_the_request_the_use_and_the_term_in_words() {
    let busy = json!({ "Reason": "devices: no devices match request", "Short": 1, "Detail": "has T4 (2 of 2 in use)" });
    let view = json!({ "Groups": [{
        "Ask": { "CPU": 1, "Devices": [{ "Name": "nvidia/gpu", "Amount": 0.25 }] }, "GPUs": usage(), "NodeID": "a",
        "Nodes": [
            { "NodeID": "a", "NodeName": "n1", "Verdict": "scored", "GPUs": usage(), "DeviceLoss": 0 },
            { "NodeID": "b", "NodeName": "n2", "Verdict": "scored", "GPUs": usage(), "DeviceLoss": 0.4 },
            { "NodeID": "c", "NodeName": "n3", "Verdict": "exhausted", "Lacks": [busy] },
        ],
    }] });

    assert_lines(
        &show::explained(&from_value(view).unwrap(), Length::Short),
        &[
            "One more allocation asks for 1 MHz, 0 B memory, 0 B disk, 0.25 nvidia/gpu",
            "GPUs of the nodes checked: 1.25 used, 0.75 free (0.5 stranded)",
            "a n1 1.25 used, 0.75 free (0.5 stranded) wastes no GPU",
            "b n2 1.25 used, 0.75 free (0.5 stranded) wastes 0.4 GPUs",
            "c n3 0 not enough free devices: it has T4 (2 of 2 in use)",
        ],
    );
}

#[test]
fn a_simulation_has_rows_for_gpus_and_marks_ties() {
    let view = json!({
        "Before": { "GPUs": { "Total": 2, "Free": 2 } }, "After": { "GPUs": usage() },
        "Moves": [{ "JobID": "train", "TaskGroup": "g", "To": { "Name": "n1" }, "Tied": true }],
    });

    assert_lines(
        &show::what_if(&from_value(view).unwrap(), Length::Short),
        &[
            "train.g[0] - n1 tie",
            "GPUs 0% (0 of 2) 62% (1.25 of 2)",
            "GPUs free 2 (0 stranded) 0.75 (0.5 stranded)",
        ],
    );
}

#[test]
fn a_node_shows_its_devices_if_the_agent_can_tell() {
    const ID: &str = "83dd4500-6765-4000-8000-000000000000";
    let devices = json!([{ "Vendor": "nvidia", "Type": "gpu", "Name": "T4", "Usage": usage() }]);
    let node_status = |status: u16, flag: &str| {
        let node = json!({ "ID": ID, "NodeResources": { "Devices": [{}] } });
        let agent = Agent::start(&[
            ("GET /v1/nodes", 200, &json!([node]).to_string()),
            (&format!("GET /v1/node/{ID}"), 200, &node.to_string()),
            (&format!("GET /v1/node/{ID}/allocations"), 200, "[]"),
            (&format!("GET /v1/node/{ID}/devices"), status, &devices.to_string()),
        ]);
        let ran = run(&["node", "status", flag, "-address", &agent.address, ID]);
        assert_eq!(ran.code, 0, "{}", ran.err);
        ran.out
    };

    assert_lines(&node_status(200, "-verbose"), &["nvidia/gpu/T4 1.25/2 0.75 0.5 0"]);
    assert_eq!(node_status(200, "-json").parse::<Value>().unwrap()["AllocatedDevices"], devices);
    assert!(!node_status(404, "-verbose").contains("Allocated Devices"));
}
