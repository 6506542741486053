//! `context remove`.

use frontend::contexts::{ContextError, Contexts};
use frontend::{CommandResult, Context, Exit};
use serde_json::json;

/// Remove a saved context
///
/// Its certificate files are kept, and its token stays valid in the cluster.
#[derive(clap::Args, Debug)]
pub(crate) struct RemoveArgs {
    /// Name of the context
    #[arg(value_name = "context")]
    name: String,
}

impl RemoveArgs {
    pub(crate) fn run(&self, context: &Context<'_>) -> CommandResult {
        let name = &self.name;
        let was_current = Contexts::update(context.env, |contexts| {
            contexts.by_name.remove(name).ok_or_else(|| ContextError::NotFound(name.clone()))?;
            Ok(contexts.current.take_if(|current| *current == *name).is_some())
        })?;

        let note = if was_current { "; no context is current now" } else { "" };
        context.ui.report(
            &format!("Removed context {name:?}{note}"),
            &json!({ "Name": name, "WasCurrent": was_current }),
        );
        Ok(Exit::OK)
    }
}
