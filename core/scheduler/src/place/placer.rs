//! The growing plan: what is stopped, what is placed, and one pass for each group that places.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::{
    Alloc, AllocId, AllocMetric, Assigned, Eval, Job, Name, NodeId, NodePool, NodeScore, PassMetrics,
    SchedulerConfig,
};
use state::State;

use super::change::{Change, ChangeKind, Log};
use super::group_pass::{GroupPass, PassRules};
use super::holds::Holds;
use super::noted_room::NotedRoom;
use super::owed_room::Revert;
use super::preempt::{Evicted, PreemptingSelection};
use super::request::Request;
use super::select::{Detail, Selection};
use super::tally::Verdict;
use crate::cluster::Cluster;
use crate::feasible::Feasibility;
use crate::in_flight::InFlightPlans;
use crate::quota::QuotaLedger;
use crate::rank::Algorithm;
use crate::usage::Claim;
use crate::victims::may_preempt;

/// Placements of an evaluation that name their best nodes and their runners-up.
const DETAILED: usize = 1_000;
/// Closed passes that are kept for other groups.
const SPARE: usize = 8;

/// One allocation that found a node.
#[derive(Debug, Clone)]
pub(crate) struct Placed {
    pub(crate) id: AllocId,
    pub(crate) node: NodeId,
    pub(crate) assigned: Assigned,
    pub(crate) scores: Vec<NodeScore>,
    pub(crate) runners_up: Vec<NodeId>,
    pub(crate) evicted: Vec<AllocId>,
    /// The counts of its selection, when they differ from those of the group's last placement.
    pub(crate) pass: Option<PassMetrics>,
}

/// The reason why an allocation found no room on the one node that it is meant for.
#[derive(Debug, Clone)]
pub(crate) enum Rejection {
    /// Filters keep it off.
    Filtered,
    /// The node is full.
    Exhausted(Box<AllocMetric>),
}

/// The growing plan.
#[derive(Debug, Clone)]
pub(crate) struct Placer<'a> {
    pub(super) cluster: Cluster<'a>,
    /// The job's allocations before the plan; read when the first pass is created.
    existing: Option<Log>,
    pub(super) log: Log,
    /// Boxed, since a pass is large and a map has room for eleven at least.
    pub(super) passes: BTreeMap<(u64, usize), Box<GroupPass>>,
    /// The class eligibility found by passes that have been closed.
    closed: Vec<Feasibility>,
    /// Closed passes that other groups may take over, oldest first.
    pub(super) spare: Vec<GroupPass>,
    /// Version of the counts that the last placement of a group was handed out with.
    reported: BTreeMap<(u64, usize), u64>,
    algorithm: Algorithm,
    pub(super) preempts: bool,
    /// Whether tasks may go beyond their memory up to `memory_max`.
    oversubscribes: bool,
    evicted: Evicted,
    pub(super) quota: QuotaLedger<'a>,
    pub(super) holds: Holds,
    /// The rows on which plans in flight place.
    pub(super) reserved: BTreeSet<usize>,
    /// The room that instances wait for on the nodes with their disks.
    pub(super) noted: NotedRoom,
    /// Shared between copies of the plan until one places an instance with a disk.
    pub(super) revert: Option<Arc<Revert>>,
    pub(super) eval: &'a Eval,
    seed: u64,
    placed: usize,
    pub(super) failed: usize,
    spread_weight: f64,
    ruled_out: RuledOut,
    /// About how many allocations the next groups place.
    expected: usize,
}

/// Classes that an earlier look of the same evaluation ruled out, by group.
pub(crate) type RuledOut = BTreeMap<String, BTreeSet<u64>>;

/// Whether `memory_max` counts: the pool's word, else the cluster's.
fn may_oversubscribe(config: &SchedulerConfig, pool: Option<&NodePool>) -> bool {
    let pool = pool.and_then(|pool| pool.scheduler.as_ref()?.memory_oversubscription);
    pool.unwrap_or(config.memory_oversubscription)
}

impl<'a> Placer<'a> {
    /// A plan that changes nothing yet.
    pub(crate) fn new(
        snapshot: &'a State,
        cluster: Cluster<'a>,
        job: &Job,
        eval: &'a Eval,
        seed: u64,
    ) -> Self {
        let pool = snapshot.node_pool(&job.node_pool).map(AsRef::as_ref);
        Self {
            cluster,
            existing: None,
            log: Log::default(),
            closed: Vec::new(),
            spare: Vec::new(),
            passes: BTreeMap::new(),
            reported: BTreeMap::new(),
            algorithm: Algorithm::of(&snapshot.config, pool),
            preempts: may_preempt(&snapshot.config, job.kind()),
            oversubscribes: may_oversubscribe(&snapshot.config, pool),
            evicted: Evicted::default(),
            quota: QuotaLedger::of(snapshot, &eval.job),
            holds: Holds::default(),
            reserved: BTreeSet::new(),
            noted: NotedRoom::default(),
            revert: None,
            eval,
            seed,
            placed: 0,
            failed: 0,
            spread_weight: 0.0,
            ruled_out: RuledOut::new(),
            expected: 0,
        }
    }

    pub(crate) const fn cluster(&self) -> &Cluster<'a> {
        &self.cluster
    }

    pub(crate) const fn snapshot(&self) -> &'a State {
        self.cluster.snapshot()
    }

    /// Whether placements may evict others.
    pub(crate) const fn preempts(&self) -> bool {
        self.preempts
    }

    pub(crate) const fn set_preemption(&mut self, preempts: bool) {
        self.preempts = preempts;
    }

    /// Says about how many allocations of a group will be placed next.
    pub(crate) fn expect(&mut self, placements: usize) {
        self.expected = placements;
    }

    /// Says which classes the metrics count as known.
    pub(crate) fn know_ruled_out(&mut self, classes: RuledOut) {
        self.ruled_out = classes;
    }

    /// The id of the next allocation. It depends on the snapshot, so that a second try makes new ones.
    pub(crate) fn next_id(&self) -> AllocId {
        let snapshot = u128::from(self.cluster.snapshot().index);
        AllocId::derive(&[self.eval.id.0, (snapshot << 64) | u128::from(self.seed), self.placed as u128])
    }

    /// Lets the job's placements disregard an allocation's use of CSI volumes.
    pub(crate) fn unmount(&mut self, alloc: &Alloc) {
        if alloc.task_group().is_some_and(|group| group.csi_volumes().next().is_some()) {
            self.cluster.unmounting.insert(alloc.id);
        }
    }

    /// Takes the room of an allocation that the plan stops.
    pub(crate) fn stop(&mut self, alloc: &Alloc) {
        self.unmount(alloc);
        let row = self.cluster.free(alloc);
        self.quota.stop(alloc);
        if !alloc.client_terminal() {
            self.record(alloc, row, ChangeKind::Removed);
        }
    }

    /// Like [`Self::stop`], but a surplus allocation keeps its share of the quota: no replacement waits for it to end.
    pub(crate) fn stop_for(&mut self, alloc: &Alloc, reason: model::StopReason) {
        self.stop(alloc);
        if reason == model::StopReason::NotNeeded {
            self.quota.unstop(alloc);
        }
    }

    /// Gives the room back to an allocation that is not stopped after all.
    pub(crate) fn unstop(&mut self, alloc: &Alloc) {
        self.cluster.unmounting.remove(&alloc.id);
        self.cluster.unfree(alloc);
        self.quota.unstop(alloc);
        if !alloc.client_terminal() {
            self.record(alloc, self.cluster.row(alloc.node), ChangeKind::Added);
        }
    }

    /// Like [`Self::unstop`], for a surplus allocation, which [`Self::stop_for`] left its share of the quota.
    pub(crate) fn unstop_surplus(&mut self, alloc: &Alloc) {
        self.quota.stop(alloc);
        self.unstop(alloc);
    }

    fn record(&mut self, alloc: &Alloc, row: Option<usize>, kind: ChangeKind) {
        let (node, group) = (alloc.node, alloc.group.clone());
        self.log.push(Change { node, row, group, kind, live: !alloc.is_terminal() });
    }

    /// The pass of a group, following what the plan did so far.
    pub(crate) fn pass(
        &mut self,
        job: &Arc<Job>,
        group: usize,
        index: u32,
    ) -> (&mut GroupPass, &mut Cluster<'a>) {
        let key = (job.version, group);
        let pass = self.passes.entry(key).or_insert_with(|| {
            let rules = PassRules {
                algorithm: self.algorithm,
                eval: self.eval.id,
                earlier_weight: self.spread_weight,
                ruled_out: self.ruled_out.get(&job.task_groups[group].name),
                expected: self.expected,
            };
            let existing = self.existing.get_or_insert_with(|| Log::existing(&self.cluster, job));
            let spare = self.spare.iter().position(|spare| spare.serves(job, group));
            if let Some(at) = spare.filter(|_| rules.ruled_out.is_none()) {
                let mut pass = Box::new(self.spare.remove(at));
                pass.turn_to(&mut self.cluster, group, existing, &mut self.log);
                return pass;
            }
            let pass = GroupPass::new(&mut self.cluster, job, group, rules, index, existing, &mut self.log);
            self.spread_weight = pass.counted().spreads.total_weight();
            Box::new(pass)
        });
        pass.catch_up(&mut self.cluster, &mut self.log, index);
        (&mut **pass, &mut self.cluster)
    }

    /// Whether the verdicts on a group that has been tried depend on the number of the allocation.
    pub(crate) fn per_alloc(&self, job: &Job, group: usize) -> bool {
        self.passes.get(&(job.version, group)).is_some_and(|pass| pass.per_alloc())
    }

    /// Frees the pass of a group that places nothing more: a job may have thousands.
    pub(crate) fn close(&mut self, job: &Job, group: usize) {
        let Some(pass) = self.passes.remove(&(job.version, group)) else { return };
        let Feasibility { classes, escaped, .. } = pass.feasibility();
        if self.closed.last().is_none_or(|last| !Arc::ptr_eq(&last.classes, classes)) {
            self.closed.push(Feasibility {
                reasons: Vec::new(),
                classes: Arc::clone(classes),
                escaped: *escaped,
            });
        }
        if pass.is_reusable() {
            if self.spare.len() == SPARE {
                self.spare.remove(0);
            }
            self.spare.push(*pass);
        }
    }

    /// Places one allocation of a group.
    ///
    /// # Errors
    /// The counts of the selection, when no node can take it.
    pub(crate) fn place(
        &mut self,
        job: &Arc<Job>,
        group: usize,
        request: &mut Request,
    ) -> Result<Placed, Box<AllocMetric>> {
        self.try_place(job, group, request).ok_or_else(|| self.obstructed(job, group, request))
    }

    /// Like [`Self::place`], without the work of explaining a failure.
    pub(crate) fn try_place(
        &mut self,
        job: &Arc<Job>,
        group: usize,
        request: &mut Request,
    ) -> Option<Placed> {
        let takes_over = request.takes_over(&job.task_groups[group]);
        self.in_own_room(
            takes_over,
            |placer| placer.place_unless_waiting(job, group, request),
            Option::is_some,
        )
    }

    fn place_unless_waiting(
        &mut self,
        job: &Arc<Job>,
        group: usize,
        request: &mut Request,
    ) -> Option<Placed> {
        let task_group = &job.task_groups[group];
        if self.quota.exceeded(task_group, request.heir_of(task_group)).is_some()
            || self.awaits_home(job, group, request).is_some()
        {
            return None;
        }

        request.id = self.next_id();
        let attempt = |placer: &mut Self| placer.place_or_evict(job, group, request);
        self.sparing_revert(job, group, request, |placer| {
            attempt(placer).or_else(|| placer.as_last_resort(attempt))
        })
    }

    fn place_or_evict(&mut self, job: &Arc<Job>, group: usize, request: &Request) -> Option<Placed> {
        let mut placed = self.place_in_free_room(job, group, request);
        if placed.is_none() && self.holds.exempt(&job.task_groups[group].name, request.index) {
            placed = self.passing_holds(
                |kept| !kept.guards_data(),
                |placer| placer.place_in_free_room(job, group, request),
            );
        }
        placed.or_else(|| {
            let chosen = self.preempt(job, group, request, None)?;
            let pass = self.report(job, group, request.index);
            Some(self.commit(job, group, request, chosen, pass))
        })
    }

    fn place_in_free_room(&mut self, job: &Arc<Job>, group: usize, request: &Request) -> Option<Placed> {
        let detail = if self.placed < DETAILED { Detail::Full } else { Detail::Own };
        let (pass, cluster) = self.pass(job, group, request.index);
        let chosen =
            PreemptingSelection { selection: pass.select(cluster, request, detail)?, evicted: Vec::new() };
        let pass = self.report(job, group, request.index);
        Some(self.commit(job, group, request, chosen, pass))
    }

    /// The best row on which others can make room, of all or of the `only` one.
    fn preempt(
        &mut self,
        job: &Arc<Job>,
        group: usize,
        request: &Request,
        only: Option<usize>,
    ) -> Option<PreemptingSelection> {
        if !self.preempts {
            return None;
        }
        let evicted = std::mem::take(&mut self.evicted);
        let held = self.spared_rows(&job.task_groups[group].name, request);
        let (pass, cluster) = self.pass(job, group, request.index);
        let rows = only.map_or(0..cluster.len(), |row| row..row + 1).filter(|row| !held.contains(row));
        let chosen = pass.select_preempting(cluster, request, &evicted, rows);
        self.evicted = evicted;
        chosen
    }

    /// Places one allocation of a group on the node that it is for.
    ///
    /// # Errors
    /// [`Rejection`] tells a node that filters remove from one without room.
    pub(crate) fn place_on(
        &mut self,
        job: &Arc<Job>,
        group: usize,
        request: &mut Request,
        node: NodeId,
    ) -> Result<Placed, Rejection> {
        let mut attempt = |placer: &mut Self| placer.place_or_evict_on(job, group, request, node);
        attempt(self).or_else(|rejection| self.as_last_resort(|placer| attempt(placer).ok()).ok_or(rejection))
    }

    fn place_or_evict_on(
        &mut self,
        job: &Arc<Job>,
        group: usize,
        request: &mut Request,
        node: NodeId,
    ) -> Result<Placed, Rejection> {
        request.id = self.next_id();
        request.preferred = Some(node);
        let over_quota = self.over_quota(&job.task_groups[group], request);
        let (pass, cluster) = self.pass(job, group, request.index);
        let Some(row) = cluster.row(node) else { return Err(Rejection::Filtered) };
        let chosen = match pass.verdict(row) {
            // Like room, the volume is free again when its user ends.
            Verdict::Filtered(_) if pass.awaits_volume(cluster, row) => None,
            Verdict::Filtered(_) => return Err(Rejection::Filtered),
            Verdict::Open | Verdict::Exhausted(_) if let Some(metric) = over_quota => {
                return Err(Rejection::Exhausted(metric));
            }
            Verdict::Open => pass
                .select(cluster, request, Detail::Own)
                .map(|selection| PreemptingSelection { selection, evicted: Vec::new() }),
            Verdict::Exhausted(_) => self.preempt(job, group, request, Some(row)),
        };
        let Some(chosen) = chosen else {
            return Err(Rejection::Exhausted(self.failure_on(job, group, request.index, row)));
        };
        let metrics = (self.placed == 0 || !self.reported.contains_key(&(job.version, group))).then(|| {
            let (pass, cluster) = self.pass(job, group, request.index);
            pass.metrics_of(cluster, row)
        });
        self.reported.entry((job.version, group)).or_default();
        Ok(self.commit(job, group, request, chosen, metrics))
    }

    /// The counts of a selection, if they changed and placements still say so much.
    fn report(&mut self, job: &Arc<Job>, group: usize, index: u32) -> Option<PassMetrics> {
        let key = (job.version, group);
        let known = self.reported.get(&key).copied();
        let late = self.placed >= DETAILED;
        let (pass, cluster) = self.pass(job, group, index);
        let version = pass.tally().version;
        if known == Some(version) || (known.is_some() && late) {
            return None;
        }
        let metrics = pass.metrics(cluster);
        self.reported.insert(key, version);
        Some(metrics)
    }

    fn commit(
        &mut self,
        job: &Arc<Job>,
        group: usize,
        request: &Request,
        chosen: PreemptingSelection,
        pass: Option<PassMetrics>,
    ) -> Placed {
        let PreemptingSelection { selection, evicted } = chosen;
        for alloc in &evicted {
            self.cluster.free(alloc);
            self.evicted.add(alloc);
        }
        let Selection { row, after, scores, runners_up } = selection;
        let task_group = &job.task_groups[group];
        let assigned = Assigned { memory_max: self.oversubscribes, ..after.picked.assigned };
        let ask = model::GroupAsk::of(task_group);
        let (id, index) = (request.id, request.index);
        let claim = Claim { id, ask, group: Some(task_group), assigned: &assigned, index };
        // Plans in flight are not verified yet, and may collide with each other on a card, core or port.
        let fitted_before = cfg!(debug_assertions) && self.cluster.fits(row);
        self.cluster.add(row, &claim);
        debug_assert!(!fitted_before || self.cluster.fits(row));
        self.quota.take(task_group, request.heir_of(task_group));
        self.cluster.mount(row, request.id, job, task_group, request.index);
        let node = self.cluster.id(row);
        let name = self.passes.get(&(job.version, group)).map(|pass| pass.counted().group().clone());
        let name = name.unwrap_or_else(|| Name::from(task_group.name.as_str()));
        self.log.push(Change { node, row: Some(row), group: name, kind: ChangeKind::Added, live: true });
        if !evicted.is_empty() {
            let (pass, cluster) = self.pass(job, group, request.index);
            pass.refresh(cluster, row);
        }
        self.placed += 1;
        let evicted = evicted.iter().map(|alloc| alloc.id).collect();
        Placed { id: request.id, node, assigned, scores, runners_up, evicted, pass }
    }

    /// Counts the room of other workers' plans as taken.
    pub(crate) fn reserve(&mut self, plans: &InFlightPlans) {
        for (node, (id, ask, assigned)) in plans.uncommitted(self.cluster.snapshot()) {
            if let Some(row) = self.cluster.row(node) {
                self.cluster.add(row, &Claim { id: *id, ask: *ask, group: None, assigned, index: 0 });
                self.reserved.insert(row);
            }
        }
    }

    /// Returns the filter results of all groups that placed.
    pub(crate) fn feasibility(&self) -> impl Iterator<Item = &Feasibility> {
        self.passes.values().map(|pass| pass.feasibility()).chain(&self.closed)
    }
}
