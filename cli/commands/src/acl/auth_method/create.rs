//! `acl auth-method create`.

use frontend::format::OutputArgs;
use frontend::{CommandError, CommandResult, Context, GlobalArgs};
use serde_json::{Value, json};

use crate::{show, spec};

/// Create an auth method
#[derive(clap::Args, Debug)]
pub(crate) struct CreateArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    output: OutputArgs,

    /// Name of the auth method
    #[arg(long, value_name = "name")]
    name: String,

    /// Type of the auth method: JWT or OIDC
    #[arg(long = "type", value_name = "type")]
    kind: String,

    /// Scope of its tokens: local for this region, or global for all regions
    #[arg(long, value_name = "locality")]
    token_locality: String,

    /// Template for the names of its tokens. Default: ${auth_method_type}-${auth_method_name}
    #[arg(long, value_name = "format", default_value = "")]
    token_name_format: String,

    /// Maximum lifetime of its tokens, such as 1h
    #[arg(long, value_name = "duration")]
    max_token_ttl: String,

    /// Make it the default auth method
    #[arg(long)]
    default: bool,

    /// Configuration of the auth method: JSON, @file, or - for stdin
    #[arg(long, value_name = "config")]
    config: String,
}

/// Reads the configuration of a way to log in.
pub(super) fn config(context: &Context<'_>, given: &str) -> Result<Value, CommandError> {
    let text = match given.strip_prefix('@') {
        Some(path) => spec::read(context, path)?,
        None if given == "-" => spec::read(context, given)?,
        None => given.to_owned(),
    };
    spec::from_json("the configuration", &text)
}

impl CreateArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        self.output.check()?;
        let client = context.client(&self.global)?;
        let method = json!({
            "Name": self.name, "Type": self.kind, "TokenLocality": self.token_locality,
            "TokenNameFormat": self.token_name_format, "MaxTokenTTL": self.max_token_ttl,
            "Default": self.default, "Config": config(context, &self.config)?,
        });
        let asked = client.acl().write_auth_method(None, method).await;
        let reply = asked.map_err(|error| CommandError::request("creating ACL auth method", &error))?;
        self.output.print(context.ui, &reply.raw, || show::acl_auth_method(&reply.value))
    }
}
