//! The coverage of a backup, which decides whether a newer one makes it dispensable.
//!
//! Limits: root keys are sealed, so they are compared by their number.

use std::path::Path;

use model::Name;
use server::archive::{self, Inspected, ReadError};

/// The facts by which two backups are compared.
pub(super) struct Coverage {
    cluster: Name,
    index: u64,
    /// The number of root keys that it lacks; none if it was saved without keys.
    missing_keys: Option<u64>,
}

/// The reason for keeping a backup beyond its time.
#[derive(Debug, thiserror::Error)]
pub(super) enum KeepReason {
    #[error(transparent)]
    Unreadable(#[from] ReadError),
    #[error("it is of another cluster than the new snapshot")]
    OtherCluster,
    #[error("its state is newer than that of the new snapshot")]
    NewerState,
    #[error("it has root keys that the new snapshot lacks")]
    RootKeys,
}

impl Coverage {
    pub(super) fn read(path: &Path) -> Result<Self, KeepReason> {
        Ok(Self::of(&archive::inspect(path)?))
    }

    pub(super) fn of(backup: &Inspected) -> Self {
        let missing_keys = backup.meta.root_keys.is_some().then(|| backup.lost_root_keys());
        Self { cluster: Name::clone(&backup.cluster_id), index: backup.meta.index, missing_keys }
    }

    /// Checks that this backup can take the place of an older one.
    pub(super) fn supersede(&self, old: &Self) -> Result<(), KeepReason> {
        if !old.cluster.is_empty() && old.cluster != self.cluster {
            Err(KeepReason::OtherCluster)
        } else if old.index > self.index {
            Err(KeepReason::NewerState)
        } else if old.missing_keys.is_some_and(|before| self.missing_keys.is_none_or(|now| now > before)) {
            Err(KeepReason::RootKeys)
        } else {
            Ok(())
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn backup(cluster: &str, index: u64, missing_keys: Option<u64>) -> Coverage {
        Coverage { cluster: cluster.into(), index, missing_keys }
    }

    #[test]
    fn a_worse_backup_does_not_supersede_a_good_one() {
        let good = backup("a", 16, Some(0));
        for worse in [
            backup("", 0, Some(0)),
            backup("b", 99, Some(0)),
            backup("a", 4, Some(0)),
            backup("a", 99, Some(1)),
            backup("a", 99, None),
        ] {
            assert!(worse.supersede(&good).is_err());
            assert!(worse.supersede(&worse).is_ok(), "backups of its own kind do not pile up");
        }
        assert!(backup("a", 17, Some(0)).supersede(&good).is_ok());
    }
}
