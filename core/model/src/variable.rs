//! Variables: small maps of texts under a path, and the locks on them.
//!
//! Servers keep the items sealed by a root key; what is readable here is where they lie and when they changed.
//! Limits: [`MAX_VARIABLE_BYTES`] of items; a path has at most [`MAX_PATH`] characters.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::{LockId, Name, Nanos, Sealed, Timestamp};

/// Names and values of one variable together, in bytes.
pub const MAX_VARIABLE_BYTES: usize = 64 << 10;
/// Characters of a path.
pub const MAX_PATH: usize = 128;
/// Shortest time that a lock lives without being renewed.
pub const MIN_LOCK_TTL: Nanos = Nanos::from_secs(10);
/// Longest time that a lock lives without being renewed.
pub const MAX_LOCK_TTL: Nanos = Nanos::from_mins(24 * 60);
/// Lifetime and delay of a lock that names none.
pub const DEFAULT_LOCK_TIME: Nanos = Nanos::from_secs(15);

/// The location of a variable.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct VariableKey {
    /// Its namespace, which need not exist.
    pub namespace: Name,
    /// Its path.
    pub path: Name,
}

impl VariableKey {
    /// The key of the variable at `path` in `namespace`.
    #[must_use]
    pub fn new(namespace: impl Into<Name>, path: impl Into<Name>) -> Self {
        Self { namespace: namespace.into(), path: path.into() }
    }
}

impl fmt::Display for VariableKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}@{}", self.path, self.namespace)
    }
}

/// A variable as the servers keep it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Variable {
    /// Its namespace and path.
    pub key: VariableKey,
    /// Its items, sealed.
    pub items: Sealed,
    /// The exclusive lock on it, if any.
    pub lock: Option<VariableLock>,
    /// Nobody gets a lock before: the last holder may not know yet that he lost it.
    pub free_at: Timestamp,
    /// Index that created it.
    pub create_index: u64,
    /// The creation time.
    pub create_time: Timestamp,
    /// Index that last changed it.
    pub modify_index: u64,
    /// The time at which its items last changed.
    pub modify_time: Timestamp,
}

/// A lock on a variable: only who knows its id may write, until it is released or not renewed in time.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct VariableLock {
    /// Proves ownership.
    pub id: LockId,
    /// Its lifetime without renewal.
    pub ttl: Nanos,
    /// The time for which nobody can acquire it after it has expired.
    pub delay: Nanos,
    /// Index of the last sign of its holder.
    pub renewed: u64,
}

/// The reason for refusing a variable, its path or its lock.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum VariableError {
    /// The path has characters that it must not have, or too many.
    #[error("invalid path {0:?}")]
    Path(String),
    /// The top-level directory `nomad` is kept for what the system reads.
    #[error(
        "only paths at \"nomad/jobs\" or \"nomad/job-templates\" and below are valid paths under the top-level \
         \"nomad\" directory"
    )]
    Reserved,
    /// There are no items.
    #[error("variable has no items")]
    Empty,
    /// The items are too large.
    #[error("variables are limited to 64KiB in total size")]
    TooLarge,
    /// The lock lives too long or too short.
    #[error("the TTL of a lock must be between 10s and 24h, not {0}")]
    LockTtl(Nanos),
    /// The delay of the lock is negative or longer than a lock may live.
    #[error("the delay of a lock must be between 0s and 24h, not {0}")]
    LockDelay(Nanos),
}

/// Checks a path: letters, digits, `-`, `_`, `~` and `/`; below `nomad` only what the system knows.
///
/// # Errors
/// [`VariableError::Path`], [`VariableError::Reserved`]
pub fn check_path(path: &str) -> Result<(), VariableError> {
    let fits = |c: char| c.is_ascii_alphanumeric() || matches!(c, '-' | '_' | '~' | '/');
    if path.is_empty() || path.len() > MAX_PATH || !path.chars().all(fits) {
        return Err(VariableError::Path(path.to_owned()));
    }
    let mut parts = path.split('/');
    match (parts.next(), parts.next()) {
        (Some("nomad"), Some("jobs" | "job-templates")) => Ok(()),
        (Some("nomad"), _) => Err(VariableError::Reserved),
        _ => Ok(()),
    }
}

impl VariableLock {
    /// A lock of these times.
    ///
    /// # Errors
    /// [`VariableError::LockTtl`], [`VariableError::LockDelay`]
    pub fn new(id: LockId, ttl: Option<Nanos>, delay: Option<Nanos>) -> Result<Self, VariableError> {
        let ttl = ttl.unwrap_or(DEFAULT_LOCK_TIME);
        let delay = delay.unwrap_or(DEFAULT_LOCK_TIME);
        if !(MIN_LOCK_TTL..=MAX_LOCK_TTL).contains(&ttl) {
            return Err(VariableError::LockTtl(ttl));
        }
        if !(Nanos::ZERO..=MAX_LOCK_TTL).contains(&delay) {
            return Err(VariableError::LockDelay(delay));
        }
        Ok(Self { id, ttl, delay, renewed: 0 })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn below_nomad_only_known_directories_are_paths() {
        for good in
            ["a", "a/b-c_d~e", "nomad/jobs", "nomad/jobs/web/front", "nomad/job-templates/x", "nomadic"]
        {
            assert_eq!(check_path(good), Ok(()), "{good}");
        }
        for bad in ["nomad", "nomad/", "nomad/zip", "nomad/jobsx"] {
            assert_eq!(check_path(bad), Err(VariableError::Reserved), "{bad}");
        }
        for bad in ["", "a b", "a.b", "ä", &"x".repeat(129)] {
            assert_eq!(check_path(bad), Err(VariableError::Path(bad.to_owned())));
        }
    }
}
