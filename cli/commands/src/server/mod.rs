//! Servers.

mod force_leave;
mod join;
mod members;

pub(super) use force_leave::ForceLeaveArgs;
pub(super) use join::JoinArgs;
pub(super) use members::MembersArgs;

use frontend::subcommands;

subcommands! {
    /// The subcommands of `server`.
    #[derive(clap::Subcommand, Debug)]
    pub(super) enum ServerCommand {
        Members(MembersArgs),
        Join(JoinArgs),
        ForceLeave(ForceLeaveArgs),
    }
}
