//! `job periodic force`.

use frontend::Context;
use frontend::GlobalArgs;
use frontend::follow::follow_and_report;
use frontend::format::Length;
use frontend::{CommandError, CommandResult, Exit};
use serde_json::json;

use crate::job::find::{find_job_where, in_namespace};

/// Launch a periodic job now
///
/// Its schedule is not affected.
#[derive(clap::Args, Debug)]
pub(crate) struct ForceArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Return as soon as the job is launched
    #[arg(long)]
    detach: bool,

    /// Show full IDs
    #[arg(long)]
    verbose: bool,

    /// ID or ID prefix of a periodic job
    #[arg(value_name = "job")]
    job: String,
}

impl ForceArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let client = context.client(&self.global)?;
        let periodic = |job: &api::view::JobStub| job.periodic;
        let job = find_job_where(&client, context, &self.job, "periodic", periodic).await?;
        let client = in_namespace(&client, &job);
        let asked = client.jobs().force_launch(&job.id).await;
        let doing = format!("forcing periodic job {:?}", job.id);
        let eval_id = asked.map_err(|error| CommandError::request(&doing, &error))?.value.eval_id;

        let result = json!({ "JobID": job.id, "Namespace": job.namespace, "EvalID": eval_id });
        if self.detach || eval_id.is_empty() {
            context.ui.print("Force periodic successful");
            if !eval_id.is_empty() {
                context.ui.print(&format!("Evaluation ID: {eval_id}"));
            }
            context.ui.document(&result);
            return Ok(Exit::OK);
        }
        follow_and_report(&client, context, Length::verbose(self.verbose), &eval_id, result).await
    }
}
