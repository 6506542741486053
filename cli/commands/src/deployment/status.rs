//! `deployment status`.

use api::Query;
use frontend::follow::monitor_deployment;
use frontend::format::{Length, OutputArgs, document};
use frontend::{CommandError, CommandResult, Context, Exit, GlobalArgs, Ui, span};
use serde_json::Value;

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
            return self.output.print(context.ui, &found.raw, || show::deployment_list(&found.value, length));
        };
        let id = &find_deployment(&client, wanted, length).await?.id;
        if self.monitor {
            let wait = span(&self.wait).ok_or_else(|| {
                CommandError::usage(format!("Invalid value {:?} for -wait: write it as 2s", self.wait))
            })?;
            self.output.reserve_stdout(context.ui);
            monitor_deployment(&client, context, id, length, wait, print_changes(context.ui)).await?;
            return Ok(Exit::OK);
        }
        let reply = client.deployments().info(id, Query::default()).await.map_err(retrieving)?;
        let reply = document::DEPLOYMENT.of(reply);
        self.output
            .print(context.ui, &reply.raw, || show::deployment_block(&reply.value, context.clock, length))
    }
}

/// Returns a function that prints a deployment as a line of JSON whenever it has changed.
fn print_changes(ui: &Ui) -> impl FnMut(&Value) {
    let mut previous = Value::Null;
    move |raw| {
        let mut deployment = raw.clone();
        document::DEPLOYMENT.complete(&mut deployment);
        if deployment != previous {
            ui.event(&deployment);
            previous = deployment;
        }
    }
}
