//! `node identity get` and `node identity renew`.

use frontend::Context;
use frontend::GlobalArgs;
use frontend::format::{Length, OutputArgs, Table};
use frontend::subcommands;
use frontend::{CommandError, CommandResult, Exit};
use serde_json::{Value, json};

use super::find_node;

/// Claims that every token has (RFC 7519), in the order in which they are shown.
const REGISTERED: [&str; 6] = ["aud", "exp", "iat", "jti", "nbf", "sub"];
/// Those of them that are times, in seconds since the epoch.
const TIMES: [&str; 3] = ["exp", "iat", "nbf"];

subcommands! {
    /// The subcommands of `node identity`.
    #[derive(clap::Subcommand, Debug)]
    pub(crate) enum IdentityCommand {
        Get(GetArgs),
        Renew(RenewArgs),
    }
}

/// Show the identity claims of a node
#[derive(clap::Args, Debug)]
pub(crate) struct GetArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    output: OutputArgs,

    /// Node ID or ID prefix
    #[arg(value_name = "node")]
    id: String,
}

impl GetArgs {
    async fn run(&self, context: &Context<'_>) -> CommandResult {
        self.output.check()?;
        let client = context.client(&self.global)?;
        let id = find_node(&client, &self.id, Length::Short).await?;
        let asked = client.nodes().identity(&id).await;
        let reply = asked.map_err(|error| CommandError::request("getting node identity", &error))?;
        let claims = reply.raw.get("Claims").unwrap_or(&reply.raw);
        self.output.print(context.ui, claims, || shown(claims, context))
    }
}

/// Returns the claims as a table: those that every token has, then the others.
fn shown(claims: &Value, context: &Context<'_>) -> String {
    let mut table = Table::new(&["Claim Key", "Claim Value"]);
    let own = claims.as_object().into_iter().flatten().map(|(key, _)| key.as_str());
    let mut own: Vec<&str> = own.filter(|key| !REGISTERED.contains(key)).collect();
    own.sort_unstable();
    for key in REGISTERED.into_iter().chain(own) {
        let Some(value) = claims.get(key) else { continue };
        let time = value.as_i64().filter(|_| TIMES.contains(&key));
        let text = match (time, value) {
            (Some(seconds), _) => context.clock.absolute(seconds.saturating_mul(1_000_000_000)),
            (None, Value::String(text)) => text.clone(),
            (None, other) => other.to_string(),
        };
        table.row([key.to_owned(), text]);
    }
    table.render()
}

/// Renew the identity of a node
#[derive(clap::Args, Debug)]
pub(crate) struct RenewArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Node ID or ID prefix
    #[arg(value_name = "node")]
    id: String,
}

impl RenewArgs {
    async fn run(&self, context: &Context<'_>) -> CommandResult {
        let client = context.client(&self.global)?;
        let id = find_node(&client, &self.id, Length::Short).await?;
        let asked = client.nodes().renew_identity(&id).await;
        asked.map_err(|error| CommandError::request("renewing node identity", &error))?;
        context.ui.document(&json!({ "NodeID": id, "Renewed": true }));
        Ok(Exit::OK)
    }
}
