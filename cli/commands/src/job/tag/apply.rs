//! `job tag apply`.

use api::Query;
use frontend::Context;
use frontend::GlobalArgs;
use frontend::{CommandError, CommandResult, Exit};
use serde_json::json;

use crate::job::find::{find_job, in_namespace};

/// Tag a version of a job
///
/// A tagged version is never garbage collected. Use the tag to compare with the version or to revert to it.
#[derive(clap::Args, Debug)]
pub(crate) struct ApplyArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Name of the tag
    #[arg(long, value_name = "name")]
    name: Option<String>,

    /// Description of the tag
    #[arg(long, value_name = "text")]
    description: Option<String>,

    /// Version to tag. Default: the newest
    #[arg(long, value_name = "version")]
    version: Option<u64>,

    /// Job ID or ID prefix
    #[arg(value_name = "job")]
    job: String,
}

impl ApplyArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let name = super::tag_name(self.name.as_deref())?;
        let client = context.client(&self.global)?;
        let job = find_job(&client, context, &self.job).await?;
        let client = in_namespace(&client, &job);
        let failed = |error| CommandError::request("tagging job version", &error);
        let version = match self.version {
            Some(version) => version,
            None => client.jobs().info(&job.id, Query::default()).await.map_err(failed)?.value.version,
        };
        let description = self.description.as_deref().unwrap_or_default();
        client.jobs().tag(&job.id, version, name, description).await.map_err(failed)?;

        let result = json!({ "JobID": job.id, "Namespace": job.namespace, "Version": version, "Name": name });
        context.ui.report(&format!("Job version {version} tagged with name {name:?}"), &result);
        Ok(Exit::OK)
    }
}
