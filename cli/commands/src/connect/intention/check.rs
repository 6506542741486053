//! `connect intention check`.

use frontend::{CommandError, CommandResult, Context, Exit, GlobalArgs};

use super::PairArgs;

const DENIED: Exit = Exit(2);

/// Show whether one service may call another, and why
///
/// The exit code is 0 if it may, 2 if it may not, and 1 for an error.
#[derive(clap::Args, Debug)]
pub(crate) struct CheckArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    pair: PairArgs,
}

impl CheckArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let checked =
            context.client(&self.global)?.intentions().check(&self.pair.source, &self.pair.destination).await;
        let reply = checked.map_err(|error| CommandError::request("checking intentions", &error))?;

        let (verdict, exit) = if reply.value.allowed { ("Allowed", Exit::OK) } else { ("Denied", DENIED) };
        context.ui.report(&format!("{verdict} {}", reply.value.reason), &reply.raw);
        Ok(exit)
    }
}
