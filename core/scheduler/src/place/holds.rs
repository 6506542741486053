//! Holds in a growing plan: keeping their room free, and making room in the plan for one.

use std::collections::BTreeSet;
use std::sync::Arc;

use model::{Alloc, AllocMetric, Job, Lack, Obstacle, Timestamp};
use state::tables::HoldPurpose;

use super::placer::Placer;
use super::preempt::Evicted;
use super::request::Request;
use super::tally::Verdict;
use crate::held_room::{BindingHolds, Instances, too_slow_to_clear, usable_holds, yielding_room};
use crate::kept_free::{Binding, KeptFree};
use crate::kept_quota::kept_for_namespace;
use crate::way_back::WayBack;

/// The room that a plan leaves to jobs that are ahead in the queue.
#[derive(Debug, Clone, Default)]
pub(super) struct Holds {
    rows: Arc<[(usize, KeptFree)]>,
    instances: Arc<Instances>,
    /// The rows on which the job backfills only in free room.
    slow_rows: Arc<[usize]>,
    /// Whether no single placement may take the room that yields to the job.
    is_firm: bool,
}

impl Holds {
    fn some_yield(&self) -> bool {
        self.rows.iter().any(|(_, kept)| kept.yields())
    }

    /// Whether some of it is on a row, for instances whose data is there.
    pub(super) fn guard(&self, row: usize) -> bool {
        self.rows.iter().any(|(held, kept)| *held == row && kept.guards_data())
    }

    /// Whether an allocation may take room that the queue holds if there is no other, or if its data is there.
    pub(super) fn exempt(&self, group: &str, index: u32) -> bool {
        self.instances.contains(group, index)
    }
}

impl Placer<'_> {
    /// Counts the free room that is held for jobs ahead of `job` as taken.
    pub(crate) fn respect_holds(&mut self, job: &Job, now: Timestamp) {
        self.respect_holds_and(&BindingHolds::default(), job, now);
    }

    /// Like [`Self::respect_holds`], with some that the job could pass. Those that yield to it are then no last resort: the others come first.
    pub(crate) fn respect_holds_and(&mut self, further: &BindingHolds, job: &Job, now: Timestamp) {
        let snapshot = self.snapshot();
        self.quota.respect_holds(job, self.eval.priority, now);
        self.quota.respect_kept(job, kept_for_namespace(snapshot, &job.namespace));
        let binding = BindingHolds::of(snapshot, job, self.eval.priority, now);
        let rows = binding.rooms().chain(further.rooms()).filter_map(|(room, binding)| {
            Some((self.cluster.row(room.node)?, KeptFree::of(snapshot, room, binding)?))
        });
        let yields = if further.is_empty() { Binding::YieldingData } else { Binding::Data };
        let yielding = yielding_room(snapshot, job, &yields).into_iter();
        let rows: Vec<_> =
            rows.chain(yielding.filter_map(|(node, kept)| Some((self.cluster.row(node)?, kept)))).collect();
        let slow = too_slow_to_clear(snapshot, job, self.eval.priority, now);
        if !rows.is_empty() || !slow.is_empty() {
            self.holds = Holds {
                rows: rows.into(),
                instances: Arc::new(Instances::of(snapshot, job)),
                slow_rows: slow.into_iter().filter_map(|node| self.cluster.row(node)).collect(),
                is_firm: false,
            };
            self.keep_free(true, |_| true);
        }
    }

    /// Does the same for the room of the job's own interrupted instances, each until it is placed.
    pub(crate) fn respect_own_instances(&mut self, job: &Job) {
        let snapshot = self.snapshot();
        let own = usable_holds(snapshot).filter(|held| held.job.is_version_of(job));
        let rows: Vec<_> = own
            .filter_map(|held| {
                let HoldPurpose::Interrupted(alloc) = held.purpose else { return None };
                // Those that make way at its earlier disk may need the room that it leaves.
                if WayBack::find(snapshot, job, alloc).is_some() {
                    return None;
                }
                let kept =
                    KeptFree::of(snapshot, held.hold.on(alloc.node)?, Binding::Own(Arc::clone(alloc)))?;
                Some((self.cluster.row(alloc.node)?, kept))
            })
            .collect();
        if !rows.is_empty() {
            self.holds.rows = self.holds.rows.iter().cloned().chain(rows).collect();
            self.keep_free(true, |kept| matches!(kept.binding, Binding::Own(_)));
        }
    }

    /// Gives interrupted instances their own room for an attempt to place them. It is held again unless that `has_succeeded`.
    pub(crate) fn in_own_room<T>(
        &mut self,
        is_placed: impl Fn(&Alloc) -> bool,
        attempt: impl FnOnce(&mut Self) -> T,
        has_succeeded: impl FnOnce(&T) -> bool,
    ) -> T {
        let is_theirs = |kept: &KeptFree| matches!(&kept.binding, Binding::Own(alloc) if is_placed(alloc));
        if !self.holds.rows.iter().any(|(_, kept)| is_theirs(kept)) {
            return attempt(self);
        }

        self.keep_free(false, is_theirs);
        let others = self.holds.rows.iter().filter(|(_, kept)| !is_theirs(kept)).cloned().collect();
        let all = std::mem::replace(&mut self.holds.rows, others);
        let result = attempt(self);
        if !has_succeeded(&result) {
            self.holds.rows = all;
            self.keep_free(true, is_theirs);
        }
        result
    }

    /// Like [`Self::stop`], but any placement may have its quota. That cannot be taken back.
    pub(crate) fn stop_for_all(&mut self, alloc: &Alloc) {
        self.stop(alloc);
        self.quota.end(alloc);
    }

    /// Has another instance inherit the quota of an allocation that the plan stops.
    pub(crate) fn renumber(&mut self, alloc: &Alloc, from: u32, to: u32) {
        self.quota.renumber(alloc, from, to);
    }

    /// Leaves it to the nodes alone whether something fits.
    pub(crate) fn ignore_quota(&mut self) {
        self.quota.lift();
    }

    /// Returns the rows on which room is held for jobs that are ahead.
    pub(crate) fn held_rows(&self) -> BTreeSet<usize> {
        self.holds.rows.iter().map(|(row, _)| *row).collect()
    }

    /// Returns those of them that the queue holds.
    pub(crate) fn rows_of_queue(&self) -> BTreeSet<usize> {
        self.holds.rows.iter().filter(|(_, kept)| !kept.guards_data()).map(|(row, _)| *row).collect()
    }

    /// Tries a placement as if the holds that yield to the job did not exist. Does not try if there are none, or the plan may not evict.
    pub(super) fn as_last_resort<T>(&mut self, attempt: impl FnOnce(&mut Self) -> Option<T>) -> Option<T> {
        if !self.preempts || self.holds.is_firm || !self.holds.some_yield() {
            return None;
        }
        self.passing_holds(
            |kept| kept.yields(),
            |placer| {
                let firm = placer.holds.rows.iter().filter(|(_, kept)| !kept.yields()).cloned().collect();
                let all = std::mem::replace(&mut placer.holds.rows, firm);
                let result = attempt(placer);
                placer.holds.rows = all;
                result
            },
        )
    }

    /// Tries placements that succeed or fail together without any [last resort](Self::as_last_resort) first.
    pub(crate) fn firmly_first<T>(
        &mut self,
        attempt: impl Fn(&mut Self) -> T,
        has_succeeded: impl Fn(&T) -> bool,
    ) -> T {
        if self.holds.some_yield() {
            self.holds.is_firm = true;
            let result = attempt(self);
            self.holds.is_firm = false;
            if has_succeeded(&result) {
                return result;
            }
        }
        attempt(self)
    }

    /// Returns the rows on which a placement evicts nothing, since a holder counts on the room of those victims.
    pub(super) fn spared_rows(&self, group: &str, request: &Request) -> BTreeSet<usize> {
        let counted_on = self.holds.rows.iter().filter(|(_, kept)| kept.counts_on_victims);
        if !self.holds.exempt(group, request.index) {
            return counted_on.map(|(row, _)| *row).chain(self.holds.slow_rows.iter().copied()).collect();
        }
        let guarded = counted_on.filter(|(_, kept)| kept.guards_data()).map(|(row, _)| *row);
        guarded.filter(|row| Some(self.cluster.id(*row)) != request.preferred).collect()
    }

    /// Does something as if the holds for which `is_passed` is true did not exist.
    pub(super) fn passing_holds<T>(
        &mut self,
        is_passed: impl Fn(&KeptFree) -> bool + Copy,
        action: impl FnOnce(&mut Self) -> T,
    ) -> T {
        self.keep_free(false, is_passed);
        let result = action(self);
        self.keep_free(true, is_passed);
        result
    }

    /// Returns a copy of the plan that no hold on nodes or on the quota binds; none if this one is not bound either.
    pub(crate) fn copy_without_holds(&self) -> Option<Self> {
        if self.holds.rows.is_empty() && !self.quota.has_holds() {
            return None;
        }

        let mut copy = self.clone();
        copy.keep_free(false, |_| true);
        copy.holds = Holds::default();
        copy.quota.ignore_holds();
        Some(copy)
    }

    /// Adds to the metrics of a group that found no node what the holds have to do with that.
    pub(super) fn account_for_holds(
        &mut self,
        job: &Arc<Job>,
        group: usize,
        index: u32,
        metric: &mut AllocMetric,
    ) {
        if self.holds.rows.is_empty() {
            return;
        }

        let pass = Arc::make_mut(&mut metric.pass);
        if self.is_kept_from_held_room(job, group, index) {
            pass.obstacle = Some(Obstacle::Hold);
        }
        // What is freed on a held node goes to its holder first, so the shortfall there is not all that is in the way.
        let held = self.held_rows();
        for miss in pass.near_misses.iter_mut().filter(|miss| matches!(miss.lack, Lack::Short { .. })) {
            if self.cluster.row(miss.node).is_some_and(|row| held.contains(&row)) {
                miss.only = 0;
            }
        }
    }

    /// Whether a group that found no node would find one without the holds.
    fn is_kept_from_held_room(&mut self, job: &Arc<Job>, group: usize, index: u32) -> bool {
        let rows = Arc::clone(&self.holds.rows);
        self.passing_holds(
            |_| true,
            |placer| {
                let preempts = placer.preempts;
                let (pass, cluster) = placer.pass(job, group, index);
                let (request, held) =
                    (Request { index, ..Request::default() }, || rows.iter().map(|(row, _)| *row));
                held().any(|row| pass.verdict(row) == Verdict::Open)
                    || (preempts
                        && pass.select_preempting(cluster, &request, &Evicted::default(), held()).is_some())
            },
        )
    }

    /// Frees the room of any job's allocation, as if it had ended.
    pub(crate) fn vacate(&mut self, alloc: &Alloc) {
        if alloc.job_key() == self.eval.job {
            self.stop_for_all(alloc);
        } else if let Some(row) = self.cluster.free(alloc) {
            self.refresh(row);
        }
    }

    /// Takes back [`Self::vacate`] for an allocation of another job.
    pub(crate) fn reoccupy(&mut self, alloc: &Alloc) {
        self.cluster.unfree(alloc);
        if let Some(row) = self.cluster.row(alloc.node) {
            self.refresh(row);
        }
    }

    fn keep_free(&mut self, is_kept: bool, is_meant: impl Fn(&KeptFree) -> bool) {
        for (row, kept) in Arc::clone(&self.holds.rows).iter().filter(|(_, kept)| is_meant(kept)) {
            if is_kept {
                self.cluster.add(*row, &kept.claim());
            } else {
                self.cluster.remove(*row, &kept.claim());
            }
            self.refresh(*row);
        }
    }

    /// Has every pass look at a row again, after a change that the plan's log does not have.
    pub(super) fn refresh(&mut self, row: usize) {
        for pass in self.passes.values_mut().map(AsMut::as_mut).chain(&mut self.spare) {
            pass.refresh(&mut self.cluster, row);
        }
    }
}
