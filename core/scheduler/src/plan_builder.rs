//! Writing the plan down: runs of placements, stops, and the evaluations that go with it.

use std::collections::BTreeMap;
use std::sync::Arc;

use model::{
    Alloc, AllocMetric, AllocStop, ClientStatus, DeploymentId, DesiredStatus, DesiredUpdates, Eval, EvalId,
    EvalStatus, EvalTrigger, Hold, InPlaceUpdate, Job, Name, NodeId, Outcome, PassMetrics, Placement,
    PlacementRare, PlacementRun, Plan, PlanAnnotations, Preemption, QueueRole, QuotaHold,
};
use state::State;

use crate::feasible::Feasibility;
use crate::place::Placed;
use crate::quota::QuotaLedger;
use crate::reconcile::{Followups, Stop};

/// A plan while it is written.
#[derive(Debug, Clone)]
pub(crate) struct PlanBuilder<'a> {
    pub(crate) plan: Plan,
    eval: &'a Eval,
    /// The first failure of each group.
    pub(crate) failed: BTreeMap<Name, AllocMetric>,
    /// The number of allocations that could not be placed, by group.
    pub(crate) queued: BTreeMap<Name, u32>,
    pub(crate) desired: BTreeMap<Name, DesiredUpdates>,
    /// The room to hold for what could not be placed.
    pub(crate) hold: Option<Arc<Hold>>,
    /// The same of its quota.
    pub(crate) quota_hold: Option<Arc<QuotaHold>>,
    /// Quota of the job's namespace; empty without one.
    quota: Name,
    /// Whether the quota caused any failure, also one that was not its group's first.
    is_over_quota: bool,
    /// Whether the job asks for volumes of storage plugins, or sticky ones: either can become free without a change of a node.
    asks_csi: bool,
    /// The last run of each group, version and deployment among the first `indexed` runs.
    last_runs: BTreeMap<(Name, u64, DeploymentId), usize>,
    indexed: usize,
}

/// The properties of a new allocation besides its node.
#[derive(Debug, Clone, Default)]
pub(crate) struct Extras {
    pub(crate) index: u32,
    pub(crate) canary: bool,
    pub(crate) rare: PlacementRare,
}

impl<'a> PlanBuilder<'a> {
    pub(crate) fn new(snapshot: &State, eval: &'a Eval, job: Option<&Job>) -> Self {
        let mut plan = Plan::new(eval, snapshot.index);
        plan.all_at_once = job.is_some_and(|job| job.all_at_once);
        let groups = job.into_iter().flat_map(|job| &job.task_groups);
        let queued = groups.map(|group| (Name::from(group.name.as_str()), 0)).collect::<BTreeMap<_, _>>();
        let quota = QuotaLedger::of(snapshot, &eval.job).name();
        let mut groups = job.into_iter().flat_map(|job| &job.task_groups);
        let asks_csi = groups.any(|group| group.csi_volumes().chain(group.sticky_volumes()).next().is_some());
        Self {
            plan,
            eval,
            failed: BTreeMap::new(),
            queued,
            desired: BTreeMap::new(),
            hold: None,
            quota_hold: None,
            quota,
            is_over_quota: false,
            asks_csi,
            last_runs: BTreeMap::new(),
            indexed: 0,
        }
    }

    /// Stops an allocation.
    pub(crate) fn stop(&mut self, stop: &Stop) {
        self.plan.stops.push(AllocStop {
            id: stop.alloc.id,
            desired: DesiredStatus::Stop,
            reason: stop.reason,
            client: stop.client,
            state: stop.state,
            followup: EvalId::NONE,
            reschedule_failed: false,
        });
    }

    /// Notes that an allocation should have moved and found no node.
    pub(crate) fn reschedule_failed(&mut self, alloc: &Alloc) {
        if alloc.reschedule().is_some_and(|tracker| tracker.last_failed) {
            return;
        }
        self.plan.stops.push(AllocStop {
            id: alloc.id,
            desired: alloc.desired,
            reason: model::StopReason::None,
            client: None,
            state: None,
            followup: EvalId::NONE,
            reschedule_failed: true,
        });
    }

    /// Marks allocations that should stop as lost where their node is gone.
    pub(crate) fn lose_stopping(&mut self, allocs: &[Arc<Alloc>], is_gone: impl Fn(&Alloc) -> bool) {
        for alloc in allocs {
            if alloc.desired.is_terminal() && !alloc.client_terminal() && is_gone(alloc) {
                self.plan.stops.push(AllocStop {
                    id: alloc.id,
                    desired: alloc.desired,
                    reason: model::StopReason::Lost,
                    client: Some(ClientStatus::Lost),
                    state: None,
                    followup: EvalId::NONE,
                    reschedule_failed: false,
                });
            }
        }
    }

    /// Changes an allocation that stays.
    pub(crate) fn update(&mut self, update: InPlaceUpdate) {
        self.plan.updates.push(update);
    }

    /// Has an allocation take over a version of its job without a restart.
    pub(crate) fn update_in_place(&mut self, alloc: &Alloc, job_version: u64, deployment: DeploymentId) {
        self.update(InPlaceUpdate {
            id: alloc.id,
            job_version: Some(job_version),
            deployment,
            client: None,
            state: None,
            followup: model::EvalId::NONE,
            reason: model::StopReason::None,
        });
    }

    /// Adds a new allocation to the run of its group.
    pub(crate) fn place(
        &mut self,
        job: &Job,
        group: &str,
        deployment: DeploymentId,
        placed: Placed,
        extras: Extras,
    ) {
        for evicted in &placed.evicted {
            self.plan.preemptions.push(Preemption { id: *evicted, by: placed.id });
        }
        if !placed.evicted.is_empty() {
            self.desired_of(group).preemptions += placed.evicted.len() as u64;
        }
        let rare = PlacementRare { preempted: placed.evicted, ..extras.rare };
        let placement = Placement {
            id: placed.id,
            index: extras.index,
            node: placed.node,
            assigned: placed.assigned,
            canary: extras.canary,
            rare: (rare != PlacementRare::default()).then(|| Box::new(rare)),
            scores: placed.scores,
            runners_up: placed.runners_up,
        };
        self.run(job, group, deployment, placed.pass).placements.push(placement);
    }

    /// The run to add to: the last one of the group, unless the counts changed.
    fn run(
        &mut self,
        job: &Job,
        group: &str,
        deployment: DeploymentId,
        pass: Option<PassMetrics>,
    ) -> &mut PlacementRun {
        let known = if pass.is_none() { self.last_run(job.version, group, deployment) } else { None };
        let at = known.unwrap_or_else(|| {
            self.plan.placements.push(PlacementRun {
                job_version: job.version,
                group: group.into(),
                deployment,
                pass: pass.unwrap_or_default(),
                placements: Vec::new(),
            });
            self.plan.placements.len() - 1
        });
        &mut self.plan.placements[at]
    }

    /// Finds the last run of a group. It is usually the last of all, but system jobs take their groups in turn.
    fn last_run(&mut self, version: u64, group: &str, deployment: DeploymentId) -> Option<usize> {
        let runs = &self.plan.placements;
        let last = runs.last()?;
        if last.job_version == version && *last.group == *group && last.deployment == deployment {
            return Some(runs.len() - 1);
        }
        for (at, run) in runs.iter().enumerate().skip(self.indexed) {
            self.last_runs.insert((run.group.clone(), run.job_version, run.deployment), at);
        }
        self.indexed = runs.len();
        self.last_runs.get(&(Name::from(group), version, deployment)).copied()
    }

    /// Counts an allocation that found no node.
    pub(crate) fn fail(&mut self, group: &str, metric: Option<Box<AllocMetric>>) {
        *self.queued.entry(group.into()).or_default() += 1;
        self.is_over_quota |= metric.as_ref().is_some_and(|metric| !metric.pass.quota_exhausted.is_empty());
        match (self.failed.get_mut(group), metric) {
            (Some(known), _) => known.coalesced_failures += 1,
            (None, Some(metric)) => {
                self.failed.insert(group.into(), *metric);
            }
            (None, None) => {}
        }
    }

    /// Replaces a group's lack of quota with a `failure` on the nodes. Both are awaited then.
    pub(crate) fn await_nodes_too(&mut self, group: &str, failure: impl FnOnce() -> Box<AllocMetric>) {
        let lacks_quota = |metric: &AllocMetric| !metric.pass.quota_exhausted.is_empty();
        let Some(known) = self.failed.get_mut(group).filter(|known| lacks_quota(known)) else { return };
        let failure = failure();
        if !lacks_quota(&failure) {
            *known = AllocMetric { coalesced_failures: known.coalesced_failures, ..*failure };
        }
    }

    /// The counts of a group.
    pub(crate) fn desired_of(&mut self, group: &str) -> &mut DesiredUpdates {
        if !self.desired.contains_key(group) {
            self.desired.insert(group.into(), DesiredUpdates::default());
        }
        self.desired.get_mut(group).expect("it was just inserted")
    }

    /// Whether this is the blocked evaluation of a system job that waited for a node, or without one for any of many.
    pub(crate) fn waited_for(&self, node: NodeId) -> bool {
        let Eval { status, nodes, .. } = self.eval;
        *status == EvalStatus::Blocked && self.eval.node == node && (!node.is_none() || !nodes.is_empty())
    }

    /// The quota that something waits for; empty for most.
    pub(crate) fn awaited_quota(&self) -> Name {
        if self.is_over_quota { Name::clone(&self.quota) } else { Name::from("") }
    }

    /// Whether something waits that a volume of a storage plugin may be in the way of.
    pub(crate) fn awaits_csi(&self) -> bool {
        self.asks_csi && !self.failed.is_empty()
    }

    /// Returns the evaluation's status description.
    pub(crate) fn description(&self) -> Name {
        self.eval.status_description.clone()
    }

    /// Hands everything over, with a blocked evaluation when something waits for room.
    pub(crate) fn finish<'f>(
        mut self,
        mut followups: Followups<'_>,
        feasibility: impl Iterator<Item = &'f Feasibility>,
        annotate: bool,
    ) -> Outcome {
        let mut eval = self.eval.clone();
        let waits = !self.failed.is_empty();
        let quota = self.awaited_quota();
        let awaits_csi = self.awaits_csi();
        let (classes, escaped) = if waits { eligibility(feasibility) } else { Default::default() };
        eval.snapshot_index = self.plan.snapshot_index;
        if let Some(deployment) = &self.plan.deployment {
            eval.deployment = deployment.id;
        }
        if waits && self.eval.status == EvalStatus::Blocked {
            eval.class_eligibility = classes;
            eval.escaped = escaped;
            eval.quota = quota;
            eval.awaits_csi = awaits_csi;
            eval.hold = self.hold;
            eval.quota_hold = self.quota_hold;
        } else {
            eval.status = EvalStatus::Complete;
            eval.status_description = Name::from("");
            if waits {
                let blocked = followups.create(
                    EvalTrigger::QueuedAllocs,
                    "created to place remaining allocations",
                    model::Timestamp::NEVER,
                );
                blocked.status = EvalStatus::Blocked;
                blocked.class_eligibility = classes;
                blocked.escaped = escaped;
                blocked.quota = quota;
                blocked.awaits_csi = awaits_csi;
                blocked.hold = self.hold;
                blocked.quota_hold = self.quota_hold;
                // One that yielded has not looked for room, so any room that there is will wake it.
                let has_looked = self.eval.role != Some(QueueRole::Yield);
                blocked.snapshot_index = if has_looked { self.plan.snapshot_index } else { 0 };
                blocked.failed.clone_from(&self.failed);
                eval.blocked = blocked.id;
            }
        }
        eval.failed = std::mem::take(&mut self.failed);
        eval.queued = std::mem::take(&mut self.queued);
        let changed = self.desired.into_iter().filter(|entry| entry.1 != DesiredUpdates::default());
        let annotations = PlanAnnotations { groups: changed.collect() };
        self.plan.annotations = annotate.then(|| annotations.clone());
        eval.annotations = Some(annotations);
        Outcome { plan: self.plan, eval, created: followups.created }
    }
}

/// Merges the eligibility of classes over all groups: a class may help when any group could use it.
pub(crate) fn eligibility<'f>(all: impl Iterator<Item = &'f Feasibility>) -> (BTreeMap<u64, bool>, bool) {
    let mut classes: BTreeMap<u64, bool> = BTreeMap::new();
    let mut escaped = false;
    for feasibility in all {
        escaped |= feasibility.escaped;
        for (class, eligible) in feasibility.classes.iter() {
            *classes.entry(*class).or_insert(false) |= eligible;
        }
    }
    (classes, escaped)
}
