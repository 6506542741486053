//! Policies.

mod apply;
mod delete;
mod info;
mod list;
mod self_info;

use frontend::subcommands;

subcommands! {
    /// The subcommands of `acl policy`.
    #[derive(clap::Subcommand, Debug)]
    pub(crate) enum PolicyCommand {
        Apply(apply::ApplyArgs),
        Delete(delete::DeleteArgs),
        Info(info::InfoArgs),
        List(list::ListArgs),
        #[command(name = "self")]
        Own(self_info::SelfArgs),
    }
}
