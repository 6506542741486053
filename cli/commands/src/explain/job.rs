//! `explain job`.

use frontend::Context;
use frontend::GlobalArgs;
use frontend::format::OutputArgs;
use frontend::{CommandError, CommandResult};

use super::page::NodesArgs;
use crate::job::{find_job, in_namespace, queue_position};

/// Explain where the next allocation of a job would be placed
///
/// Shows each node with the terms of its score or the reason why it is ruled out, as the scheduler sees it now. For a
/// group that fits on no node, suggests the smallest changes that would make it fit.
#[derive(clap::Args, Debug)]
pub(crate) struct JobArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    nodes: NodesArgs,

    /// Job ID or ID prefix
    #[arg(value_name = "job")]
    job: String,
}

impl JobArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        self.output.check()?;
        let client = context.client(&self.global)?;
        let job = find_job(&client, context, &self.job).await?;
        let client = in_namespace(&client, &job);
        let asked = client.explain().job(&job.id, self.nodes.query()).await;
        let reply = asked.map_err(|error| CommandError::request("explaining job", &error))?;
        if !self.output.is_machine()
            && reply.value.groups.iter().any(|group| group.queued.unwrap_or(0) > 0)
            && let Some(position) = queue_position(&client, context.clock, &job.id).await
        {
            context.ui.print(&format!("{position}\n"));
        }
        self.nodes.print(&reply, &self.output, context)
    }
}
