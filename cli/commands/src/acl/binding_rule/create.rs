//! `acl binding-rule create`.

use frontend::format::OutputArgs;
use frontend::{CommandError, CommandResult, Context, GlobalArgs};
use serde_json::json;

use crate::show;

/// Create a binding rule, which grants rights at login
#[derive(clap::Args, Debug)]
pub(crate) struct CreateArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    output: OutputArgs,

    /// Description of the rule
    #[arg(long, value_name = "text", default_value = "")]
    description: String,

    /// Name of the auth method that the rule belongs to
    #[arg(long, value_name = "method")]
    auth_method: String,

    /// Expression that the claims must match, such as 'value.team == "core"'. Default: match every login
    #[arg(long, value_name = "expression", default_value = "")]
    selector: String,

    /// Type of the binding: role, policy or management
    #[arg(long, value_name = "type")]
    bind_type: String,

    /// Name of the role or policy; ${value.…} is replaced by a claim
    #[arg(long, value_name = "name", default_value = "")]
    bind_name: String,
}

impl CreateArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        self.output.check()?;
        let client = context.client(&self.global)?;
        let rule = json!({
            "Description": self.description, "AuthMethod": self.auth_method, "Selector": self.selector,
            "BindType": self.bind_type, "BindName": self.bind_name,
        });
        let asked = client.acl().write_binding_rule(None, rule).await;
        let reply = asked.map_err(|error| CommandError::request("creating ACL binding rule", &error))?;
        self.output.print(context.ui, &reply.raw, || show::acl_binding_rule(&reply.value))
    }
}
