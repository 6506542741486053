//! The outcome of a change for scripts: its evaluation and deployment as they ended.
//!
//! Limits: they are read once more after the monitor has ended. One that cannot be read then is `null`.

use api::{Client, Query};
use serde_json::Value;

use super::Monitor;
use crate::format::{Length, document};
use crate::{CommandError, CommandResult, Context, ErrorKind, Exit};

/// Follows the evaluation of a change and prints `result`, even if following fails: the change has been made.
pub async fn follow_and_report(
    client: &Client,
    context: &Context<'_>,
    length: Length,
    eval_id: &str,
    mut result: Value,
) -> CommandResult {
    let outcome = follow_into(client, context, length, eval_id, &mut result).await;
    context.ui.document(&result);
    outcome
}

/// Follows an evaluation. With JSON output, adds `Evaluation` and `Deployment` to the object `result`.
pub async fn follow_into(
    client: &Client,
    context: &Context<'_>,
    length: Length,
    eval_id: &str,
    result: &mut Value,
) -> CommandResult {
    let exit = Monitor::new(client, context, length).follow(eval_id).await?;
    if !context.ui.is_json() {
        return Ok(exit);
    }

    let eval = client.evals().info(eval_id, Query::default()).await;
    let eval = eval.map_or(Value::Null, |reply| document::EVAL.of(reply).raw);
    let deployment = match eval["DeploymentID"].as_str() {
        None | Some("") => None,
        Some(id) => client.deployments().info(id, Query::default()).await.ok(),
    };
    result["Evaluation"] = eval;
    result["Deployment"] = deployment.map_or(Value::Null, |reply| document::DEPLOYMENT.of(reply).raw);

    if exit != Exit::OK {
        context.ui.error_for_scripts(&failure(exit, result));
    }
    Ok(exit)
}

fn failure(exit: Exit, result: &Value) -> CommandError {
    if exit == Exit::UNPLACED {
        return CommandError::new(ErrorKind::Unplaced, "Failed to place all allocations");
    }

    let subject = if result["Deployment"].is_null() { "Evaluation" } else { "Deployment" };
    let reason = result[subject]["StatusDescription"].as_str().unwrap_or("the reason is unknown");
    CommandError::failed(format!("{subject} did not succeed: {reason}"))
}
