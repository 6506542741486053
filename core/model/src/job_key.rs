//! The key of a job.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::Name;

/// The key that identifies a job inside a region.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct JobKey {
    /// The namespace.
    pub namespace: Name,
    /// The job's id within it.
    pub id: Name,
}

impl JobKey {
    /// The key of job `id` in `namespace`.
    #[must_use]
    pub fn new(namespace: impl Into<Name>, id: impl Into<Name>) -> Self {
        Self { namespace: namespace.into(), id: id.into() }
    }
}

impl fmt::Display for JobKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.namespace, self.id)
    }
}
