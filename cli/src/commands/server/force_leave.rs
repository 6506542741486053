//! `server force-leave`.

use crate::context::Context;
use crate::global::GlobalArgs;
use crate::{CommandError, CommandResult, Exit};

/// Force a failed server to leave the cluster
///
/// Servers that failed are taken out by themselves after a while, if the autopilot's CleanupDeadServers is on. One that
/// still answers is not taken out: the leader lists it as leaving for a minute, and takes it out if it stops in that time.
/// One that is not known has left already. 'server members' lists those that have left for a day.
#[derive(clap::Args, Debug)]
pub(crate) struct ForceLeaveArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Take the server out of the list of 'server members', too
    #[arg(long)]
    prune: bool,

    /// Name of the server, as 'server members' shows it
    #[arg(value_name = "name")]
    name: String,
}

impl ForceLeaveArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let client = context.client(&self.global)?;
        let asked = client.agent().force_leave(&self.name, self.prune).await;
        let answer = asked.map_err(|error| CommandError::request("force-leaving server", &error))?.value;
        match answer["Stays"].as_str() {
            Some(reason) => Err(CommandError::failed(format!("Error force-leaving server: {reason}"))),
            None => Ok(Exit::OK),
        }
    }
}
