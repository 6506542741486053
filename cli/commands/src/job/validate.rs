//! `job validate`.

use api::view::ValidateResponse;
use frontend::job_file::{JobFile, JobFileArgs};
use frontend::{CommandError, CommandResult, Context, ErrorKind, Exit, GlobalArgs};
use model::document::DecodeError;
use model::{JobDraft, JobLimits};
use serde_json::Value;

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
                return verdict(context, &validate_locally(&file.job).map_err(no_job)?);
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

/// Checks a job as a server would, but for what only a server knows.
fn validate_locally(job: &Value) -> Result<ValidateResponse, DecodeError> {
    let draft = JobDraft::from_json(job)?;
    // Whether there is a Vault, and how high priorities may be, only a server knows.
    let limits =
        JobLimits { refuse_vault: false, max_priority: JobLimits::HIGHEST_PRIORITY, ..JobLimits::default() };
    let job = draft.into_job("global");
    let mut report = job.validate_within(&limits);
    report.warnings.extend(job.unsupported().iter().map(ToString::to_string));
    let warnings = report.warnings.iter().map(|warning| format!("* {warning}"));
    let count = report.warnings.len();
    let heading = format!("{count} {}:\n", if count == 1 { "warning" } else { "warnings" });
    Ok(ValidateResponse {
        error: report.error_text().unwrap_or_default(),
        warnings: if count == 0 {
            String::new()
        } else {
            std::iter::once(heading).chain(warnings).collect::<Vec<_>>().join("\n")
        },
        ..ValidateResponse::default()
    })
}
