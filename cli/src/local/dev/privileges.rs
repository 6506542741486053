//! The features of a job that a dev cluster lacks without root, or on macOS.

use serde_json::Value;

/// Returns a sentence for each group of a job that cannot be placed for that reason.
pub(super) fn warnings(job: &Value) -> Vec<String> {
    if os::IS_LINUX && rustix::process::geteuid().is_root() {
        return Vec::new();
    }
    let need = if os::IS_LINUX { "root" } else { "Linux" };
    let sentence =
        |group: &Value| Some(format!("group {} uses {}, which needs {need}", group["Name"], feature(group)?));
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
