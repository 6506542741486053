//! Commands that ask one thing and print the answer.

use api::{ApiError, Client, Reply};
use frontend::Context;
use frontend::GlobalArgs;
use frontend::format::OutputArgs;
use frontend::{CommandError, CommandResult};

/// The general options and the output format.
#[derive(clap::Args, Debug)]
pub(crate) struct AnswerArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    output: OutputArgs,
}

impl AnswerArgs {
    /// Asks, and prints what `show` makes of the answer unless it is for machines. An error names what was being done.
    pub(super) async fn print<T>(
        &self,
        context: &Context<'_>,
        doing: &str,
        ask: impl AsyncFnOnce(&Client) -> Result<Reply<T>, ApiError>,
        show: impl FnOnce(&T) -> String,
    ) -> CommandResult {
        self.output.check()?;
        let client = context.client(&self.global)?;
        let reply = ask(&client).await.map_err(|error| CommandError::request(doing, &error))?;
        self.output.print(context.ui, &reply.raw, || show(&reply.value))
    }
}
