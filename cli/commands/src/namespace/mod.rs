//! Namespaces.

mod apply;
mod delete;
mod init;
mod inspect;
mod list;
mod status;

use frontend::subcommands;

subcommands! {
    /// The subcommands of `namespace`.
    #[derive(clap::Subcommand, Debug)]
    pub(super) enum NamespaceCommand {
        Apply(apply::ApplyArgs),
        Delete(delete::DeleteArgs),
        Init(init::InitArgs),
        Inspect(inspect::InspectArgs),
        List(list::ListArgs),
        Status(status::StatusArgs),
    }
}
