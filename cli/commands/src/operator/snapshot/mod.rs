//! Saved states.

mod agent;
mod contents;
mod coverage;
mod fetch;
mod inspect;
mod key;
mod keys;
mod redact;
mod restore;
mod save;
mod state;

use frontend::subcommands;

subcommands! {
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
}
