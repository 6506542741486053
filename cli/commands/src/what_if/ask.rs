//! Shared code of the `whatif` commands: asks the live cluster or a saved state, and shows the answer.
//!
//! Limits: a saved state is asked as of its last entry, with a fixed seed: the same question has the same answer.

use std::path::{Path, PathBuf};

use api::view::WhatIfView;
use api::{Meta, Reply};
use frontend::format::{Length, OutputArgs};
use frontend::{CommandError, CommandResult, Context, GlobalArgs};
use http_api::what_if::{DraftNamespace, WhatIfQuestion};
use serde_json::Value;
use server::archive;

use crate::show;

/// Ids of supposed evaluations and nodes follow from it when a saved state is asked.
const SEED: u128 = 0x0077_6861_7469_6600;

/// Flags for the source of the state and the output format.
#[derive(clap::Args, Clone, Debug)]
pub(super) struct AskArgs {
    #[command(flatten)]
    pub(super) global: GlobalArgs,
    #[command(flatten)]
    pub(super) output: OutputArgs,

    /// Use a file from 'operator snapshot save' instead of a live cluster
    #[arg(long, value_name = "file")]
    snapshot: Option<PathBuf>,

    /// Show every change, and full IDs
    #[arg(long)]
    verbose: bool,
}

impl AskArgs {
    /// Asks and prints; `namespace` is the one that a job file names.
    pub(super) async fn ask(
        &self,
        question: &Value,
        namespace: Option<&str>,
        context: &Context<'_>,
    ) -> CommandResult {
        self.output.check()?;
        let reply = match &self.snapshot {
            Some(path) => self.ask_saved(path, question, namespace)?,
            None => {
                let client = context.client(&self.global)?.scoped(None, namespace);
                let asked = client.explain().what_if(question.clone()).await;
                asked.map_err(|error| CommandError::request("asking what would happen", &error))?
            }
        };
        self.output
            .print(context.ui, &reply.raw, || show::what_if(&reply.value, Length::verbose(self.verbose)))
    }

    fn ask_saved(
        &self,
        path: &Path,
        question: &Value,
        namespace: Option<&str>,
    ) -> Result<Reply<WhatIfView>, CommandError> {
        let saved = archive::load(path)
            .map_err(|error| CommandError::io(format!("Error reading the snapshot: {error}")))?;
        let (state, region) = (saved.state, saved.meta.region);
        let given = namespace.or(self.global.namespace.as_deref());
        let namespace = DraftNamespace { name: given.unwrap_or("default"), given: given.is_some() };
        let failed = |error: http_api::ApiError| {
            CommandError::invalid(format!("Error asking what would happen: {}", error.text()))
        };
        let request = http_api::body::typed(question.clone()).map_err(failed)?;
        let question = WhatIfQuestion::parse(request, namespace, &state, &region).map_err(failed)?;
        let what = question.answer(&state, state.now, &region, SEED, &|| true).map_err(failed)?;
        let value = http_api::views::what_if(&what, &|_| true);
        Ok(Reply { raw: serde_json::json!(value), value, meta: Meta::default() })
    }
}
