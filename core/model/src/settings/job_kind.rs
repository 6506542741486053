//! The kinds of jobs, each of which has a scheduler that operators can switch off.

use std::fmt;
use std::str::FromStr;

/// The scheduler that a job belongs to.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, serde::Serialize, serde::Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum JobKind {
    /// Runs for ever.
    Service,
    /// Runs to its end.
    Batch,
    /// Runs for ever on every feasible node.
    System,
    /// Runs to its end on every feasible node.
    Sysbatch,
}

impl JobKind {
    /// Every kind.
    pub const ALL: [Self; 4] = [Self::Service, Self::Batch, Self::System, Self::Sysbatch];

    /// The word in job files.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Service => "service",
            Self::Batch => "batch",
            Self::System => "system",
            Self::Sysbatch => "sysbatch",
        }
    }

    /// Whether its allocations run to an end.
    #[must_use]
    pub const fn is_batch(self) -> bool {
        matches!(self, Self::Batch | Self::Sysbatch)
    }

    /// Whether it runs on every feasible node.
    #[must_use]
    pub const fn is_system(self) -> bool {
        matches!(self, Self::System | Self::Sysbatch)
    }
}

impl crate::Word for JobKind {
    const WORDS: &'static [&'static str] =
        &[Self::Service.as_str(), Self::Batch.as_str(), Self::System.as_str(), Self::Sysbatch.as_str()];

    fn word(self) -> &'static str {
        self.as_str()
    }
}

impl fmt::Display for JobKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

/// A word that names no kind of job.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0:?} is not a job type: service, batch, system and sysbatch are")]
pub struct ParseJobKindError(pub String);

impl FromStr for JobKind {
    type Err = ParseJobKindError;
    fn from_str(text: &str) -> Result<Self, ParseJobKindError> {
        Self::ALL
            .into_iter()
            .find(|kind| kind.as_str() == text)
            .ok_or_else(|| ParseJobKindError(text.to_owned()))
    }
}
