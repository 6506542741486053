//! The interface to the parser of job files, which the agent runs in a process of its own.
//!
//! Limits: types only; this crate never parses a job file itself.

use serde::{Deserialize, Serialize};

use crate::ApiError;

/// A job file to parse.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ParseRequest {
    /// The text of the job file.
    pub source: String,
    /// The text of its variables file; may be empty.
    pub variables: String,
    /// Whether the answer has all defaults filled in.
    pub canonicalize: bool,
}

/// The reason why a job file gave no job.
#[derive(Debug, thiserror::Error)]
pub enum ParseJobError {
    /// The parser refused it, with these diagnostics.
    #[error("{0}")]
    Invalid(String),
    /// The parser ran out of this many bytes.
    #[error("Job too large; parsing it takes more than {} MiB of memory.", .0 >> 20)]
    Memory(usize),
    /// The parser ran out of this many seconds.
    #[error("Job too large; parsing it takes more than {0} seconds of CPU time.")]
    CpuTime(u64),
    /// The parser could not be started, or broke.
    #[error("the parser's process failed")]
    Process(#[from] std::io::Error),
}

impl From<ParseJobError> for ApiError {
    fn from(error: ParseJobError) -> Self {
        let text = format!("Failed to parse job: {}", text::with_causes(&error));
        match error {
            ParseJobError::Invalid(_) | ParseJobError::Memory(_) | ParseJobError::CpuTime(_) => {
                ApiError::bad_request(text)
            }
            ParseJobError::Process(_) => ApiError::internal(text),
        }
    }
}
