//! `acl auth-method update`.

use frontend::Context;
use frontend::GlobalArgs;
use frontend::format::OutputArgs;
use frontend::{CommandError, CommandResult};

use super::create::config;
use crate::show;

/// Change an auth method
///
/// Settings that you leave out keep their values.
#[derive(clap::Args, Debug)]
pub(crate) struct UpdateArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    output: OutputArgs,

    /// Type of the auth method: JWT or OIDC
    #[arg(long = "type", value_name = "type")]
    kind: Option<String>,

    /// Scope of its tokens: local for this region, or global for all regions
    #[arg(long, value_name = "locality")]
    token_locality: Option<String>,

    /// Template for the names of its tokens
    #[arg(long, value_name = "format")]
    token_name_format: Option<String>,

    /// Maximum lifetime of its tokens, such as 1h
    #[arg(long, value_name = "duration")]
    max_token_ttl: Option<String>,

    /// Make it the default auth method, or with false stop using it as the default
    #[arg(long, value_name = "bool", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    default: Option<bool>,

    /// Configuration of the auth method: JSON, @file, or - for stdin
    #[arg(long, value_name = "config")]
    config: Option<String>,

    /// Name of an auth method
    #[arg(value_name = "method")]
    name: String,
}

impl UpdateArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        self.output.check()?;
        let client = context.client(&self.global)?;
        let failed = |error: api::ApiError| CommandError::request("updating ACL auth method", &error);
        let mut method = client.acl().auth_method(&self.name).await.map_err(failed)?.raw;
        for (key, given) in [
            ("Type", &self.kind),
            ("TokenLocality", &self.token_locality),
            ("TokenNameFormat", &self.token_name_format),
            ("MaxTokenTTL", &self.max_token_ttl),
        ] {
            if let Some(given) = given {
                method[key] = given.as_str().into();
            }
        }
        if let Some(default) = self.default {
            method["Default"] = default.into();
        }
        if let Some(given) = &self.config {
            method["Config"] = config(context, given)?;
        }
        let reply = client.acl().write_auth_method(Some(&self.name), method).await.map_err(failed)?;
        self.output.print(context.ui, &reply.raw, || show::acl_auth_method(&reply.value))
    }
}
