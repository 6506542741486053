//! Quotas.

mod apply;
mod delete;
mod init;
mod inspect;
mod list;
mod status;
mod usage;

use frontend::subcommands;

subcommands! {
    /// The subcommands of `quota`.
    #[derive(clap::Subcommand, Debug)]
    pub(super) enum QuotaCommand {
        Apply(apply::ApplyArgs),
        Delete(delete::DeleteArgs),
        Init(init::InitArgs),
        Inspect(inspect::InspectArgs),
        List(list::ListArgs),
        Status(status::StatusArgs),
    }
}
