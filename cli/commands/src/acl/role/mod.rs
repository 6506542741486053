//! Roles.

mod create;
mod delete;
mod info;
mod list;
mod update;

use frontend::subcommands;

subcommands! {
    /// The subcommands of `acl role`.
    #[derive(clap::Subcommand, Debug)]
    pub(crate) enum RoleCommand {
        Create(create::CreateArgs),
        Delete(delete::DeleteArgs),
        Info(info::InfoArgs),
        List(list::ListArgs),
        Update(update::UpdateArgs),
    }
}
