//! `job validate`.

use api::view::ValidateResponse;
use frontend::job_file::{JobFile, JobFileArgs};
use frontend::{CommandError, CommandResult, Context, Exit, GlobalArgs};
use model::{Job, JobDraft, JobLimits};
use serde_json::{Value, json};

use crate::show;

/// The start of an item in a list of warnings.
const BULLET: &str = "\n* ";

/// Check a job file
///
/// The file is parsed locally and the job is validated by an agent. If no agent is reachable, the job is validated
/// locally with a warning: checks that depend on the cluster are skipped. Unsupported features, unknown keys of
/// built-in drivers and unknown template functions are reported as warnings either way.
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
        let client = context.client(&self.global).map_err(|error| error.with_exit(Exit::PLAN_FAILED))?;
        let client = file.scope(&client);
        let job = JobDraft::from_json(&file.job).map(|draft| draft.into_job("global"));
        let mut answer = match client.jobs().validate(&file.job).await {
            Ok(reply) => reply.value,
            // It is so wrong that nothing of it was looked at.
            Err(error) if error.status() == Some(400) => {
                ValidateResponse { error: error.body().unwrap_or_default().to_owned(), ..Default::default() }
            }
            Err(error) => {
                let text = format!(
                    "The job was not checked by an agent, only here ({error}).\nThe drivers' configuration was not \
                     validated, apart from the names of its keys."
                );

                let no_job = |error| CommandError::invalid(format!("Error getting job struct: {error}"));
                return verdict(context, &validate_locally(&job.map_err(no_job)?), Some(&text));
            }
        };
        let caveat = (!answer.driver_config_validated)
            .then_some("Driver configuration not validated since no agent could check it.");
        if let Ok(job) = &job {
            answer.warnings = list_warnings(job, split_warnings(&answer.warnings));
        }
        verdict(context, &answer, caveat)
    }
}

/// Prints what was found, and ends the command. A `caveat` says what was not checked.
fn verdict(context: &Context<'_>, answer: &ValidateResponse, caveat: Option<&str>) -> CommandResult {
    if context.ui.is_json() {
        context.ui.document(&document(answer, caveat));
    } else if let Some(caveat) = caveat {
        context.ui.warn(caveat);
    }

    if let Some(warnings) = show::warnings_block(&answer.warnings) {
        context.ui.print(&format!("{warnings}\n"));
    }
    if answer.error.is_empty() && answer.validation_errors.is_empty() {
        context.ui.print("Job validation successful");
        return Ok(Exit::OK);
    }
    let lines = answer.validation_errors.join("\n");
    let errors = if answer.error.is_empty() { &lines } else { &answer.error };
    Err(CommandError::invalid(format!("Job validation errors:\n{errors}")))
}

fn document(answer: &ValidateResponse, caveat: Option<&str>) -> Value {
    let mut errors = answer.validation_errors.clone();
    if errors.is_empty() && !answer.error.is_empty() {
        errors.push(answer.error.clone());
    }
    let mut warnings = split_warnings(&answer.warnings);
    warnings.extend(caveat.map(str::to_owned));

    json!({
        "Valid": errors.is_empty(), "ValidationErrors": errors, "Warnings": warnings,
        "DriverConfigValidated": answer.driver_config_validated,
    })
}

/// Checks a job as a server would, but for what only a server knows.
fn validate_locally(job: &Job) -> ValidateResponse {
    // Whether there is a Vault, and how high priorities may be, only a server knows.
    let limits =
        JobLimits { refuse_vault: false, max_priority: JobLimits::HIGHEST_PRIORITY, ..JobLimits::default() };
    let report = job.validate_within(&limits);
    ValidateResponse {
        error: report.error_text().unwrap_or_default(),
        validation_errors: report.flat_errors(),
        warnings: list_warnings(job, report.warnings),
        ..ValidateResponse::default()
    }
}

/// Takes an agent's list of warnings apart.
fn split_warnings(text: &str) -> Vec<String> {
    let items = text.split_once(BULLET).map_or(text, |(_heading, items)| items);
    items.split_terminator(BULLET).map(|item| item.trim_end().to_owned()).collect()
}

/// Formats the given warnings, followed by those that they lack: no server knows drivers and templates, and an older one
/// does not know every gap.
fn list_warnings(job: &Job, mut warnings: Vec<String>) -> String {
    for warning in job.gap_warnings().into_iter().chain(super::lint::lint_job(job)) {
        if !warnings.contains(&warning) {
            warnings.push(warning);
        }
    }

    match warnings.as_slice() {
        [] => String::new(),
        [warning] => format!("1 warning:\n{BULLET}{warning}"),
        all => format!("{} warnings:\n{BULLET}{}", all.len(), all.join(BULLET)),
    }
}
