//! The retention of what has ended: records and root keys on servers, directories on clients.

use primitives::Nanos;

/// The retention times of terminal objects.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct GcOptions {
    /// Time between two passes.
    pub interval: Nanos,
    /// Evaluations and their allocations.
    pub evals: Nanos,
    /// Those of batch jobs.
    pub batch_evals: Nanos,
    /// Dead jobs.
    pub jobs: Nanos,
    /// Terminal deployments.
    pub deployments: Nanos,
    /// Nodes that are down.
    pub nodes: Nanos,
    /// ACL tokens that are worth nothing any more.
    pub acl_tokens: Nanos,
}

impl Default for GcOptions {
    fn default() -> Self {
        Self {
            interval: Nanos::from_mins(5),
            evals: Nanos::from_mins(60),
            batch_evals: Nanos::from_mins(24 * 60),
            jobs: Nanos::from_mins(4 * 60),
            deployments: Nanos::from_mins(60),
            nodes: Nanos::from_mins(24 * 60),
            acl_tokens: Nanos::from_mins(60),
        }
    }
}

impl GcOptions {
    /// Keeps nothing that is terminal: what `system gc` asks for.
    #[must_use]
    pub const fn force() -> Self {
        let none = Nanos::ZERO;
        Self {
            interval: none,
            evals: none,
            batch_evals: none,
            jobs: none,
            deployments: none,
            nodes: none,
            acl_tokens: none,
        }
    }
}

/// The lifetimes of root keys.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RootKeyLifetimes {
    /// A key is active for so long.
    pub rotate_after: Nanos,
    /// A key that nothing needs is kept for so long after its rotation: tokens may still be checked with it.
    pub forget_after: Nanos,
}

impl Default for RootKeyLifetimes {
    fn default() -> Self {
        Self { rotate_after: Nanos::from_mins(30 * 24 * 60), forget_after: Nanos::from_mins(24 * 60) }
    }
}

/// The limits on keeping ended allocations.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ClientGcOptions {
    /// Time between two looks, beside the end of every allocation.
    pub interval: Nanos,
    /// Allocations of which directories may exist, running ones included.
    pub max_allocs: usize,
    /// Directories of allocations that ended longer ago are deleted whatever else holds.
    pub max_age: Nanos,
    /// Percent of the disk in use from which on directories are deleted.
    pub disk_percent: u8,
    /// Percent of the inodes in use from which on directories are deleted.
    pub inode_percent: u8,
    /// The minimum time that a directory is kept, regardless of other limits, so that a user who sees a task end can read why.
    pub min_age: Nanos,
    /// Directories deleted in one pass.
    pub at_once: usize,
}

impl Default for ClientGcOptions {
    fn default() -> Self {
        Self {
            interval: Nanos::from_mins(1),
            max_allocs: 50,
            max_age: Nanos::from_mins(24 * 60),
            disk_percent: 80,
            inode_percent: 70,
            min_age: Nanos::from_mins(1),
            at_once: 16,
        }
    }
}
