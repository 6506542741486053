//! `acl policy apply`.

use frontend::{CommandError, CommandResult, Context, Exit, GlobalArgs};
use serde_json::json;

use crate::spec;

/// Create or change an ACL policy
///
/// With -job, the policy applies to the workload identities of that job's tasks, which then need no token.
/// The policy is replaced as a whole: without -job, it is detached from its job.
#[derive(clap::Args, Debug)]
pub(crate) struct ApplyArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Description of the policy
    #[arg(long, value_name = "text", default_value = "")]
    description: String,

    /// Attach the policy to the tasks of this job
    #[arg(long, value_name = "job")]
    job: Option<String>,

    /// With -job: attach it only to the tasks of this group
    #[arg(long, value_name = "group", default_value = "", requires = "job")]
    group: String,

    /// With -group: attach it only to this task
    #[arg(long, value_name = "task", default_value = "", requires = "job")]
    task: String,

    /// Name of the policy
    #[arg(value_name = "name")]
    name: String,

    /// File with the rules, or - for stdin
    #[arg(value_name = "path")]
    path: String,
}

impl ApplyArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let client = context.client(&self.global)?;
        let rules = spec::read(context, &self.path)?;
        let namespace = client.config().namespace.clone().unwrap_or_else(|| "default".to_owned());
        let job = self.job.as_ref().map(
            |job| json!({ "Namespace": namespace, "JobID": job, "Group": self.group, "Task": self.task }),
        );
        let policy =
            json!({ "Name": self.name, "Description": self.description, "Rules": rules, "JobACL": job });
        let response = client.acl().apply_policy(&self.name, policy.clone()).await;
        response.map_err(|error| CommandError::request("writing ACL policy", &error))?;
        context.ui.report(&format!("Successfully wrote {:?} ACL policy!", self.name), &policy);
        Ok(Exit::OK)
    }
}
