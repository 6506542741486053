//! The allocations that a rebalance may move.

use model::{Alloc, JobKind, Timestamp};
use state::State;
use state::availability::{Condition, HealthBlock};

/// The reason why an allocation stays where it is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Pin {
    /// It belongs to its node: a system job, or a storage plugin.
    OfNode,
    /// Its group has `rebalance = false`, or `migrate.max_parallel = 0`.
    OptedOut,
    /// It has a host volume to write to, or a sticky disk that does not migrate.
    Data,
    /// It is batch work, which would begin anew.
    Batch,
    /// It is a member of a gang, which would restart as a whole.
    Gang,
    /// It is not healthy, or another operation is at work on its job or node.
    Busy,
}

impl Pin {
    /// The word in the API.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::OfNode => "system",
            Self::OptedOut => "opted-out",
            Self::Data => "data",
            Self::Batch => "batch",
            Self::Gang => "gang",
            Self::Busy => "busy",
        }
    }
}

/// The kinds of work that may move besides plain services.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Movable {
    /// Batch work.
    pub batch: bool,
    /// Gangs.
    pub gangs: bool,
}

impl Movable {
    /// Returns what keeps an allocation in its place; none if it may move.
    #[must_use]
    pub fn pin(self, state: &State, now: Timestamp, alloc: &Alloc) -> Option<Pin> {
        self.own_pin(state, now, alloc).or_else(|| {
            // Its whole gang restarts with it.
            let gang = alloc.gang()?;
            let members = state.allocs_of_job(&alloc.job_key()).filter(|member| gang.contains(&member.group));
            let mut current = members.filter(|member| !member.desired.is_terminal() && member.next.is_none());
            current.find_map(|member| self.own_pin(state, now, member))
        })
    }

    fn own_pin(self, state: &State, now: Timestamp, alloc: &Alloc) -> Option<Pin> {
        let Some(group) = alloc.task_group() else { return Some(Pin::Busy) };
        let kind = alloc.job.kind();
        if kind.is_system() || group.csi_plugins().next().is_some() {
            Some(Pin::OfNode)
        } else if group.rebalance == Some(false)
            || (kind == JobKind::Service && crate::drainer::max_parallel(state, alloc) == 0)
        {
            Some(Pin::OptedOut)
        } else if group.has_local_data() {
            Some(Pin::Data)
        } else if !self.gangs && alloc.gang().is_some() {
            Some(Pin::Gang)
        } else if !self.batch && kind.is_batch() {
            Some(Pin::Batch)
        } else if is_taken(state, alloc)
            || Condition::under(HealthBlock::Migrate, state, now, alloc) != Condition::Available
        {
            Some(Pin::Busy)
        } else {
            None
        }
    }
}

/// Whether an allocation has ended, or is the business of an update, a restart or a drain.
pub(super) fn is_taken(state: &State, alloc: &Alloc) -> bool {
    let key = alloc.job_key();
    let is_current = |job: &std::sync::Arc<model::Job>| {
        !job.stop && (job.create_index, job.version) == (alloc.job.create_index, alloc.job.version)
    };
    alloc.is_terminal()
        || alloc.transition().should_migrate()
        || alloc.is_canary()
        || !state.job(&key).is_some_and(is_current)
        || state.latest_deployment(&key).is_some_and(|deployment| deployment.status.is_active())
        || state.running_restart(&key).is_some()
        || state.node(alloc.node).is_none_or(|node| node.drain.is_some())
}
