//! `acl token self`.

use std::cell::Cell;

use frontend::Context;
use frontend::{CommandError, CommandResult, ErrorKind};

use crate::answer::AnswerArgs;
use crate::show;

/// The name that an agent with ACLs disabled reports for the current token.
const DISABLED: &str = "acls-disabled";

/// Show the current ACL token
#[derive(clap::Args, Debug)]
pub(crate) struct SelfArgs {
    #[command(flatten)]
    answer: AnswerArgs,
}

impl SelfArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let disabled = Cell::new(false);
        let ask = async |client: &api::Client| {
            let asked = client.acl().token("self").await;
            disabled.set(asked.as_ref().is_ok_and(|reply| reply.value.accessor_id == DISABLED));
            asked
        };
        let exit = self.answer.print(context, "fetching self token", ask, show::acl_token).await?;
        if disabled.get() {
            return Err(CommandError::new(ErrorKind::Unsupported, "ACLs are disabled: no token is in use"));
        }
        Ok(exit)
    }
}
