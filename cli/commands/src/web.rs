//! `ui`: the web interface, at the page of a thing.

use api::Query;
use frontend::Context;
use frontend::GlobalArgs;
use frontend::{CommandError, CommandResult, Exit};
use serde_json::json;

use super::status::the_one;

/// Open the web interface
///
/// Prints the URL, and opens it in a browser if there is a desktop. With an ID or ID prefix, it opens the page of that
/// job, allocation, client, evaluation or deployment.
#[derive(clap::Args, Debug)]
pub(crate) struct UiArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Print the URL without opening it
    #[arg(long)]
    show_url: bool,

    /// Sign in with the current token, through a one-time secret in the URL
    #[arg(long, alias = "login")]
    authenticate: bool,

    /// ID or ID prefix
    #[arg(value_name = "id")]
    id: Option<String>,
}

impl UiArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let client = context.client(&self.global)?;
        let place = match &self.id {
            None => String::new(),
            Some(id) => page(&client, id).await?,
        };
        let address = format!("{}{place}", context.http_address(&client));
        if !self.authenticate {
            context.ui.report(&format!("URL for web UI: {address}"), &json!({ "URL": address }));
            self.open(context, &address);
            return Ok(Exit::OK);
        }
        let made = client.acl().one_time_secret().await;
        let secret = made.map_err(|error| {
            let failed = CommandError::request("creating a one-time token", &error);
            match error {
                api::ApiError::Status { status: 403, .. } => failed.hint(
                    "-authenticate passes your token on to the browser: give it with -token or NOMAD_TOKEN.",
                ),
                _ => failed,
            }
        })?;
        let start = if place.is_empty() { "/ui/" } else { "" };
        let separator = if place.contains('?') { '&' } else { '?' };
        let address = format!("{address}{start}{separator}ott={secret}");

        let result = json!({ "URL": address });
        context.ui.report(&format!("URL for web UI, valid for one use: {address}"), &result);
        self.open(context, &address);
        Ok(Exit::OK)
    }

    fn open(&self, context: &Context<'_>, address: &str) {
        if !self.show_url {
            context.open_in_browser(address);
        }
    }
}

/// Returns the path of the page of whatever has an id.
async fn page(client: &api::Client, id: &str) -> Result<String, CommandError> {
    let failed = |error| CommandError::request(&format!("querying search with id {id:?}"), &error);
    let found = client.status().search(id, "all").await.map_err(failed)?;
    let job = |namespace: &str, id: &str| format!("/ui/jobs/{}@{namespace}", api::segment(id));
    Ok(match the_one(&found.value, id)? {
        Some(("allocs", id)) => format!("/ui/allocations/{id}"),
        Some(("nodes", id)) => format!("/ui/clients/{id}"),
        Some(("evals", id)) => format!("/ui/evaluations?currentEval={id}"),
        Some(("deployment", id)) => {
            let deployment = client.deployments().info(&id, Query::default()).await.map_err(failed)?.value;
            format!("{}/deployments?id={id}", job(&deployment.namespace, &deployment.job_id))
        }
        Some((_, id)) => job(client.config().namespace.as_deref().unwrap_or("default"), &id),
        None => return Err(CommandError::not_found(format!("No matches found for id {id:?}"))),
    })
}
