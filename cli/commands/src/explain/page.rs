//! Shared flags of the `explain` commands: the nodes to show, and the form.

use api::view::ExplainView;
use api::{Query, Reply};
use frontend::CommandResult;
use frontend::Context;
use frontend::format::{Length, OutputArgs};

use crate::show;

/// Flags that select the nodes to show.
#[derive(clap::Args, Clone, Debug, Default)]
pub(super) struct NodesArgs {
    /// Show only this task group
    #[arg(long, value_name = "group")]
    group: Option<String>,

    /// Show only the node with this name, or the nodes with this ID prefix
    #[arg(long, value_name = "node")]
    node: Option<String>,

    /// Show all nodes instead of the first 20
    #[arg(long)]
    all: bool,

    /// Number of nodes to show for each group
    #[arg(long, value_name = "count")]
    per_page: Option<u32>,

    /// Number of nodes to skip
    #[arg(long, value_name = "count")]
    page_token: Option<String>,

    /// Show full IDs
    #[arg(long)]
    verbose: bool,
}

impl NodesArgs {
    /// Returns the display length of ids.
    pub(super) fn length(&self) -> Length {
        Length::verbose(self.verbose)
    }

    /// The question for these nodes.
    pub(super) fn query(&self) -> Query {
        let mut query = Query {
            per_page: self.per_page.unwrap_or(0),
            next_token: self.page_token.clone(),
            ..Query::default()
        };
        for (key, value) in [("group", &self.group), ("node", &self.node)] {
            if let Some(value) = value {
                query = query.with(key, value.clone());
            }
        }
        if self.all { query.with("all", "true") } else { query }
    }

    /// Prints an answer.
    pub(super) fn print(
        &self,
        reply: &Reply<ExplainView>,
        output: &OutputArgs,
        context: &Context<'_>,
    ) -> CommandResult {
        output.print(context.ui, &reply.raw, || show::explained(&reply.value, self.length()))
    }
}
