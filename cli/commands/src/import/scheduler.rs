//! Scheduler configuration: algorithm, preemption, oversubscription.
//!
//! Limits: what operators switch off for a while, registrations and evaluations, is no setting to take along.

use api::{ApiError, Query, Request};
use serde_json::{Value, json};

use super::item::{Item, Kind};
use super::survey::Survey;

const PATH: &str = "/v1/operator/scheduler/configuration";

/// Compares the settings of both schedulers.
pub(super) async fn scheduler(survey: &Survey<'_>) -> Result<Vec<Item>, ApiError> {
    let config = |answer: Option<Value>| {
        answer.and_then(|mut answer| answer.get_mut("SchedulerConfig").map(Value::take))
    };
    let there = config(survey.there.one(PATH, "").await?);
    let here = config(survey.here.one(PATH, "").await?);
    let (Some(there), Some(here)) = (there, here) else { return Ok(Vec::new()) };
    Ok(vec![item(&there, here)])
}

fn item(there: &Value, here: Value) -> Item {
    let mut item = Item::new(Kind::Scheduler, "", "scheduler");
    for (field, what) in [
        ("RejectJobRegistration", "refuses registrations"),
        ("PauseEvalBroker", "has its evaluations paused"),
    ] {
        if there[field] == true {
            item.notes.push(format!("the other cluster {what} ({field}), which is not taken over"));
        }
    }
    let wanted = content(there);
    let known = content(&here);
    let index = here["ModifyIndex"].as_u64().unwrap_or(0);
    let mut body = here;
    for (field, value) in wanted.as_object().into_iter().flatten() {
        if known[field] != *value {
            body[field] = value.clone();
        }
    }
    let request = Request::put(PATH, Query::default().with("cas", index.to_string()), body);
    item.compare(&wanted, Some(&known), request)
}

/// Extracts the settings that users choose. The score that fills nodes is nomadctl's own setting, so both its names count as one.
fn content(config: &Value) -> Value {
    let algorithm = match config["SchedulerAlgorithm"].as_str() {
        Some("spread") => "spread",
        _ => "binpack",
    };
    let preempts = |kind: &str| config["PreemptionConfig"][kind] == true;
    json!({
        "SchedulerAlgorithm": algorithm,
        "MemoryOversubscriptionEnabled": config["MemoryOversubscriptionEnabled"] == true,
        "PreemptionConfig": {
            "SystemSchedulerEnabled": preempts("SystemSchedulerEnabled"),
            "SysBatchSchedulerEnabled": preempts("SysBatchSchedulerEnabled"),
            "BatchSchedulerEnabled": preempts("BatchSchedulerEnabled"),
            "ServiceSchedulerEnabled": preempts("ServiceSchedulerEnabled"),
        },
    })
}
