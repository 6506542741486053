//! `job revert`.

use api::{Client, VersionDiff};
use frontend::Context;
use frontend::GlobalArgs;
use frontend::follow::follow_and_report;
use frontend::format::Length;
use frontend::{CommandError, CommandResult, Exit};
use serde_json::json;

use super::find::{find_job, in_namespace};
use crate::show;

/// Revert a job to an earlier version
///
/// The earlier version becomes the newest one. Give its number, or the tag that `job tag apply` gave it.
#[derive(clap::Args, Debug)]
pub(crate) struct RevertArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Return as soon as the job is reverted
    #[arg(long)]
    detach: bool,

    /// Show full IDs
    #[arg(long)]
    verbose: bool,

    /// Job ID or ID prefix
    #[arg(value_name = "job")]
    job: String,

    /// Version number or tag
    #[arg(value_name = "version|tag")]
    version: String,
}

impl RevertArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let client = context.client(&self.global)?;
        let job = find_job(&client, context, &self.job).await?;
        let client = in_namespace(&client, &job);
        let version = self.wanted(&client, &job.id).await?;
        let asked = client.jobs().revert(&job.id, version).await;
        let answer = asked.map_err(|error| CommandError::request("retrieving job versions", &error))?.value;
        if let Some(warnings) = show::warnings_block(&answer.warnings) {
            context.ui.print(&format!("{warnings}\n"));
        }

        let result = json!({
            "JobID": job.id, "Namespace": job.namespace, "RevertedJobVersion": version,
            "EvalID": answer.eval_id, "Warnings": answer.warnings,
        });
        if answer.eval_id.is_empty() {
            context.ui.document(&result);
            return Ok(Exit::OK);
        }
        if self.detach {
            context.ui.report(&format!("Evaluation ID: {}", answer.eval_id), &result);
            return Ok(Exit::OK);
        }
        follow_and_report(&client, context, Length::verbose(self.verbose), &answer.eval_id, result).await
    }

    /// Returns the number of the wanted version.
    async fn wanted(&self, client: &Client, job: &str) -> Result<u64, CommandError> {
        if let Ok(version) = self.version.parse() {
            return Ok(version);
        }
        let asked = client.jobs().history(job, &VersionDiff::Nothing).await;
        let found = asked.map_err(|error| CommandError::request("retrieving job versions", &error))?.value;
        let tagged = found
            .versions
            .iter()
            .find(|version| version.version_tag.as_ref().is_some_and(|tag| tag.name == self.version));
        tagged.map(|version| version.version).ok_or_else(|| {
            CommandError::not_found(format!(
                "Error retrieving job versions: tag {:?} not found on job {job:?}",
                self.version
            ))
        })
    }
}
