//! `acl token update`.

use frontend::Context;
use frontend::GlobalArgs;
use frontend::format::OutputArgs;
use frontend::{CommandError, CommandResult};

use super::create::roles;
use crate::show;

/// Change an ACL token
///
/// Settings that you leave out keep their values.
#[derive(clap::Args, Debug)]
pub(crate) struct UpdateArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    output: OutputArgs,

    /// New name
    #[arg(long, value_name = "name")]
    name: Option<String>,

    /// Type of the token: client or management
    #[arg(long = "type", value_name = "type")]
    kind: Option<String>,

    /// Policy that replaces the current policies; may be repeated
    #[arg(long = "policy", value_name = "policy")]
    policies: Vec<String>,

    /// Name of a role that replaces the current roles; may be repeated
    #[arg(long = "role-name", value_name = "role")]
    role_names: Vec<String>,

    /// ID of a role that replaces the current roles; may be repeated
    #[arg(long = "role-id", value_name = "id")]
    role_ids: Vec<String>,

    /// Accessor ID of a token
    #[arg(value_name = "accessor")]
    id: String,
}

impl UpdateArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        self.output.check()?;
        let client = context.client(&self.global)?;
        let failed = |error: api::ApiError| CommandError::request("updating token", &error);
        let mut token = client.acl().token(&self.id).await.map_err(failed)?.raw;
        if let Some(name) = &self.name {
            token["Name"] = name.as_str().into();
        }
        if let Some(kind) = &self.kind {
            token["Type"] = kind.as_str().into();
            // A management token can have neither.
            if kind == "management" {
                token["Policies"] = serde_json::json!([]);
                token["Roles"] = serde_json::json!([]);
            }
        }
        if !self.policies.is_empty() {
            token["Policies"] = self.policies.clone().into();
        }
        let roles = roles(&self.role_names, &self.role_ids);
        if !roles.is_empty() {
            token["Roles"] = roles.into();
        }
        let reply = client.acl().write_token(Some(&self.id), token).await.map_err(failed)?;
        self.output.print(context.ui, &reply.raw, || show::acl_token(&reply.value))
    }
}
