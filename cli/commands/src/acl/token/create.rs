//! `acl token create`.

use frontend::format::OutputArgs;
use frontend::{CommandError, CommandResult, Context, GlobalArgs};
use serde_json::{Value, json};

use crate::show;

/// Create an ACL token
#[derive(clap::Args, Debug)]
pub(crate) struct CreateArgs {
    #[command(flatten)]
    global_args: GlobalArgs,
    #[command(flatten)]
    output: OutputArgs,

    /// Name of the token
    #[arg(long, value_name = "name", default_value = "")]
    name: String,

    /// Type of the token: client or management
    #[arg(long = "type", value_name = "type", default_value = "client")]
    kind: String,

    /// Make the token valid in every region
    #[arg(long)]
    global: bool,

    /// Policy of the token; may be repeated
    #[arg(long = "policy", value_name = "policy")]
    policies: Vec<String>,

    /// Name of a role of the token; may be repeated
    #[arg(long = "role-name", value_name = "role")]
    role_names: Vec<String>,

    /// ID of a role of the token; may be repeated
    #[arg(long = "role-id", value_name = "id")]
    role_ids: Vec<String>,

    /// Lifetime of the token, such as 8h. Default: it never expires
    #[arg(long, value_name = "duration", default_value = "")]
    ttl: String,

    /// Accessor ID of an existing token to overwrite
    #[arg(long, value_name = "id", default_value = "")]
    accessor: String,
}

/// Roles by name and by id, as the API wants them.
pub(super) fn roles(names: &[String], ids: &[String]) -> Vec<Value> {
    let names = names.iter().map(|name| json!({ "Name": name }));
    names.chain(ids.iter().map(|id| json!({ "ID": id }))).collect()
}

impl CreateArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        self.output.check()?;
        let client = context.client(&self.global_args)?;
        let token = json!({
            "Name": self.name, "Type": self.kind, "Global": self.global, "Policies": self.policies,
            "Roles": roles(&self.role_names, &self.role_ids), "ExpirationTTL": self.ttl,
            "AccessorID": self.accessor,
        });
        let asked = client.acl().write_token(None, token).await;
        let reply = asked.map_err(|error| CommandError::request("creating token", &error))?;
        self.output.print(context.ui, &reply.raw, || show::acl_token(&reply.value))
    }
}
