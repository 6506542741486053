//! Services that are registered natively.

mod delete;
mod find;
mod info;
mod list;

use frontend::subcommands;

subcommands! {
    /// The subcommands of `service`.
    #[derive(clap::Subcommand, Debug)]
    pub(super) enum ServiceCommand {
        Delete(delete::DeleteArgs),
        Info(info::InfoArgs),
        List(list::ListArgs),
    }
}
