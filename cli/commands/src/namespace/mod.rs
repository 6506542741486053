//! Namespaces.

mod apply;
mod delete;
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
        Inspect(inspect::InspectArgs),
        List(list::ListArgs),
        Status(status::StatusArgs),
    }
}
