//! `acl binding-rule update`.

use frontend::format::OutputArgs;
use frontend::{CommandError, CommandResult, Context, GlobalArgs};
use serde_json::json;

use crate::show;

/// Change a binding rule
///
/// Settings that you leave out keep their values, unless -no-merge is given.
#[derive(clap::Args, Debug)]
pub(crate) struct UpdateArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    output: OutputArgs,

    /// New description
    #[arg(long, value_name = "text")]
    description: Option<String>,

    /// New expression that the claims must match
    #[arg(long, value_name = "expression")]
    selector: Option<String>,

    /// Type of the binding: role, policy or management
    #[arg(long, value_name = "type")]
    bind_type: Option<String>,

    /// Name of the role or policy
    #[arg(long, value_name = "name")]
    bind_name: Option<String>,

    /// Replace the whole rule
    #[arg(long)]
    no_merge: bool,

    /// ID of a binding rule
    #[arg(value_name = "rule")]
    id: String,
}

impl UpdateArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        self.output.check()?;
        let client = context.client(&self.global)?;
        let failed = |error: api::ApiError| CommandError::request("updating ACL binding rule", &error);
        let known = client.acl().binding_rule(&self.id).await.map_err(failed)?;
        let mut rule = known.raw;
        if self.no_merge {
            // The way to log in that a rule belongs to never changes.
            rule = json!({ "ID": self.id, "AuthMethod": known.value.auth_method });
        }
        for (key, given) in [
            ("Description", &self.description),
            ("Selector", &self.selector),
            ("BindType", &self.bind_type),
            ("BindName", &self.bind_name),
        ] {
            if let Some(given) = given {
                rule[key] = given.as_str().into();
            }
        }
        let reply = client.acl().write_binding_rule(Some(&self.id), rule).await.map_err(failed)?;
        self.output.print(context.ui, &reply.raw, || show::acl_binding_rule(&reply.value))
    }
}
