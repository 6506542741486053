//! `node intro create`.

use frontend::Context;
use frontend::GlobalArgs;
use frontend::format::OutputArgs;
use frontend::{CommandError, CommandResult};
use primitives::Nanos;

/// Create a token that introduces a new client
///
/// Start the client with `agent -client-intro-token`. Servers with server.client_introduction.enforcement set to strict
/// reject new clients without a token.
#[derive(clap::Args, Debug)]
pub(crate) struct CreateArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    output: OutputArgs,

    /// Lifetime of the token, such as 5m. Default: set by the servers' configuration
    #[arg(long, value_name = "duration", default_value = "")]
    ttl: String,

    /// Name that the client must have. Default: any
    #[arg(long, value_name = "name", default_value = "")]
    node_name: String,

    /// Node pool that the client must be in
    #[arg(long, value_name = "pool", default_value = "default")]
    node_pool: String,
}

impl CreateArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        self.output.check()?;
        let ttl = match self.ttl.as_str() {
            "" => Nanos::ZERO,
            text => text.parse().ok().filter(|ttl| *ttl > Nanos::ZERO).ok_or_else(|| {
                CommandError::usage(format!("Invalid value {text:?} for -ttl: write it as 5m"))
            })?,
        };
        let client = context.client(&self.global)?;
        let asked = client.nodes().introduce(ttl.0, &self.node_name, &self.node_pool).await;
        let reply =
            asked.map_err(|error| CommandError::request("generating client introduction token", &error))?;
        self.output.print(context.ui, &reply.raw, || {
            format!("Successfully generated client introduction token:\n\n{}", reply.value.jwt)
        })
    }
}
