//! Deployments.

mod change;
mod fail;
mod find;
mod list;
mod pause;
mod promote;
mod resume;
mod status;
mod unblock;

pub(super) use status::StatusArgs;

use frontend::subcommands;

subcommands! {
    /// The subcommands of `deployment`.
    #[derive(clap::Subcommand, Debug)]
    pub(super) enum DeploymentCommand {
        Fail(fail::FailArgs),
        List(list::ListArgs),
        Pause(pause::PauseArgs),
        Promote(promote::PromoteArgs),
        Resume(resume::ResumeArgs),
        Status(StatusArgs),
        Unblock(unblock::UnblockArgs),
    }
}
