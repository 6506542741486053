//! Report of a simulation.

use std::fmt;
use std::time::Duration;

/// The outcome of one seed.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Report {
    /// The seed.
    pub seed: u64,
    /// The duration of fault injection, in virtual time.
    pub duration: Duration,
    /// The hash of everything that happened; the same for the same seed.
    pub trace: u64,
    /// The number of events that the hash covers.
    pub events: u64,
    /// Writes that were acknowledged.
    pub acknowledged: u64,
    /// Writes whose outcome stayed unknown.
    pub unknown: u64,
    /// Reads behind a barrier that were checked.
    pub reads: u64,
    /// The last index that was applied.
    pub applied: u64,
    /// Requests between servers.
    pub requests: u64,
    /// Servers that lost power or were killed.
    pub crashes: u64,
    /// Terms that had a leader.
    pub elections: u64,
    /// Jobs whose registration was acknowledged.
    pub jobs: u64,
    /// Allocations that were placed.
    pub placements: u64,
    /// Partitions of the network.
    pub partitions: u64,
    /// Servers that lost their disk and came back as new ones.
    pub replaced: u64,
    /// Followers that came back with an older image of their disk.
    pub rollbacks: u64,
    /// Snapshots that were damaged on a leader.
    pub damaged_snapshots: u64,
    /// Outages of the whole network.
    pub outages: u64,
    /// Power cuts of all servers and clients.
    pub blackouts: u64,
    /// Snapshots that a server began from.
    pub restores: u64,
    /// The violations found; there should be none.
    pub violations: Vec<String>,
}

impl Report {
    /// Returns whether nothing went wrong.
    #[must_use]
    pub fn passed(&self) -> bool {
        self.violations.is_empty()
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "seed {}: {} ({:?} simulated, trace {:016x} over {} events; {} writes acknowledged, {} unknown, {} reads, \
             {} entries applied, {} requests, {} elections, {} jobs acknowledged, {} placements, {} crashes, {} partitions, {} replaced, \
             {} rollbacks, {} damaged snapshots, {} outages, {} blackouts, {} restores)",
            self.seed,
            if self.passed() { "passed" } else { "FAILED" },
            self.duration,
            self.trace,
            self.events,
            self.acknowledged,
            self.unknown,
            self.reads,
            self.applied,
            self.requests,
            self.elections,
            self.jobs,
            self.placements,
            self.crashes,
            self.partitions,
            self.replaced,
            self.rollbacks,
            self.damaged_snapshots,
            self.outages,
            self.blackouts,
            self.restores,
        )?;
        for violation in &self.violations {
            write!(f, "\n  {violation}")?;
        }
        Ok(())
    }
}
