//! `tls token`.

use std::path::Path;

use api::{Address, Client, ClientConfig, Request};
use frontend::{CommandError, CommandResult, Context, Exit, GlobalArgs};
use primitives::Nanos;
use serde_json::{Value, json};

/// Create a one-time token for a new host
///
/// The command must connect to a server with tls.ca_key_file, which 'nomadctl tls init' sets up. On the new host, pass
/// the token to 'nomadctl tls init -token'. It is valid for one certificate.
///
/// Requires an ACL management token, or root on the server itself, where the command uses the agent's local socket.
#[derive(clap::Args, Debug)]
pub(crate) struct TokenArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Create a token for a server instead of a client
    #[arg(long)]
    server: bool,

    /// Lifetime of the token
    #[arg(long, value_name = "duration", default_value = "15m")]
    ttl: String,
}

impl TokenArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let ttl: Result<Nanos, _> = self.ttl.parse();
        let ttl = ttl.map_err(|error| CommandError::usage(format!("Error parsing -ttl: {error}")))?;
        let client = context.client(&self.global)?;
        let role = if self.server { "server" } else { "client" };
        let request =
            || Request::put("/v1/tls/token", api::Query::default(), json!({ "Role": role, "TTL": ttl.0 }));
        let mut reply = client.json::<Value>(request()).await;
        if reply.as_ref().is_err_and(|error| error.status() == Some(403))
            && let Some(own) = own_socket(&client).await
        {
            let answer = own.json::<Value>(request()).await;
            // Whoever may not open it hears what the agent has said.
            if !answer.as_ref().is_err_and(|error| error.status().is_none()) {
                reply = answer;
            }
        }
        let reply = reply.map_err(|error| CommandError::request("making a join token", &error))?;
        context.ui.report(reply.value["Token"].as_str().unwrap_or_default(), &reply.raw);
        Ok(Exit::OK)
    }
}

/// The agent's own socket, if it is on this host and the caller may open it.
async fn own_socket(client: &Client) -> Option<Client> {
    let asked = client.json::<Value>(Request::get("/v1/tls/token", api::Query::default())).await;
    let path = asked.ok()?.value["Socket"].as_str()?.to_owned();
    if !Path::new(&path).exists() {
        return None;
    }
    Client::new(ClientConfig::new(Address::Unix { path: path.into() })).ok()
}
