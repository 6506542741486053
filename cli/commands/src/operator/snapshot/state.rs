//! `operator snapshot state`.

use std::path::PathBuf;

use frontend::format::ordered_json;
use frontend::{CommandError, CommandResult, Context, Exit};
use http_api::filter::Filter;
use http_api::views;
use server::archive;

/// Print the contents of a snapshot as JSON
///
/// No server is needed. Secrets of tokens and items of variables are left out.
#[derive(clap::Args, Debug)]
pub(crate) struct StateArgs {
    /// Print only records that match this filter expression, such as 'JobID == "web"'
    #[arg(long, value_name = "expression", default_value = "")]
    filter: String,

    /// Path of the snapshot file
    #[arg(value_name = "file")]
    file: PathBuf,
}

impl StateArgs {
    pub(crate) fn run(&self, context: &Context<'_>) -> CommandResult {
        let filter = Filter::parse_optional(&self.filter)
            .map_err(|error| CommandError::usage(format!("Error parsing the filter: {error}")))?;
        let saved = archive::load(&self.file)
            .map_err(|error| CommandError::io(format!("Error reading {}: {error}", self.file.display())))?;
        context.ui.print_data(&ordered_json(&views::whole(&saved.state, filter.as_ref())));
        Ok(Exit::OK)
    }
}
