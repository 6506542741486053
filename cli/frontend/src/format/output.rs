//! `-json` and `-t`.
//!
//! Limits: only one of the two; both show the agent's own JSON. As in Nomad, errors stay text unless `-json-output` is given.

use serde_json::Value;

use super::{canonical_json, render_template};
use crate::{CommandError, CommandResult, Exit, OutputMode, Ui};

/// Output for machines.
#[derive(clap::Args, Clone, Debug, Default)]
pub struct OutputArgs {
    /// Print the response as JSON
    #[arg(long)]
    pub json: bool,

    /// Format the response with a Go template
    #[arg(long = "t", value_name = "template")]
    pub template: Option<String>,
}

impl OutputArgs {
    /// Tells whether output for machines is wanted.
    #[must_use]
    pub fn is_machine(&self) -> bool {
        self.json || self.template.is_some()
    }

    /// Refuses both forms together. To be called before anything is asked.
    pub fn check(&self) -> Result<(), CommandError> {
        if self.json && self.template.is_some() {
            return Err(CommandError::usage("Both json and template formatting are not allowed"));
        }
        Ok(())
    }

    /// Keeps progress messages off stdout if `-json` is given.
    pub fn reserve_stdout(&self, ui: &Ui) {
        if self.json && !ui.is_json() {
            ui.set_mode(OutputMode::JsonStdout);
        }
    }

    /// Prints the value if output for machines is wanted, and the text otherwise.
    pub fn print(&self, ui: &Ui, value: &Value, text: impl FnOnce() -> String) -> CommandResult {
        if self.is_machine() {
            return self.print_data(ui, value);
        }

        ui.print(&text());
        Ok(Exit::OK)
    }

    /// Prints the value through the template, or as JSON if there is none.
    pub fn print_data(&self, ui: &Ui, value: &Value) -> CommandResult {
        self.check()?;
        let data = match &self.template {
            Some(template) => render_template(template, value)
                .map_err(|error| CommandError::usage(format!("Error formatting the data: {error}")))?,
            None => canonical_json(value),
        };

        ui.print_data(&data);
        Ok(Exit::OK)
    }
}
