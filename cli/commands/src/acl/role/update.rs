//! `acl role update`.

use frontend::format::OutputArgs;
use frontend::{CommandError, CommandResult, Context, GlobalArgs};
use serde_json::json;

use super::create::links;
use crate::show;

/// Change an ACL role
///
/// Settings that you leave out keep their values, and policies are added to the existing ones, unless -no-merge is
/// given.
#[derive(clap::Args, Debug)]
pub(crate) struct UpdateArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    output: OutputArgs,

    /// New name
    #[arg(long, value_name = "name")]
    name: Option<String>,

    /// New description
    #[arg(long, value_name = "text")]
    description: Option<String>,

    /// Policy to add; may be repeated
    #[arg(long = "policy", value_name = "policy")]
    policies: Vec<String>,

    /// Replace the whole role
    #[arg(long)]
    no_merge: bool,

    /// ID of a role
    #[arg(value_name = "role")]
    id: String,
}

impl UpdateArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        self.output.check()?;
        let client = context.client(&self.global)?;
        let failed = |error: api::ApiError| CommandError::request("updating ACL role", &error);
        let mut role = if self.no_merge {
            json!({ "ID": self.id, "Policies": [] })
        } else {
            client.acl().role(&self.id).await.map_err(failed)?.raw
        };
        if let Some(name) = &self.name {
            role["Name"] = name.as_str().into();
        }
        if let Some(description) = &self.description {
            role["Description"] = description.as_str().into();
        }
        let known = role["Policies"].as_array().cloned().unwrap_or_default();
        role["Policies"] = known.into_iter().chain(links(&self.policies)).collect();
        let reply = client.acl().write_role(Some(&self.id), role).await.map_err(failed)?;
        self.output.print(context.ui, &reply.raw, || show::acl_role(&reply.value))
    }
}
