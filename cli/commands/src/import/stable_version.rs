//! Chooses the version of a job to import.
//!
//! The newest version is not always the one that serves: its deployment may have failed, or may still wait for promotion.
//! Here it would start at full count, with no earlier version to revert to. The choice rests on the versions alone, because
//! deployments and allocations are garbage collected, and a repeated import has to make the same choice.

use serde_json::Value;

use super::reader::text;
use super::specification::specification;

/// Whether a job's version history can change what is imported.
pub(super) fn needs_history(job: &Value) -> bool {
    is_unproven(job) || (job["Stop"] == true && groups(job).any(|group| group["Scaling"].is_object()))
}

/// Returns the last stable version, if it should be imported instead of `newest`. `history` is sorted newest first.
pub(super) fn stable_fallback(newest: &Value, history: &[Value]) -> Option<Value> {
    if !is_unproven(newest) {
        return None;
    }

    let stable = history.iter().find(|version| version["Stable"] == true && version["Stop"] != true)?;
    if specification(stable).ok()? == specification(newest).ok()? {
        return None;
    }

    let mut stable = stable.clone();
    for field in ["Stop", "Status"] {
        stable[field] = newest[field].clone();
    }
    Some(stable)
}

/// Whether a version has yet to complete a deployment. One that is not rolled out by a deployment never becomes stable.
fn is_unproven(job: &Value) -> bool {
    let is_positive = |number: &Value| number.as_u64().is_some_and(|number| number > 0);
    let is_deployed =
        |group: &Value| is_positive(&group["Count"]) && is_positive(&group["Update"]["MaxParallel"]);

    job["Stable"] != true && matches!(text(job, "Type"), "service" | "system") && groups(job).any(is_deployed)
}

fn groups(job: &Value) -> impl Iterator<Item = &Value> {
    job["TaskGroups"].as_array().into_iter().flatten()
}
