//! `job start`.

use api::view::RegisterResponse;
use api::{ApiError, Query, RegisterRequest, Reply, Submission};
use frontend::follow::follow_and_report;
use frontend::format::Length;
use frontend::{CommandError, CommandResult, Context, Exit, GlobalArgs};
use serde_json::{Value, json};

use super::find::{find_job_where, in_namespace};

/// Start a stopped job again
///
/// The job is registered again as it was when it was stopped.
#[derive(clap::Args, Debug)]
pub(crate) struct StartArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Return as soon as the job is started
    #[arg(long)]
    detach: bool,

    /// Show full IDs
    #[arg(long)]
    verbose: bool,

    /// ID or ID prefix of a stopped job
    #[arg(value_name = "job")]
    job: String,
}

impl StartArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let client = context.client(&self.global)?;
        let found = find_job_where(&client, context, &self.job, "stopped", |job| job.stop).await?;
        let client = in_namespace(&client, &found);
        let started = match client.jobs().start(&found.id).await {
            Err(ApiError::Status { status: 404 | 405, .. }) => register_again(&client, &found.id).await,
            other => other,
        };
        let eval_id = started.map_err(|error| CommandError::request("starting job", &error))?.value.eval_id;

        let result = json!({ "JobID": found.id, "Namespace": found.namespace, "EvalID": eval_id });
        if self.detach || eval_id.is_empty() {
            context.ui.print("Job start successful");
            if !eval_id.is_empty() {
                context.ui.print(&format!("Evaluation ID: {eval_id}"));
            }
            context.ui.document(&result);
            return Ok(Exit::OK);
        }
        follow_and_report(&client, context, Length::verbose(self.verbose), &eval_id, result).await
    }
}

/// Starts a job through an agent that cannot do it by itself: one of Nomad, or from before 0.3.
async fn register_again(client: &api::Client, id: &str) -> Result<Reply<RegisterResponse>, ApiError> {
    let stopped = client.jobs().info(id, Query::default()).await?;
    let mut job = stopped.raw;
    job["Stop"] = false.into();
    let has_scaling =
        job["TaskGroups"].as_array().into_iter().flatten().any(|group| group["Scaling"].is_object());
    if has_scaling {
        let history = client.jobs().versions(id).await?.value;
        if let Some(versions) = history["Versions"].as_array()
            && let Some([at_stop, before_stop]) = versions.windows(2).find(|pair| pair[1]["Stop"] != true)
        {
            // If the stop left the policies alone, any difference is a later edit.
            let mut restored = at_stop.clone();
            copy_scaling_state(&mut restored, before_stop);
            if restored != *at_stop {
                copy_scaling_state(&mut job, before_stop);
            }
        }
    }

    let request = RegisterRequest {
        job,
        submission: submission(client, id, stopped.value.version).await,
        check_index: Some(stopped.value.job_modify_index),
        ..RegisterRequest::default()
    };
    client.jobs().register(&request).await
}

/// Returns the text that the newest version that has one was made from.
async fn submission(client: &api::Client, id: &str, version: u64) -> Option<Submission> {
    // The stop made a version of its own; the text belongs to the one before.
    for version in [Some(version), version.checked_sub(1)].into_iter().flatten() {
        if let Ok(reply) = client.jobs().submission(id, version).await {
            return Some(submission_of(&reply.raw));
        }
    }
    None
}

/// Reads the text that a job was made from as a cluster tells it, to be registered with the job again.
pub(crate) fn submission_of(answer: &Value) -> Submission {
    let text = |field: &str| answer.get(field).and_then(Value::as_str).unwrap_or_default().to_owned();
    let flags = answer.get("VariableFlags").and_then(Value::as_object).into_iter().flatten();
    let flag =
        |(name, value): (&String, &Value)| (name.clone(), value.as_str().unwrap_or_default().to_owned());
    Submission {
        source: text("Source"),
        format: text("Format"),
        variable_flags: flags.map(flag).collect(),
        variables: text("Variables"),
    }
}

/// Enables or disables each scaling policy of `job` as it is in `source`. Nomad disables them all when it stops a job.
pub(crate) fn copy_scaling_state(job: &mut Value, source: &Value) {
    for group in job["TaskGroups"].as_array_mut().into_iter().flatten() {
        let counterpart = source["TaskGroups"]
            .as_array()
            .into_iter()
            .flatten()
            .find(|other| other["Name"] == group["Name"]);
        if let Some(wanted) = counterpart.and_then(|other| other.pointer("/Scaling/Enabled"))
            && let Some(enabled) = group.pointer_mut("/Scaling/Enabled")
        {
            enabled.clone_from(wanted);
        }
    }
}
