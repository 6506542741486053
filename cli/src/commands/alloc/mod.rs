//! Allocations.

mod checks;
mod exec;
mod find;
mod fs;
mod labelled;
mod logs;
mod page;
mod pause;
mod restart;
mod signal;
mod status;
mod stop;
mod tail;

pub(super) use exec::ExecArgs;
pub(crate) use find::even_prefix;
pub(super) use find::{PrefixMatch, look_for};
pub(super) use fs::FsArgs;
pub(super) use logs::{LogsArgs, print_log};
pub(super) use status::StatusArgs;
pub(super) use tail::{Target, copy};

use crate::CommandResult;
use crate::context::Context;

/// The subcommands of `alloc`.
#[derive(clap::Subcommand, Debug)]
pub(super) enum AllocCommand {
    Checks(checks::ChecksArgs),
    Exec(ExecArgs),
    Fs(FsArgs),
    Logs(LogsArgs),
    Pause(pause::PauseArgs),
    Restart(restart::RestartArgs),
    Signal(signal::SignalArgs),
    Status(StatusArgs),
    Stop(stop::StopArgs),
}

impl AllocCommand {
    pub(crate) async fn run(self, context: &Context<'_>) -> CommandResult {
        match self {
            AllocCommand::Checks(args) => args.run(context).await,
            AllocCommand::Exec(args) => args.run(context).await,
            AllocCommand::Fs(args) => args.run(context).await,
            AllocCommand::Logs(args) => args.run(context).await,
            AllocCommand::Pause(args) => args.run(context).await,
            AllocCommand::Restart(args) => args.run(context).await,
            AllocCommand::Signal(args) => args.run(context).await,
            AllocCommand::Status(args) => args.run(context).await,
            AllocCommand::Stop(args) => args.run(context).await,
        }
    }
}
