//! `acl bootstrap`.

use frontend::Context;
use frontend::GlobalArgs;
use frontend::format::OutputArgs;
use frontend::{CommandError, CommandResult, Exit};

use crate::{show, spec};

/// Create the initial management token
///
/// This works only once. If the token is lost, run the command again: the error names a reset index, the leader, and a
/// file on the leader, <data_dir>/server/acl-bootstrap-reset. Write the index into that file and run the command once
/// more. The file is removed after use.
#[derive(clap::Args, Debug)]
pub(crate) struct BootstrapArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    output: OutputArgs,

    /// File with the token's secret, a UUID, or - for stdin. Default: a random secret
    #[arg(value_name = "path")]
    path: Option<String>,
}

impl BootstrapArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        self.output.check()?;
        let client = context.client(&self.global)?;
        let secret = match &self.path {
            Some(path) => spec::read(context, path)?,
            None => String::new(),
        };
        let asked = client.acl().bootstrap(secret.trim()).await;
        let reply = asked.map_err(|error| CommandError::request("bootstrapping", &error))?;
        self.output.print(context.ui, &reply.raw, || show::acl_token(&reply.value))?;
        let unproven = reply.raw["ServersWithoutProof"].as_array().into_iter().flatten();
        let unproven: Vec<&str> = unproven.filter_map(serde_json::Value::as_str).collect();
        if !unproven.is_empty() {
            context.ui.warn(&format!(
                "These servers joined while nothing was asked of them, and hold all state and keys: {}. Remove those that are not \
                 yours: {}",
                unproven.join(", "),
                context.hints.command("operator raft remove-peer")
            ));
        }
        Ok(Exit::OK)
    }
}
