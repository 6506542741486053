//! ACL auth methods.

mod create;
mod delete;
mod info;
mod list;
mod update;

use frontend::subcommands;

subcommands! {
    /// The subcommands of `acl auth-method`.
    #[derive(clap::Subcommand, Debug)]
    pub(crate) enum AuthMethodCommand {
        Create(create::CreateArgs),
        Delete(delete::DeleteArgs),
        Info(info::InfoArgs),
        List(list::ListArgs),
        Update(update::UpdateArgs),
    }
}
