//! `context use`.

use frontend::contexts::{Contexts, NONE};
use frontend::{CommandResult, Context, Exit};
use serde_json::json;

use super::list::document;

/// Variables that win over the current context.
const OVERRIDES: [&str; 11] = [
    "NOMAD_CONTEXT",
    "NOMAD_ADDR",
    "NOMAD_REGION",
    "NOMAD_NAMESPACE",
    "NOMAD_TOKEN",
    "NOMAD_CACERT",
    "NOMAD_CAPATH",
    "NOMAD_CLIENT_CERT",
    "NOMAD_CLIENT_KEY",
    "NOMAD_TLS_SERVER_NAME",
    "NOMAD_SKIP_VERIFY",
];

/// Make a context the current one
///
/// Commands in all your terminals then use it, except where flags or NOMAD_* variables say otherwise. To switch a single
/// terminal, set NOMAD_CONTEXT.
#[derive(clap::Args, Debug)]
pub(crate) struct UseArgs {
    /// Name of the context, or 'none' to go back to the agent on this machine
    #[arg(value_name = "context")]
    name: String,
}

impl UseArgs {
    pub(crate) fn run(&self, context: &Context<'_>) -> CommandResult {
        let name = &self.name;
        let saved = Contexts::update(context.env, |contexts| {
            contexts.current = (name != NONE).then(|| name.clone());
            contexts.current.as_deref().map(|name| contexts.get(name).cloned()).transpose()
        })?;

        match saved {
            Some(saved) => context.ui.report(
                &format!("Using context {name:?} ({})", saved.address),
                &document(name, &saved, true),
            ),
            None => context.ui.report("Using no context", &json!({ "Name": NONE, "Current": true })),
        }
        for variable in OVERRIDES.into_iter().filter(|variable| context.env.get(variable).is_some()) {
            context.ui.warn(&format!("Warning: {variable} is set in this shell and takes precedence"));
        }
        Ok(Exit::OK)
    }
}
