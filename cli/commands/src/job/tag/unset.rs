//! `job tag unset`.

use frontend::Context;
use frontend::GlobalArgs;
use frontend::{CommandError, CommandResult, Exit};
use serde_json::json;

use crate::job::find::{find_job, in_namespace};

/// Remove a tag from a version of a job
#[derive(clap::Args, Debug)]
pub(crate) struct UnsetArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Name of the tag
    #[arg(long, value_name = "name")]
    name: Option<String>,

    /// Job ID or ID prefix
    #[arg(value_name = "job")]
    job: String,
}

impl UnsetArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let name = super::tag_name(self.name.as_deref())?;
        let client = context.client(&self.global)?;
        let job = find_job(&client, context, &self.job).await?;
        let asked = in_namespace(&client, &job).jobs().untag(&job.id, name).await;
        asked.map_err(|error| CommandError::request("tagging job version", &error))?;

        let result = json!({ "JobID": job.id, "Namespace": job.namespace, "Name": name, "Deleted": true });
        context.ui.report(&format!("Tag {name:?} removed from job {:?}", job.id), &result);
        Ok(Exit::OK)
    }
}
