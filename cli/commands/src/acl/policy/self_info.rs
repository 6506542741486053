//! `acl policy self`.

use frontend::Context;
use frontend::GlobalArgs;
use frontend::format::OutputArgs;
use frontend::{CommandError, CommandResult, Exit};

use crate::show;

/// Show the ACL policies of the current token
#[derive(clap::Args, Debug)]
pub(crate) struct SelfArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    output: OutputArgs,
}

impl SelfArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        self.output.check()?;
        let client = context.client(&self.global)?;
        let failed = |error: api::ApiError| CommandError::request("fetching ACL policies", &error);
        let token = client.acl().token("self").await;
        if !self.output.is_machine() && token.is_ok_and(|token| token.value.r#type == "management") {
            context.ui.print("This token has management privileges: it needs no policies.");
            return Ok(Exit::OK);
        }
        let reply = client.acl().own_policies().await.map_err(failed)?;
        self.output.print(context.ui, &reply.raw, || show::acl_own_policies(&reply.value))
    }
}
