//! `deployment status`.

use api::Query;
use frontend::follow::monitor_deployment;
use frontend::format::{Length, OutputArgs, document};
use frontend::{CommandError, CommandResult, Context, Exit, GlobalArgs, span};

use super::find::find_deployment;
use crate::show;

/// Show a deployment
///
/// Without an ID all deployments are listed.
#[derive(clap::Args, Debug, Default)]
pub(crate) struct StatusArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    output: OutputArgs,

    /// Follow the deployment until it is settled
    #[arg(long)]
    monitor: bool,

    /// With -monitor: maximum time to wait for an update before polling again
    #[arg(long, value_name = "duration", default_value = "2s")]
    wait: String,

    /// Show full IDs
    #[arg(long)]
    verbose: bool,

    /// Deployment ID or ID prefix
    #[arg(value_name = "deployment")]
    id: Option<String>,
}

impl StatusArgs {
    /// Arguments for another command that shows a deployment.
    pub(crate) fn of(global: GlobalArgs, output: OutputArgs, verbose: bool, id: String) -> StatusArgs {
        StatusArgs { global, output, verbose, id: Some(id), ..StatusArgs::default() }
    }

    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        self.output.check()?;
        let client = context.client(&self.global)?;
        let length = Length::verbose(self.verbose);
        let retrieving = |error| CommandError::request("retrieving deployment", &error);
        let Some(wanted) = &self.id else {
            let found = client.deployments().list(Query::default()).await.map_err(retrieving)?;
            let mut found = document::DEPLOYMENT.of(found);
            found.value.sort_by_key(|deployment| std::cmp::Reverse(deployment.create_index));
            let text = self.output.render(&found.raw)?;
            context.ui.print(&text.unwrap_or_else(|| show::deployment_list(&found.value, length)));
            return Ok(Exit::OK);
        };
        let id = &find_deployment(&client, wanted, length).await?.id;
        if self.monitor {
            let wait = span(&self.wait).ok_or_else(|| {
                CommandError::failed(format!("Invalid value {:?} for -wait: write it as 2s", self.wait))
            })?;
            monitor_deployment(&client, context, id, length, wait).await?;
            return Ok(Exit::OK);
        }
        let reply = client.deployments().info(id, Query::default()).await.map_err(retrieving)?;
        let reply = document::DEPLOYMENT.of(reply);
        let text = self.output.render(&reply.raw)?;
        context
            .ui
            .print(&text.unwrap_or_else(|| show::deployment_block(&reply.value, context.clock, length)));
        Ok(Exit::OK)
    }
}
