//! Outcome of the reconciliation of one group.

use std::collections::BTreeSet;
use std::sync::Arc;

use model::{
    Alloc, AllocState, ClientStatus, DeploymentGroup, DesiredUpdates, EvalId, Job, Name, NodeId,
    RescheduleEvent, StopReason,
};

/// An allocation to stop.
#[derive(Debug, Clone)]
pub(crate) struct Stop {
    pub(crate) alloc: Arc<Alloc>,
    pub(crate) reason: StopReason,
    /// Client status to record.
    pub(crate) client: Option<ClientStatus>,
    /// Its return to record, if it was unknown.
    pub(crate) state: Option<AllocState>,
}

impl Stop {
    pub(crate) const fn new(alloc: Arc<Alloc>, reason: StopReason) -> Self {
        Self { alloc, reason, client: None, state: None }
    }

    /// Stops an allocation whose node is gone.
    pub(crate) const fn lost(alloc: Arc<Alloc>) -> Self {
        Self { alloc, reason: StopReason::Lost, client: Some(ClientStatus::Lost), state: None }
    }
}

/// An allocation to place.
#[derive(Debug, Clone)]
pub(crate) struct PendingPlacement {
    pub(crate) index: u32,
    pub(crate) previous: Option<Arc<Alloc>>,
    /// The previous one failed, or its client is away: it is rescheduled.
    pub(crate) reschedule: bool,
    /// The previous one is stopped when this one finds a node.
    pub(crate) stop_previous: bool,
    pub(crate) lost: bool,
    /// The reschedule attempts of the lost allocation whose place it takes, or of the gang that it joins.
    pub(crate) inherited: Vec<RescheduleEvent>,
    pub(crate) canary: bool,
    /// Version of the job that it runs.
    pub(crate) job: Arc<Job>,
}

impl PendingPlacement {
    /// Creates one that is no canary and has no predecessor.
    pub(crate) fn new(index: u32, job: &Arc<Job>) -> Self {
        let job = Arc::clone(job);
        Self {
            index,
            previous: None,
            reschedule: false,
            stop_previous: false,
            lost: false,
            inherited: Vec::new(),
            canary: false,
            job,
        }
    }
}

/// Members of a gang to place together.
#[derive(Debug, Clone)]
pub(crate) struct GangStart {
    /// The members by rank, each with the position of its group. All are of one job version, and there is at least one.
    pub(crate) members: Vec<(usize, PendingPlacement)>,
    /// The number of members, counted from the first, without which none is placed.
    pub(crate) required: usize,
    /// Earlier members that are stopped only if the new ones are placed.
    pub(crate) replaced: Vec<Stop>,
    /// The member whose failure this answers. All new members inherit its attempts.
    pub(crate) failed: Option<Arc<Alloc>>,
    /// The node of a running member that they join.
    pub(crate) beside: Option<NodeId>,
    /// The start of the version that ran last, should this one not fit.
    pub(crate) fallback: Option<Box<Self>>,
    /// Whether it is placed before the other groups, which could take the room beside its disks in a rollback.
    pub(crate) goes_first: bool,
}

impl GangStart {
    pub(crate) fn job(&self) -> &Arc<Job> {
        &self.members[0].1.job
    }
}

/// A change of an allocation that stays.
#[derive(Debug, Clone)]
pub(crate) struct Note {
    pub(crate) alloc: Arc<Alloc>,
    pub(crate) client: Option<ClientStatus>,
    pub(crate) state: Option<AllocState>,
    pub(crate) followup: EvalId,
    pub(crate) reason: StopReason,
}

/// The actions to take for one group.
#[derive(Debug, Clone)]
pub(crate) struct GroupOutcome {
    pub(crate) group: Name,
    pub(crate) stops: Vec<Stop>,
    pub(crate) place: Vec<PendingPlacement>,
    /// The number of further instances that a later step of the deployment places.
    pub(crate) deferred: usize,
    /// The placements of a gang, in the outcome of its first group.
    pub(crate) gang: Option<Box<GangStart>>,
    /// Replaced one by one: stopped when their replacement, which gets this number, finds a node.
    pub(crate) destructive: Vec<(u32, Arc<Alloc>)>,
    pub(crate) in_place: Vec<Arc<Alloc>>,
    /// Old allocations beyond a lowered count. They run until the promotion, unless a canary needs their room.
    pub(crate) surplus: Vec<Arc<Alloc>>,
    /// The nodes to avoid, since instances that are placed later can find their disks only there.
    pub(crate) reserved: BTreeSet<NodeId>,
    pub(crate) notes: Vec<Note>,
    pub(crate) desired: DesiredUpdates,
    /// The cause for which something was left to a later evaluation, as the object of "wait for".
    pub(crate) wait: Option<String>,
    /// Nothing is left to do, as far as a deployment is concerned.
    pub(crate) complete: bool,
    /// State of the group in a deployment that is to be created.
    pub(crate) deployment: Option<DeploymentGroup>,
}

impl GroupOutcome {
    /// Whether it needs a node for anything.
    pub(crate) const fn places(&self) -> bool {
        !self.place.is_empty() || !self.destructive.is_empty() || self.gang.is_some()
    }

    pub(crate) fn new(group: Name) -> Self {
        Self {
            group,
            stops: Vec::new(),
            place: Vec::new(),
            deferred: 0,
            gang: None,
            destructive: Vec::new(),
            in_place: Vec::new(),
            surplus: Vec::new(),
            reserved: BTreeSet::new(),
            notes: Vec::new(),
            desired: DesiredUpdates::default(),
            wait: None,
            complete: false,
            deployment: None,
        }
    }

    /// Whether it places a successor of an allocation.
    pub(crate) fn replaces(&self, alloc: &Alloc) -> bool {
        self.group == alloc.group
            && (self.destructive.iter().any(|(index, _)| *index == alloc.index)
                || self.place.iter().any(|place| place.index == alloc.index && !place.canary))
    }

    /// Leaves the replacement of an allocation, or of its whole gang, to a later evaluation.
    pub(crate) fn postpone(&mut self, alloc: &Alloc) {
        let follows = |place: &PendingPlacement| {
            place.previous.as_ref().is_some_and(|previous| previous.id == alloc.id)
        };
        self.destructive.retain(|(_, old)| old.id != alloc.id);
        self.place.retain(|place| !follows(place));
        self.gang.take_if(|start| start.members.iter().any(|(_, place)| follows(place)));
    }

    /// Stops an allocation whether or not its replacement finds a node.
    pub(crate) fn replace_at_once(&mut self, alloc: &Arc<Alloc>, job: &Arc<Job>) {
        let is_updated = self.destructive.extract_if(.., |(_, old)| old.id == alloc.id).count() > 0;
        if self.replaces(alloc) || self.stops.iter().any(|stop| stop.alloc.id == alloc.id) {
            return;
        }
        if !is_updated {
            let was_in_place = self.in_place.extract_if(.., |old| old.id == alloc.id).count() > 0;
            let counted =
                if was_in_place { &mut self.desired.in_place_update } else { &mut self.desired.ignore };
            *counted = counted.saturating_sub(1);
            self.desired.destructive_update += 1;
        }
        self.stops.push(Stop::new(Arc::clone(alloc), StopReason::Updating));
        let place = PendingPlacement::new(alloc.index, job);
        self.place.push(PendingPlacement { previous: Some(Arc::clone(alloc)), ..place });
    }

    /// Adds a stop, and counts it in what `job plan` shows.
    pub(super) fn stop_counted(&mut self, stop: Stop) {
        self.desired.stop += 1;
        self.stops.push(stop);
    }
}
