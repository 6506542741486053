//! Variables.

mod conflict;
mod get;
mod init;
mod input;
mod lease;
mod list;
mod lock;
mod output;
mod purge;
mod put;

use frontend::subcommands;

subcommands! {
    /// The subcommands of `var`.
    #[derive(clap::Subcommand, Debug)]
    pub(super) enum VarCommand {
        Get(get::GetArgs),
        Init(init::InitArgs),
        List(list::ListArgs),
        Lock(lock::LockArgs),
        Purge(purge::PurgeArgs),
        Put(put::PutArgs),
    }
}
