//! `acl role create`.

use frontend::format::OutputArgs;
use frontend::{CommandError, CommandResult, Context, GlobalArgs};
use serde_json::{Value, json};

use crate::show;

/// Create an ACL role
#[derive(clap::Args, Debug)]
pub(crate) struct CreateArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    output: OutputArgs,

    /// Name of the role
    #[arg(long, value_name = "name")]
    name: String,

    /// Description of the role
    #[arg(long, value_name = "text", default_value = "")]
    description: String,

    /// Policy of the role; may be repeated
    #[arg(long = "policy", value_name = "policy", required = true)]
    policies: Vec<String>,
}

/// Policies as the API wants them.
pub(super) fn links(names: &[String]) -> Vec<Value> {
    names.iter().map(|name| json!({ "Name": name })).collect()
}

impl CreateArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        self.output.check()?;
        let client = context.client(&self.global)?;
        let role =
            json!({ "Name": self.name, "Description": self.description, "Policies": links(&self.policies) });
        let asked = client.acl().write_role(None, role).await;
        let reply = asked.map_err(|error| CommandError::request("creating ACL role", &error))?;
        self.output.print(context.ui, &reply.raw, || show::acl_role(&reply.value))
    }
}
