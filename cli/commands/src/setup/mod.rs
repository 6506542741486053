//! `setup`: has Consul and Vault trust the identities of tasks.
//!
//! Both check them with the keys at `/.well-known/jwks.json`. Limits: what is there already is left as it is; only what these
//! commands made, by its name, is removed.

mod consul;
mod report;
mod vault;

use std::path::PathBuf;

use frontend::CommandError;
use frontend::Context;
use frontend::subcommands;
use serde_json::{Value, json};

/// Name of what tasks log in by.
const METHOD: &str = "nomad-workloads";

subcommands! {
    /// The subcommands of `setup`.
    #[derive(clap::Subcommand, Debug)]
    pub(super) enum SetupCommand {
        Consul(consul::ConsulArgs),
        Vault(Box<vault::VaultArgs>),
    }
}

/// Flags that `setup consul` and `setup vault` share.
#[derive(clap::Args, Clone, Debug)]
struct TrustArgs {
    /// URL at which Consul or Vault can fetch the public keys (JWKS) of this cluster
    #[arg(long, value_name = "url", default_value = "http://localhost:4646/.well-known/jwks.json")]
    jwks_url: String,

    /// CA certificate for verifying the JWKS URL
    #[arg(long, value_name = "path")]
    jwks_ca_file: Option<PathBuf>,

    /// Remove the configuration that this command created
    #[arg(long)]
    destroy: bool,

    /// Do not ask for confirmation
    #[arg(long = "y", alias = "yes")]
    yes: bool,
}

impl TrustArgs {
    /// The CA certificate as text; empty when none is given.
    fn ca(&self) -> Result<String, CommandError> {
        let Some(file) = &self.jwks_ca_file else { return Ok(String::new()) };
        std::fs::read_to_string(file)
            .map_err(|error| CommandError::io(format!("Error reading {}: {error}", file.display())))
    }

    /// Shows the title and the content of each object, and asks whether to go on.
    fn may(&self, context: &Context<'_>, program: &str, what: &[(String, String)]) -> bool {
        let verb = if self.destroy { "removed from" } else { "created in" };
        let shown = |(title, content): &(String, String)| {
            let content = content.lines().filter(|line| !self.destroy && !line.is_empty());
            content.fold(format!("  {title}"), |text, line| format!("{text}\n      {line}"))
        };
        let lines: Vec<String> = what.iter().map(shown).collect();
        context
            .ui
            .print(&format!("To be {verb} {program}, unless that is so already:\n\n{}\n", lines.join("\n")));
        if self.destroy {
            context
                .ui
                .print("All else in that auth method goes with it, and running tasks lose their tokens.\n");
        }
        let may = self.yes || context.ui.confirm("Go on?");
        if !may {
            context.ui.report("Nothing was changed.", &json!({ "Canceled": true }));
        }
        may
    }
}

/// The fields of an object, one a line.
fn fields(object: &Value) -> String {
    let line = |(key, value): (&String, &Value)| match value.as_str() {
        Some(text) if text.contains('\n') => {
            format!("{key}:\n  {}\n", text.trim().replace("\n\n", "\n").replace('\n', "\n  "))
        }
        _ if value.is_object() => format!("{key}:\n  {}\n", fields(value).trim().replace('\n', "\n  ")),
        _ => format!("{key} = {value}\n"),
    };
    object.as_object().into_iter().flatten().map(line).collect()
}
