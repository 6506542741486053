//! `tls ca export`.

use api::Request;
use frontend::{CommandError, CommandResult, Context, Exit, GlobalArgs};
use serde_json::Value;

/// Print the CA certificate of the region
///
/// Regions whose agents have no tls block trust each other once the servers of each have the CA certificate of the
/// other. Save the output to a file in the other region and name it in tls { region "NAME" { ca_file = "…" } }. The
/// certificate is not secret.
#[derive(clap::Args, Debug)]
pub(crate) struct CaExportArgs {
    #[command(flatten)]
    global: GlobalArgs,
}

impl CaExportArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let client = context.client(&self.global)?;
        let asked = client.json::<Value>(Request::get("/v1/tls/authority", api::Query::default())).await;
        let reply = asked.map_err(|error| CommandError::request("reading the CA", &error))?;
        context.ui.report(reply.value["CA"].as_str().unwrap_or_default().trim_end(), &reply.raw);
        Ok(Exit::OK)
    }
}
