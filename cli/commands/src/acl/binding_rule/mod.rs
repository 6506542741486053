//! Binding rules: the policies and roles that a login gets.

mod create;
mod delete;
mod info;
mod list;
mod update;

use frontend::subcommands;

subcommands! {
    /// The subcommands of `acl binding-rule`.
    #[derive(clap::Subcommand, Debug)]
    pub(crate) enum BindingRuleCommand {
        Create(create::CreateArgs),
        Delete(delete::DeleteArgs),
        Info(info::InfoArgs),
        List(list::ListArgs),
        Update(update::UpdateArgs),
    }
}
