//! `volume claim list` and `volume claim delete`.

use api::Query;
use frontend::Context;
use frontend::GlobalArgs;
use frontend::format::{Length, OutputArgs};
use frontend::subcommands;
use frontend::{CommandError, CommandResult, Exit};
use serde_json::json;

use crate::show;

subcommands! {
    /// The subcommands of `volume claim`.
    #[derive(clap::Subcommand, Debug)]
    pub(crate) enum ClaimCommand {
        List(ListArgs),
        Delete(DeleteArgs),
    }
}

/// List the volume claims of task groups
#[derive(clap::Args, Debug)]
pub(crate) struct ListArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    output: OutputArgs,

    /// List only claims of this job
    #[arg(long, value_name = "job")]
    job: Option<String>,

    /// List only claims of task groups with this name
    #[arg(long, value_name = "group")]
    group: Option<String>,

    /// List only claims on volumes with this name
    #[arg(long, value_name = "volume")]
    volume_name: Option<String>,

    /// Show full IDs
    #[arg(long)]
    verbose: bool,
}

impl ListArgs {
    async fn run(&self, context: &Context<'_>) -> CommandResult {
        self.output.check()?;
        let client = context.client(&self.global)?;
        let given = [("job_id", &self.job), ("task_group", &self.group), ("volume_name", &self.volume_name)];
        let params = given.into_iter().filter_map(|(name, value)| Some((name, value.clone()?))).collect();
        let asked = client.volumes().claims(Query { params, ..Query::default() }).await;
        let reply = asked.map_err(|error| CommandError::request("listing volume claims", &error))?;
        let length = Length::verbose(self.verbose);
        self.output.print(context.ui, &reply.raw, || show::volume_claims(&reply.value, length))
    }
}

/// Delete a volume claim of a task group
///
/// The next allocation of the group may then use another volume.
#[derive(clap::Args, Debug)]
pub(crate) struct DeleteArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// ID of a claim
    #[arg(value_name = "claim")]
    id: String,
}

impl DeleteArgs {
    async fn run(&self, context: &Context<'_>) -> CommandResult {
        let client = context.client(&self.global)?;
        let asked = client.volumes().release(&self.id).await;
        asked.map_err(|error| CommandError::request("deleting volume claim", &error))?;

        let result = json!({ "ID": self.id, "Deleted": true });
        context.ui.report(&format!("Task group host volume claim {} successfully deleted", self.id), &result);
        Ok(Exit::OK)
    }
}
