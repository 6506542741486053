//! Saved states.

mod agent;
mod fetch;
mod inspect;
mod key;
mod keys;
mod redact;
mod restore;
mod save;
mod state;

use crate::CommandResult;
use crate::context::Context;

/// The subcommands of `operator snapshot`.
#[derive(clap::Subcommand, Debug)]
pub(crate) enum SnapshotCommand {
    Save(save::SaveArgs),
    Inspect(inspect::InspectArgs),
    Key(key::KeyArgs),
    Redact(redact::RedactArgs),
    Restore(restore::RestoreArgs),
    State(state::StateArgs),
    Agent(agent::AgentArgs),
}

impl SnapshotCommand {
    pub(crate) async fn run(self, context: &Context<'_>) -> CommandResult {
        match self {
            SnapshotCommand::Save(args) => args.run(context).await,
            SnapshotCommand::Inspect(args) => args.run(context),
            SnapshotCommand::Key(args) => args.run(context),
            SnapshotCommand::Redact(args) => args.run(context),
            SnapshotCommand::State(args) => args.run(context),
            SnapshotCommand::Restore(args) => args.run(context).await,
            SnapshotCommand::Agent(args) => args.run(context).await,
        }
    }
}
