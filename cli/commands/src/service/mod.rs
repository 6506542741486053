//! Services that are registered natively.

mod delete;
mod find;
mod health;
mod info;
mod list;

use frontend::subcommands;
pub(crate) use health::read_health;

subcommands! {
    /// The subcommands of `service`.
    #[derive(clap::Subcommand, Debug)]
    pub(super) enum ServiceCommand {
        Delete(delete::DeleteArgs),
        Info(info::InfoArgs),
        List(list::ListArgs),
    }
}
