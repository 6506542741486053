//! Allocations.

mod checks;
mod exec;
mod find;
mod fs;
mod logs;
mod page;
mod pause;
mod restart;
mod signal;
mod status;
mod stop;
mod tail;

pub(super) use exec::ExecArgs;
pub(super) use find::{PrefixMatch, look_for};
pub(super) use fs::FsArgs;
pub(super) use logs::LogsArgs;
pub(super) use status::StatusArgs;
pub(super) use tail::{copy, copy_with};

use frontend::subcommands;

subcommands! {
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
}
