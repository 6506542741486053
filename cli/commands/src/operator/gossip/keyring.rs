//! `operator gossip keyring …`.
//!
//! Limits: `generate` asks nobody; the others ask every server that answers.

use frontend::Context;
use frontend::GlobalArgs;
use frontend::format::Table;
use frontend::subcommands;
use frontend::{CommandError, CommandResult, Exit};

subcommands! {
    /// The subcommands of `operator gossip keyring`.
    #[derive(clap::Subcommand, Debug)]
    pub(crate) enum KeyringCommand {
        Generate(super::generate::GenerateArgs),
        Install(InstallArgs),
        List(ListArgs),
        Remove(RemoveArgs),
        Use(UseArgs),
    }
}

/// Install a key on every server, without changing the active key
#[derive(clap::Args, Debug)]
pub(crate) struct InstallArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Gossip encryption key, as printed by 'operator gossip keyring generate'
    #[arg(value_name = "key")]
    key: String,
}

impl InstallArgs {
    async fn run(&self, context: &Context<'_>) -> CommandResult {
        change(context, &self.global, "install", "Installing new gossip encryption key...", &self.key).await
    }
}

/// List the keys that are installed
#[derive(clap::Args, Debug)]
pub(crate) struct ListArgs {
    #[command(flatten)]
    global: GlobalArgs,
}

impl ListArgs {
    async fn run(&self, context: &Context<'_>) -> CommandResult {
        let client = context.client(&self.global)?;
        context.ui.print("Gathering installed encryption keys...");
        let reply = client.agent().gossip_keys("list", "").await.map_err(|error| failed(&error))?;
        let mut table = Table::new(&["Key"]);
        for key in reply.value.keys.keys() {
            table.row([key.clone()]);
        }
        context.ui.report(&table.render(), &reply.raw);
        Ok(Exit::OK)
    }
}

/// Remove a key that is not in use from every server
#[derive(clap::Args, Debug)]
pub(crate) struct RemoveArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Gossip encryption key
    #[arg(value_name = "key")]
    key: String,
}

impl RemoveArgs {
    async fn run(&self, context: &Context<'_>) -> CommandResult {
        change(context, &self.global, "remove", "Removing gossip encryption key...", &self.key).await
    }
}

/// Make an installed key the active key on every server
#[derive(clap::Args, Debug)]
pub(crate) struct UseArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Gossip encryption key
    #[arg(value_name = "key")]
    key: String,
}

impl UseArgs {
    async fn run(&self, context: &Context<'_>) -> CommandResult {
        change(context, &self.global, "use", "Changing primary gossip encryption key...", &self.key).await
    }
}

async fn change(
    context: &Context<'_>,
    global: &GlobalArgs,
    order: &str,
    words: &str,
    key: &str,
) -> CommandResult {
    let client = context.client(global)?;
    context.ui.print(words);
    let reply = client.agent().gossip_keys(order, key).await.map_err(|error| failed(&error))?;
    for (server, message) in &reply.value.messages {
        context.ui.warn(&format!(
            "Warning: server {server}: {message}. Set its server.encrypt to the active key before it returns"
        ));
    }
    context.ui.document(&reply.raw);
    Ok(Exit::OK)
}

fn failed(error: &api::ApiError) -> CommandError {
    CommandError::from_api(format!("error: {error}"), error)
        .hint("The log of the server that was asked says why. Usually the key is malformed, not installed (use) or the primary one \
               (remove), or server.encrypt is not set.")
}
