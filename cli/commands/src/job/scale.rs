//! `job scale`.

use api::{ApiError, Client, Query};
use frontend::Context;
use frontend::GlobalArgs;
use frontend::follow::follow_and_report;
use frontend::format::Length;
use frontend::{CommandError, CommandResult, Exit};
use serde_json::json;

use super::find::{find_job, in_namespace};
use crate::show;

const FORBIDDEN: u16 = 403;

/// Change the count of a task group
///
/// The group may be left out when the job has only one.
#[derive(clap::Args, Debug)]
pub(crate) struct ScaleArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Scale only if the registered job has this modify index
    #[arg(long, value_name = "index")]
    check_index: Option<u64>,

    /// Return as soon as the job is scaled
    #[arg(long)]
    detach: bool,

    /// Show full IDs
    #[arg(long)]
    verbose: bool,

    /// Job ID or ID prefix
    #[arg(value_name = "job")]
    job: String,

    #[command(flatten)]
    target: GroupCount,
}

/// The arguments after the job: a task group, which may be left out, and its new count.
#[derive(clap::Args, Debug)]
pub(crate) struct GroupCount {
    /// Task group, or the count if the job has only one group
    #[arg(value_name = "group")]
    group_or_count: String,

    /// New number of allocations
    #[arg(value_name = "count")]
    count: Option<String>,
}

impl GroupCount {
    /// Returns the group, if one is named, and the count.
    ///
    /// # Errors
    /// The count is no number.
    pub(crate) fn parse(&self) -> Result<(Option<&str>, u64), CommandError> {
        let (group, count) = match &self.count {
            Some(count) => (Some(self.group_or_count.as_str()), count),
            None => (None, &self.group_or_count),
        };
        let wrong = |_| CommandError::usage(format!("Invalid count {count:?}: expected a number"));
        Ok((group, count.parse().map_err(wrong)?))
    }
}

impl ScaleArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let (group, count) = self.target.parse()?;
        let client = context.client(&self.global)?;
        let (client, id) = match find_job(&client, context, &self.job).await {
            Ok(job) => (in_namespace(&client, &job), job.id),
            // Only a prefix needs the right to list jobs.
            Err(error) if error.status == Some(FORBIDDEN) => (client, self.job.clone()),
            Err(error) => return Err(error),
        };
        let namespace = client.config().namespace.as_deref().unwrap_or("default");
        let failed = |error| CommandError::request("scaling job", &error);
        let (groups, may_follow) = read_groups(&client, &id).await.map_err(failed)?;
        let group = group_of(&groups, group)?;
        let answer = client.jobs().scale(&id, &group, count, self.check_index).await;
        let answer = answer.map_err(failed)?.value;
        if let Some(warnings) = show::warnings_block(&answer.warnings) {
            context.ui.print(&format!("{warnings}\n"));
        }

        let result = json!({
            "JobID": id, "Namespace": namespace, "TaskGroup": group, "Count": count,
            "EvalID": answer.eval_id, "Warnings": answer.warnings,
        });
        if self.detach || !may_follow || answer.eval_id.is_empty() {
            context.ui.print("Job scale successful");
            if !answer.eval_id.is_empty() {
                context.ui.print(&format!("Evaluation ID: {}", answer.eval_id));
            }
            context.ui.document(&result);
            return Ok(Exit::OK);
        }
        follow_and_report(&client, context, Length::verbose(self.verbose), &answer.eval_id, result).await
    }
}

/// Returns the names of a job's groups, and whether the token may read the job, as following its evaluation requires.
async fn read_groups(client: &Client, id: &str) -> Result<(Vec<String>, bool), ApiError> {
    match client.jobs().info(id, Query::default()).await {
        Ok(reply) => Ok((reply.value.task_groups.into_iter().map(|group| group.name).collect(), true)),
        Err(error) if error.status() == Some(FORBIDDEN) => {
            let status = client.jobs().scale_status(id).await?.value;
            Ok((status.task_groups.into_keys().collect(), false))
        }
        Err(error) => Err(error),
    }
}

/// Returns the group that is meant.
fn group_of(groups: &[String], named: Option<&str>) -> Result<String, CommandError> {
    let mut names = groups.iter().map(String::as_str);
    match named {
        Some(named) if names.any(|name| name == named) => Ok(named.to_owned()),
        Some(named) => Err(CommandError::not_found(format!("Group {named} not found within job"))),
        None => match groups {
            [only] => Ok(only.clone()),
            _ => {
                let names: Vec<&str> = names.collect();
                Err(CommandError::usage(format!(
                    "Group name required: the job has the groups {}",
                    names.join(", ")
                )))
            }
        },
    }
}
