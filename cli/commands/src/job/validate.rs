//! `job validate`.

use api::view::ValidateResponse;
use frontend::Context;
use frontend::ErrorKind;
use frontend::GlobalArgs;
use frontend::job_file::{JobFile, JobFileArgs};
use frontend::{CommandError, CommandResult, Exit};

use crate::show;

/// Check a job file
///
/// The file is parsed locally and the job is validated by an agent. If no agent is reachable, the job is validated
/// locally with a warning: checks that depend on drivers or on other jobs are skipped.
#[derive(clap::Args, Debug)]
pub(crate) struct ValidateArgs {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(flatten)]
    file: JobFileArgs,

    /// Path of the job file; - reads stdin
    #[arg(value_name = "path")]
    path: String,
}

impl ValidateArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let file = JobFile::load(&self.path, &self.file, &self.global, context)?;
        for warning in &file.warnings {
            context.ui.warn(&format!("Warning: {warning}"));
        }
        // A client that cannot be made has a code of its own.
        let client =
            context.client(&self.global).map_err(|error| CommandError { kind: ErrorKind::Plan, ..error })?;
        let client = file.scope(&client);
        let answer = match client.jobs().validate(&file.job).await {
            Ok(reply) => reply.value,
            // It is so wrong that nothing of it was looked at.
            Err(error) if error.status() == Some(400) => {
                ValidateResponse { error: error.body().unwrap_or_default().to_owned(), ..Default::default() }
            }
            Err(error) => {
                let text = format!(
                    "The job was not checked by an agent, only here ({error}).\nThe drivers' configuration was not \
                     validated."
                );
                context.ui.warn(&text);
                let no_job = |error| CommandError::failed(format!("Error getting job struct: {error}"));
                return verdict(context, &context.jobs.validate(&file.job).map_err(no_job)?);
            }
        };
        if !answer.driver_config_validated {
            context.ui.warn("Driver configuration not validated since no agent could check it.");
        }
        verdict(context, &answer)
    }
}

/// Prints what was found, and ends the command.
fn verdict(context: &Context<'_>, answer: &ValidateResponse) -> CommandResult {
    if let Some(warnings) = show::warnings_block(&answer.warnings) {
        context.ui.print(&format!("{warnings}\n"));
    }
    if answer.error.is_empty() && answer.validation_errors.is_empty() {
        context.ui.print("Job validation successful");
        return Ok(Exit::OK);
    }
    let lines = answer.validation_errors.join("\n");
    let errors = if answer.error.is_empty() { &lines } else { &answer.error };
    Err(CommandError::failed(format!("Job validation errors:\n{errors}")))
}
