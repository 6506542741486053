//! Latest results of the checks of this node.
//!
//! Bounded by the checks that run.

use std::collections::{BTreeMap, HashMap};

use model::{AllocId, Name, Timestamp};
use parking_lot::Mutex;

/// The status of a check.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CheckStatus {
    /// It has not been made yet.
    Pending,
    /// It passed.
    Success,
    /// It failed.
    Failure,
}

impl CheckStatus {
    /// Returns the word of the API.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Pending => "pending",
            Self::Success => "success",
            Self::Failure => "failure",
        }
    }
}

/// The last result of a check.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CheckResult {
    /// Id of the check.
    pub id: Name,
    /// Its name.
    pub check: Name,
    /// Its service.
    pub service: Name,
    /// The task of the service; empty for one of the group.
    pub task: Name,
    /// Name of the allocation, which begins with job and group.
    pub group: Name,
    /// Whether the health of the allocation depends on it.
    pub counts: bool,
    /// The outcome of the check.
    pub status: CheckStatus,
    /// Whether it only warned.
    pub warning: bool,
    /// Status code of an HTTP answer; 0 without one.
    pub status_code: u16,
    /// The response, or the reason why there was none.
    pub output: String,
    /// The time at which the check ran.
    pub at: Timestamp,
}

/// The last results of all checks.
#[derive(Debug, Default)]
pub(crate) struct Results(pub(crate) Mutex<HashMap<AllocId, BTreeMap<Name, CheckResult>>>);

impl Results {
    /// Forgets the results of an allocation but for these checks.
    pub(crate) fn keep(&self, alloc: AllocId, checks: &[Name]) {
        let mut all = self.0.lock();
        let Some(results) = all.get_mut(&alloc) else { return };
        results.retain(|id, _| checks.contains(id));
        if results.is_empty() {
            all.remove(&alloc);
        }
    }

    /// Returns the results of an allocation, by id of the check.
    pub(crate) fn of(&self, alloc: AllocId) -> Vec<CheckResult> {
        self.0.lock().get(&alloc).map(|results| results.values().cloned().collect()).unwrap_or_default()
    }
}
