//! `version`.

use frontend::{CommandResult, Context, Exit};

use crate::run::{nomad_version, version_document, version_text};

/// Print the version
///
/// When run under the name nomad, the program first prints the Nomad version that it is compatible with, for tools that
/// check for a minimum version.
#[derive(clap::Args, Debug)]
pub(super) struct VersionArgs {
    /// Print only the Nomad version that this program is compatible with
    #[arg(long)]
    nomad: bool,
}

impl VersionArgs {
    pub(crate) fn run(&self, context: &Context<'_>) -> CommandResult {
        let text = if self.nomad { nomad_version() } else { version_text(context.program) };
        context.ui.report(&text, &version_document());
        Ok(Exit::OK)
    }
}
