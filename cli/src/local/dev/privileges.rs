//! The features of a job that a dev cluster lacks without root.

use serde_json::Value;

/// Returns a sentence for each group of a job that cannot be placed for that reason.
pub(super) fn warnings(job: &Value) -> Vec<String> {
    if rustix::process::geteuid().is_root() {
        return Vec::new();
    }
    let sentence =
        |group: &Value| Some(format!("group {} uses {}, which needs root", group["Name"], feature(group)?));
    items(&job["TaskGroups"]).filter_map(sentence).collect()
}

fn feature(group: &Value) -> Option<String> {
    if items(&group["Services"]).any(|service| !service["Connect"].is_null()) {
        return Some("the service mesh".to_owned());
    }

    let mode = group["Networks"][0]["Mode"].as_str().filter(|mode| mode.starts_with("cni/"));
    let mut drivers = items(&group["Tasks"]).filter_map(|task| task["Driver"].as_str());
    let driver = drivers.find(|driver| matches!(*driver, "exec" | "java"));
    mode.map(|mode| format!("the network mode {mode}"))
        .or(driver.map(|driver| format!("the driver {driver}")))
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}
