//! `operator metrics`.

use api::{Query, Request};
use frontend::Context;
use frontend::GlobalArgs;
use frontend::format::OutputArgs;
use frontend::{CommandError, CommandResult, Exit};

/// Print the metrics of an agent
#[derive(clap::Args, Debug)]
pub(crate) struct MetricsArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    output: OutputArgs,

    /// Indent the JSON
    #[arg(long)]
    pretty: bool,

    /// Output format: prometheus for the Prometheus text format
    #[arg(long, value_name = "format")]
    format: Option<String>,
}

impl MetricsArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        self.output.check()?;
        if context.ui.is_json() && self.format.as_deref() == Some("prometheus") {
            return Err(CommandError::usage("-format=prometheus cannot be used with -json-output"));
        }

        let client = context.client(&self.global)?;
        let failed = |error: api::ApiError| CommandError::request("querying metrics", &error);
        let mut query = Query::default();
        if self.pretty {
            query = query.with("pretty", "true");
        }
        if let Some(format) = &self.format {
            query = query.with("format", format);
        }
        let request = Request::get("/v1/metrics", query);
        if self.format.is_none() {
            let reply = client.json::<serde_json::Value>(request.clone()).await.map_err(failed)?;
            if self.output.is_machine() {
                return self.output.print_data(context.ui, &reply.raw);
            }
        }
        let mut answer = client.send(request).await.map_err(failed)?.checked().await.map_err(failed)?;
        while let Some(bytes) = answer.chunk().await.map_err(failed)? {
            context.ui.raw_out(&bytes);
        }
        context.ui.raw_out(b"\n");
        Ok(Exit::OK)
    }
}
