//! `namespace inspect`.

use frontend::Context;
use frontend::GlobalArgs;
use frontend::format::{OutputArgs, document};
use frontend::{CommandError, CommandResult};

/// Print a namespace as JSON
#[derive(clap::Args, Debug)]
pub(crate) struct InspectArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Format the response with a Go template
    #[arg(long = "t", value_name = "template")]
    template: Option<String>,

    /// Name of a namespace
    #[arg(value_name = "namespace")]
    name: String,
}

impl InspectArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let client = context.client(&self.global)?;
        let asked = client.namespaces().info(&self.name).await;
        let reply = asked.map_err(|error| CommandError::request("querying namespace", &error))?;
        let reply = document::NAMESPACE.of(reply);
        let output = OutputArgs { json: context.ui.is_json(), template: self.template.clone() };
        output.print_data(context.ui, &reply.raw)
    }
}
