//! Files that people start from.

use std::io::Write as _;

use frontend::Context;
use frontend::{CommandError, CommandResult, Exit};
use serde_json::json;

/// Writes an example; a file that is there already is left alone, and called `what` in the error.
pub(super) fn write_new(what: &str, file: &str, text: &str) -> Result<(), CommandError> {
    let failed = |error: std::io::Error| match error.kind() {
        std::io::ErrorKind::AlreadyExists => {
            CommandError::conflict(format!("{what} {file:?} already exists"))
        }
        _ => CommandError::io(format!("Failed to write {file:?}: {error}")),
    };
    let mut created = std::fs::File::create_new(file).map_err(failed)?;
    created.write_all(text.as_bytes()).map_err(failed)
}

/// Arguments of commands that write an example in either form.
#[derive(clap::Args, Debug)]
pub(crate) struct ExampleArgs {
    /// Format of the file: hcl or json
    #[arg(long, value_name = "hcl|json", value_parser = ["hcl", "json"], default_value = "hcl")]
    out: String,

    /// Print no messages
    #[arg(long)]
    quiet: bool,

    /// File to write
    #[arg(value_name = "filename")]
    file: Option<String>,
}

/// An example in both forms.
pub(super) struct Example {
    /// The subject of the example.
    pub(super) of: &'static str,
    /// Name of the file without its last part.
    pub(super) stem: &'static str,
    /// The text in HCL.
    pub(super) hcl: &'static str,
    /// The text in JSON.
    pub(super) json: &'static str,
}

impl ExampleArgs {
    /// Writes the wanted form.
    pub(super) fn write(&self, context: &Context<'_>, example: &Example) -> CommandResult {
        let file = self.file.clone().unwrap_or_else(|| format!("{}.{}", example.stem, self.out));
        write_new("File", &file, if self.out == "json" { example.json } else { example.hcl })?;
        if !self.quiet {
            context.ui.print(&format!("Example {} specification written to {file}", example.of));
        }
        context.ui.document(&json!({ "File": file }));
        Ok(Exit::OK)
    }
}
