//! `eval list`.

use frontend::Context;
use frontend::GlobalArgs;
use frontend::format::{Length, OutputArgs, PageArgs, document};
use frontend::{CommandError, CommandResult, Exit};

use crate::show;

/// List evaluations
#[derive(clap::Args, Debug)]
pub(crate) struct ListArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    page: PageArgs,

    /// Show full IDs
    #[arg(long)]
    verbose: bool,

    /// List only evaluations of this job
    #[arg(long, value_name = "job")]
    job: Option<String>,

    /// List only evaluations with this status
    #[arg(long, value_name = "status")]
    status: Option<String>,
}

impl ListArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        self.output.check()?;
        let client = context.client(&self.global)?;
        let mut query = self.page.query();
        for (key, value) in [("job", &self.job), ("status", &self.status)] {
            if let Some(value) = value {
                query = query.with(key, value.clone());
            }
        }
        let asked = client.evals().list(query).await;
        let reply = asked.map_err(|error| CommandError::request("querying evaluations", &error))?;
        let reply = document::EVAL.of(reply);
        if self.output.is_machine() {
            return self.output.print_data(context.ui, &reply.raw);
        }
        // Agents give the oldest first, and people read the newest first.
        let newest_first: Vec<_> = reply.value.iter().rev().cloned().collect();
        context.ui.print(&show::eval_list(&newest_first, Length::verbose(self.verbose)));
        context.next_page(&reply.meta.next_token);
        context.web_hint(&client, "evaluations", "evaluations");
        Ok(Exit::OK)
    }
}
