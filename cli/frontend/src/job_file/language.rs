//! The job language, as commands see it.

use std::fmt::Debug;

use api::view::ValidateResponse;
use hcl2::diagnostic::Diagnostics;
use hcl2::functions::FileAccess;
use hcl2::source::Source;
use hcl2::variables::{Inputs, SuppliedVariables};
use serde_json::Value;

/// An accepted job file.
#[derive(Debug)]
pub struct ParsedJob {
    /// The job as the API takes it.
    pub job: Value,
    /// Warnings about it, one line each.
    pub warnings: Vec<String>,
    /// The values that flags and the environment supplied for its variables.
    pub supplied: SuppliedVariables,
}

/// Everything that commands do with a job without asking an agent. Jobs are the API's JSON.
pub trait JobLanguage: Debug + Sync {
    /// Parses a job file, whose functions may read `files`.
    fn parse(
        &self,
        source: Source,
        inputs: &Inputs,
        files: &dyn FileAccess,
    ) -> Result<ParsedJob, Diagnostics>;

    /// Checks a job as a server would, but for what only a server knows. The error says why it is no job at all.
    fn validate(&self, job: &Value) -> Result<ValidateResponse, String>;

    /// Returns HCL that means the job, or the reason that there is none.
    fn write(&self, job: &Value) -> Result<String, String>;

    /// Returns the file of `job init`.
    fn example(&self, with_comments: bool) -> &'static str;
}
