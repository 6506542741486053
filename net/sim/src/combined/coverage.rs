//! The features and events of the world, and the pairs of them that seeds have reached.

use std::collections::BTreeSet;

/// Something that a job or its cluster may use.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Feature {
    /// A host volume for one writer, for which jobs compete.
    HostVolume,
    /// A sticky host volume, with one of its name on every node.
    StickyVolume,
    /// A CSI volume for each instance.
    CsiVolume,
    /// An ephemeral disk that stays on its node.
    StickyDisk,
    /// An ephemeral disk that moves.
    MigratingDisk,
    /// Prestart, sidecar, poststart and poststop tasks.
    Hooks,
    /// Instances that start and stop together.
    Gang,
    /// A job that waits for another.
    Dependency,
    /// Room that is kept for waiting jobs.
    Holds,
    /// A quota for all jobs.
    Quota,
    /// Jobs of several priorities that may evict each other.
    Preemption,
    /// Updates that begin with a canary.
    Canaries,
    /// A `disconnect` block.
    Disconnect,
    /// Work that ends.
    Batch,
    /// Batch work that is launched every two minutes.
    Periodic,
    /// A job that runs on every node.
    System,
}

impl Feature {
    pub(super) const ALL: &[Self] = &[
        Self::HostVolume,
        Self::StickyVolume,
        Self::CsiVolume,
        Self::StickyDisk,
        Self::MigratingDisk,
        Self::Hooks,
        Self::Gang,
        Self::Dependency,
        Self::Holds,
        Self::Quota,
        Self::Preemption,
        Self::Canaries,
        Self::Disconnect,
        Self::Batch,
        Self::Periodic,
        Self::System,
    ];
}

/// An operator's act, or a fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Event {
    /// A job gets a version that replaces its allocations.
    Edit,
    /// A job gets a version that its allocations take over.
    EditInPlace,
    /// A job gets a version whose tasks crash.
    BadEdit,
    /// The same file is run again, which also starts a stopped job.
    Retry,
    /// A job goes back to an earlier version.
    Revert,
    /// A count changes.
    Scale,
    /// Canaries are promoted.
    Promote,
    /// A rolling restart begins.
    Restart,
    /// An allocation is stopped.
    StopAlloc,
    /// A job is stopped.
    Stop,
    /// A job is purged.
    Purge,
    /// A node is drained.
    Drain,
    /// A rebalance begins, or the one in progress is cancelled.
    Rebalance,
    /// A node takes work again.
    Reopen,
    /// Servers and clients collect all garbage.
    Collect,
    /// A snapshot is restored.
    Restore,
    /// A task crashes.
    Crash,
    /// A task runs on and fails its checks.
    Hang,
    /// For a while, a job's new processes crash.
    BadSetting,
    /// A host's next handover of a disk fails.
    FailHandover,
    /// A client's agent restarts.
    RestartAgent,
    /// A host is cut off.
    Partition,
    /// A host loses power.
    PowerCut,
    /// A host shuts down with `drain_on_shutdown`.
    Shutdown,
    /// Another leader takes over.
    Election,
}

impl Event {
    /// Each with its relative frequency.
    pub(super) const WEIGHTED: &[(Self, usize)] = &[
        (Self::Edit, 4),
        (Self::EditInPlace, 1),
        (Self::BadEdit, 1),
        (Self::Retry, 3),
        (Self::Revert, 1),
        (Self::Scale, 2),
        (Self::Promote, 3),
        (Self::Restart, 4),
        (Self::StopAlloc, 2),
        (Self::Stop, 1),
        (Self::Purge, 1),
        (Self::Drain, 3),
        (Self::Rebalance, 4),
        (Self::Reopen, 5),
        (Self::Collect, 3),
        (Self::Restore, 1),
        (Self::Crash, 5),
        (Self::Hang, 1),
        (Self::BadSetting, 2),
        (Self::FailHandover, 1),
        (Self::RestartAgent, 2),
        (Self::Partition, 1),
        (Self::PowerCut, 1),
        (Self::Shutdown, 1),
        (Self::Election, 1),
    ];

    /// Only services without a gang have canaries, and those cannot have a CSI volume for each instance.
    fn can_meet(self, feature: Feature) -> bool {
        use Feature::{Batch, CsiVolume, Gang, Periodic, System};
        self != Self::Promote || ![Batch, CsiVolume, Gang, Periodic, System].contains(&feature)
    }
}

/// The pairs of a feature and an event that has hit a job with that feature.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Coverage(BTreeSet<(Feature, Event)>);

impl Coverage {
    pub(super) fn note(&mut self, features: &BTreeSet<Feature>, event: Event) {
        self.0.extend(features.iter().map(|feature| (*feature, event)));
    }

    /// Adds the pairs of another seed.
    pub fn extend(&mut self, other: &Self) {
        self.0.extend(&other.0);
    }

    /// Returns the number of pairs that were reached.
    #[must_use]
    pub fn reached(&self) -> usize {
        self.0.len()
    }

    /// Returns the pairs that can occur and were not reached.
    #[must_use]
    pub fn unreached(&self) -> Vec<(Feature, Event)> {
        let with_events = |feature: Feature| Event::WEIGHTED.iter().map(move |(event, _)| (feature, *event));
        let pairs = Feature::ALL.iter().copied().flat_map(with_events);
        pairs.filter(|pair| pair.1.can_meet(pair.0) && !self.0.contains(pair)).collect()
    }
}
