//! `check`: whether an agent is well, for monitoring programs.

use frontend::Context;
use frontend::GlobalArgs;
use frontend::{CommandError, CommandResult, Exit};
use serde_json::{Value, json};

/// Exit code when something is missing.
const CRITICAL: Exit = Exit(2);

/// Check the health of an agent
///
/// The exit code is 0 if the agent is healthy and 2 if it is not. Nothing is printed unless the check fails.
#[derive(clap::Args, Debug)]
pub(crate) struct CheckArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Minimum number of other servers that a server must know
    #[arg(long, value_name = "count", default_value_t = 0)]
    min_peers: usize,

    /// Minimum number of servers that a client must know
    #[arg(long, value_name = "count", default_value_t = 1)]
    min_servers: usize,
}

impl CheckArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let stats = match context.client(&self.global)?.agent().itself().await {
            Ok(reply) => reply.value["stats"].clone(),
            Err(error) => {
                let problem = format!("unable to query agent info: {error}");
                context.ui.report(&problem, &json!({ "Healthy": false, "Problem": problem }));
                context.ui.error_for_scripts(&CommandError::from_api(problem, &error));
                return Ok(CRITICAL);
            }
        };
        if let Some(problem) = self.problem(&stats) {
            context.ui.report(&problem, &json!({ "Healthy": false, "Problem": problem }));
            return Ok(CRITICAL);
        }
        context.ui.document(&json!({ "Healthy": true, "Problem": null }));
        Ok(Exit::OK)
    }

    /// Returns the agent's problem; none if it is healthy.
    fn problem(&self, stats: &Value) -> Option<String> {
        let text = |part: &str, key: &str| stats[part][key].as_str();
        if let Some(peers) = text("raft", "num_peers") {
            let peers: usize = peers.parse().unwrap_or(0);
            return (peers < self.min_peers).then(|| {
                format!("known peers: {peers}, is less than expected number of peers: {}", self.min_peers)
            });
        }
        let servers = text("client", "known_servers").unwrap_or("");
        let servers = servers.split(',').filter(|server| !server.is_empty()).count();
        (servers < self.min_servers).then(|| {
            format!("known servers: {servers}, is less than expected number of servers: {}", self.min_servers)
        })
    }
}
