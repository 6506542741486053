//! Binding rules: the policies and roles that a login gets.

mod create;
mod delete;
mod info;
mod list;
mod update;

use crate::CommandResult;
use crate::context::Context;

/// The subcommands of `acl binding-rule`.
#[derive(clap::Subcommand, Debug)]
pub(crate) enum BindingRuleCommand {
    Create(create::CreateArgs),
    Delete(delete::DeleteArgs),
    Info(info::InfoArgs),
    List(list::ListArgs),
    Update(update::UpdateArgs),
}

impl BindingRuleCommand {
    pub(crate) async fn run(self, context: &Context<'_>) -> CommandResult {
        match self {
            BindingRuleCommand::Create(args) => args.run(context).await,
            BindingRuleCommand::Delete(args) => args.run(context).await,
            BindingRuleCommand::Info(args) => args.run(context).await,
            BindingRuleCommand::List(args) => args.run(context).await,
            BindingRuleCommand::Update(args) => args.run(context).await,
        }
    }
}
