//! The job language for commands, by `jobspec` and `model`.

use api::view::ValidateResponse;
use frontend::job_file::{JobLanguage, ParsedJob};
use jobspec::{Diagnostics, ExampleKind, FileAccess, Format, Inputs, Limits, Source, shorten, write_job};
use model::{JobDraft, JobLimits};
use serde_json::Value;

/// The parser, writer and validation that servers have as well.
#[derive(Debug)]
pub(crate) struct Jobspec;

impl JobLanguage for Jobspec {
    fn parse(
        &self,
        source: Source,
        inputs: &Inputs,
        files: &dyn FileAccess,
    ) -> Result<ParsedJob, Diagnostics> {
        let parsed = jobspec::parse(source, inputs, Some(files), Limits::own())?;
        let warnings = parsed.warning_lines().collect();
        Ok(ParsedJob { job: parsed.job.to_json(), warnings, supplied: parsed.supplied })
    }

    fn validate(&self, job: &Value) -> Result<ValidateResponse, String> {
        let draft = JobDraft::from_json(job).map_err(|error| error.to_string())?;
        // Whether there is a Vault, and how high priorities may be, only a server knows.
        let limits = JobLimits {
            refuse_vault: false,
            max_priority: JobLimits::HIGHEST_PRIORITY,
            ..JobLimits::default()
        };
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

    fn write(&self, job: &Value) -> Result<String, String> {
        let source = Source { file_name: "job".to_owned(), text: job.to_string(), format: Format::ApiJson };
        let parsed = jobspec::parse(source, &Inputs::default(), None, Limits::own())
            .map_err(|error| error.to_string())?;
        write_job(&shorten(&parsed.job)).map_err(|error| error.to_string())
    }

    fn example(&self, with_comments: bool) -> &'static str {
        jobspec::example(if with_comments { ExampleKind::Explained } else { ExampleKind::Short })
    }
}
