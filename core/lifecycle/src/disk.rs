//! The search for the sticky disk that a new allocation starts with.
//!
//! The client goes through the allocation's predecessors, newest first. [`approach`] says how to get at the disk of each, and
//! [`Search::decide`] what follows from the outcome. When none is left, [`Search::empty_start`] gives the reason.
//!
//! An allocation starts empty only for a reason in [`EmptyStart`]. If the data exists and cannot be had, it fails instead.
//! Limits: [`MAX_WAIT`] for each predecessor, except for [`Outcome::Awaited`], which the servers end.

use std::fmt;
use std::time::Duration;

use model::{AllocId, Timestamp};

/// The longest wait for one predecessor, whatever the causes. It starts over after [`Outcome::Awaited`].
pub const MAX_WAIT: Duration = Duration::from_hours(1);
/// The longest wait for a node that neither delivers nor is declared down.
pub const MAX_UNREACHABLE: Duration = Duration::from_mins(5);
/// The time after which [`Outcome::NotFound`] is believed.
pub const MAX_NOT_FOUND: Duration = Duration::from_secs(10);

const MIN_PAUSE: Duration = Duration::from_millis(50);
const MAX_PAUSE: Duration = Duration::from_secs(1);

/// The place of a predecessor, as seen by the client of its heir.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Location {
    /// It has ended on this node.
    EndedHere,
    /// It still runs on this node.
    RunningHere,
    /// This node does not know it.
    Elsewhere,
}

/// The way to a predecessor's disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Approach {
    /// Move it within this node.
    Take,
    /// Copy it from its node.
    Fetch,
    /// There is nothing to try, and this is the outcome.
    Blocked(Outcome),
}

/// Returns the way to a predecessor's disk, for a group with or without `migrate`.
#[must_use]
pub const fn approach(location: Location, migrate: bool) -> Approach {
    match location {
        Location::EndedHere => Approach::Take,
        Location::RunningHere => Approach::Blocked(Outcome::InUse),
        Location::Elsewhere if migrate => Approach::Fetch,
        Location::Elsewhere => Approach::Blocked(Outcome::Absent(Absence::NotMigrated)),
    }
}

/// The outcome of one attempt to get a predecessor's disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// The heir has it.
    Taken,
    /// It will not come from this predecessor.
    Absent(Absence),
    /// The predecessor has not ended, or its node is busy sending other disks.
    InUse,
    /// Its files were not found. An agent that is starting and a server that lags behind say so too.
    NotFound,
    /// Its node counts as ready, but cannot be reached, or the transfer broke off or stalled.
    Unreachable,
    /// The servers wait for its node, or are out of reach themselves. A failure would only use up a reschedule attempt.
    Awaited,
    /// The data is there, and cannot be moved or unpacked.
    Failed,
}

/// The reason why a predecessor has no disk to give.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Absence {
    /// It never had the disk, has passed it on, or was deleted.
    NoDisk,
    /// Its node is down, or disconnected beyond its grace.
    NodeDown,
    /// It is on another node, and the group does not set `migrate`.
    NotMigrated,
}

/// The step that follows an attempt.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    /// Start the tasks with the disk.
    Start,
    /// Try the same predecessor again after this pause.
    Wait(Duration),
    /// Try the next predecessor.
    Next,
    /// Fail the allocation and leave it vacant, so that its replacement tries again.
    Fail,
}

/// The reason why a sticky allocation starts with an empty disk. It displays as the message of its task event.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EmptyStart {
    /// It runs beside the allocation that has the disk.
    Canary,
    /// Its job has run before, but it replaces no allocation.
    NoPredecessor,
    /// No predecessor had a disk to give; this one explains it best.
    Without(AllocId, Absence),
}

impl EmptyStart {
    /// Returns the reason for an allocation without predecessors; none on a job's first run.
    #[must_use]
    pub fn without_predecessor(is_canary: bool, job_ran_before: bool) -> Option<Self> {
        if is_canary { Some(Self::Canary) } else { job_ran_before.then_some(Self::NoPredecessor) }
    }
}

impl fmt::Display for EmptyStart {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let reason = match self {
            Self::Canary => "a canary does not take over the data of the allocation that it runs beside",
            Self::NoPredecessor => {
                "this allocation replaces no other, as after a stop of the job or with a higher count"
            }
            Self::Without(_, Absence::NoDisk) => {
                "it never had the data, or its directory was garbage collected"
            }
            Self::Without(_, Absence::NodeDown) => "its node is down",
            Self::Without(_, Absence::NotMigrated) => {
                "it is not on this node, and ephemeral_disk does not set migrate"
            }
        };
        match self {
            Self::Canary | Self::NoPredecessor => write!(f, "Starting with an empty disk: {reason}"),
            Self::Without(id, _) => {
                write!(f, "Starting without the data of allocation {}: {reason}", id.short())
            }
        }
    }
}

/// One allocation's search.
#[derive(Clone, Debug, Default)]
pub struct Search {
    wait: Option<Wait>,
    empty_start: Option<EmptyStart>,
}

/// The wait for the current predecessor.
#[derive(Clone, Copy, Debug)]
struct Wait {
    began: Duration,
    cause: Outcome,
    cause_began: Duration,
}

impl Search {
    /// Decides what follows an attempt. `now` is the time since any fixed moment, by a clock that does not jump.
    pub fn decide(&mut self, now: Duration, predecessor: AllocId, outcome: Outcome) -> Step {
        match outcome {
            Outcome::Taken => Step::Start,
            Outcome::Failed => Step::Fail,
            Outcome::Absent(absence) => self.pass_over(predecessor, absence),
            Outcome::InUse => self.wait(now, outcome, MAX_WAIT).unwrap_or(Step::Fail),
            Outcome::Unreachable => self.wait(now, outcome, MAX_UNREACHABLE).unwrap_or(Step::Fail),
            Outcome::Awaited => {
                self.wait = None;
                Step::Wait(MAX_PAUSE)
            }
            Outcome::NotFound => self
                .wait(now, outcome, MAX_NOT_FOUND)
                .unwrap_or_else(|| self.pass_over(predecessor, Absence::NoDisk)),
        }
    }

    /// Returns why the allocation starts empty, once no predecessor is left; none if it had none.
    #[must_use]
    pub const fn empty_start(&self) -> Option<EmptyStart> {
        self.empty_start
    }

    /// Returns the next step of a wait; none once `cause` has lasted for `limit`.
    fn wait(&mut self, now: Duration, cause: Outcome, limit: Duration) -> Option<Step> {
        let wait = self.wait.get_or_insert(Wait { began: now, cause, cause_began: now });
        if wait.cause != cause {
            (wait.cause, wait.cause_began) = (cause, now);
        }

        let waited = now.saturating_sub(wait.began);
        let step =
            if waited < MAX_WAIT { Step::Wait(waited.clamp(MIN_PAUSE, MAX_PAUSE)) } else { Step::Fail };
        (now.saturating_sub(wait.cause_began) < limit).then_some(step)
    }

    fn pass_over(&mut self, predecessor: AllocId, absence: Absence) -> Step {
        self.wait = None;
        // Any other reason tells the user more.
        if absence != Absence::NoDisk || self.empty_start.is_none() {
            self.empty_start = Some(EmptyStart::Without(predecessor, absence));
        }
        Step::Next
    }
}

/// One of the disks that a dev cluster keeps for an instance of a group. Each canary adds one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Kept {
    /// The allocation that had it last.
    pub holder: AllocId,
    /// The time at which that was created.
    pub created: Timestamp,
    /// Whether that is a canary which was not promoted.
    pub canary: bool,
}

/// Returns the holder of the kept disk that an allocation gets: a predecessor's, or else the one that served last.
/// A canary leaves that one to the allocation which it runs beside.
#[must_use]
pub fn choose_kept(kept: &[Kept], predecessors: &[AllocId], is_canary: bool) -> Option<AllocId> {
    let inherited = predecessors.iter().find_map(|id| kept.iter().find(|disk| disk.holder == *id));
    let latest = kept.iter().max_by_key(|disk| (!disk.canary, disk.created, disk.holder));
    let chosen = if is_canary { inherited } else { inherited.filter(|disk| !disk.canary).or(latest) };
    chosen.map(|disk| disk.holder)
}
