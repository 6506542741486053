//! `operator root keyring rotate`.

use std::slice;

use frontend::Context;
use frontend::GlobalArgs;
use frontend::format::Length;
use frontend::{CommandError, CommandResult, Exit};
use primitives::Nanos;

/// Create a new root key
///
/// New variables and identities use the new key. Old keys are kept for the data that they encrypted and signed.
#[derive(clap::Args, Debug)]
pub(crate) struct RotateArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Re-encrypt all variables with the new key
    #[arg(long)]
    full: bool,

    /// Use the new key at once, which is the default
    #[arg(long, conflicts_with = "prepublish")]
    now: bool,

    /// Publish the new key now and activate it after this time, so that other systems can fetch it first
    #[arg(long, value_name = "duration", conflicts_with = "full")]
    prepublish: Option<String>,

    /// Show full IDs
    #[arg(long)]
    verbose: bool,
}

impl RotateArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let publish_time = match &self.prepublish {
            None => None,
            Some(text) => {
                let wait: Option<Nanos> = text.parse().ok().filter(|wait| *wait > Nanos::ZERO);
                let wait = wait.ok_or_else(|| {
                    CommandError::usage(format!("Invalid value {text:?} for -prepublish: write it as 24h"))
                })?;
                Some(context.clock.now_ns().saturating_add(wait.0))
            }
        };
        let client = context.client(&self.global)?;
        let response = client.operator().rotate_root_key(self.full, publish_time).await;
        let reply = response.map_err(|error| CommandError::request("rotating the root key", &error))?;
        let table = super::table(context, slice::from_ref(&reply.value.key), Length::verbose(self.verbose));
        context.ui.report(&table, &reply.raw["Key"]);
        Ok(Exit::OK)
    }
}
