//! Tokens.

mod create;
mod delete;
mod info;
mod list;
mod self_info;
mod update;

use frontend::subcommands;

subcommands! {
    /// The subcommands of `acl token`.
    #[derive(clap::Subcommand, Debug)]
    pub(crate) enum TokenCommand {
        Create(create::CreateArgs),
        Delete(delete::DeleteArgs),
        Info(info::InfoArgs),
        List(list::ListArgs),
        #[command(name = "self")]
        Own(self_info::SelfArgs),
        Update(update::UpdateArgs),
    }
}
