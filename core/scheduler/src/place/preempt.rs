//! Preemption: which allocations of lower priority would have to go so that another fits on a node.
//!
//! The most important victim decides between nodes, then the score. On a node, the lowest priority goes first; among
//! equals the one whose size is closest to what is still needed. Afterwards those
//! that turn out not to be needed are spared. A member of a gang costs as much as all of them, and between equal choices the
//! youngest job goes. What is stopping anyway costs nothing, and goes before all else.

use std::cmp::{Ordering, Reverse};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::{Alloc, AllocId, JobKey, JobKind, Name, NodeId, NodeScore, SchedulerConfig, ScorePart};

use super::group_pass::GroupPass;
use super::holders::{by_numa_node, free_bandwidth, free_devices};
use super::preempt_bound::{Bound, Bounds};
use super::request::Request;
use super::row::After;
use super::select::{NAMED, Selection};
use super::tally::Verdict;
use super::victim_cost::{Importance, dearness, highest_importance, importance};
use crate::assign::{Picked, pick};
use crate::candidate_set::index;
use crate::cluster::Cluster;
use crate::fits::amounts_fit;
use crate::parallel::map_costly;
use crate::rank::{Algorithm, DeviceTerms, Key, Terms, lost_work_score, preemption_score};
use crate::usage::{Amounts, Claim, NodeUse};

/// Only jobs that are at least this much less important may be preempted.
const PRIORITY_GAP: i64 = 10;
/// Added to the distance for each allocation of a group evicted from the node beyond its `migrate.max_parallel`.
const PARALLEL_PENALTY: f64 = 50.0;
/// Members of an evicted gang that count toward the cost; it hardly grows beyond that.
const COUNTED_MEMBERS: u32 = 256;

/// Whether jobs of a kind may preempt others.
pub(super) const fn may_preempt(config: &SchedulerConfig, kind: JobKind) -> bool {
    match kind {
        JobKind::Service => config.preemption.service,
        JobKind::Batch => config.preemption.batch,
        JobKind::System => config.preemption.system,
        JobKind::Sysbatch => config.preemption.sysbatch,
    }
}

/// Whether a job of a kind and priority may evict allocations of the priority `victim`.
#[must_use]
pub const fn may_evict(config: &SchedulerConfig, kind: JobKind, priority: i64, victim: i64) -> bool {
    may_preempt(config, kind) && priority.saturating_sub(victim) >= PRIORITY_GAP
}

/// The allocations that the plan evicts so far.
#[derive(Debug, Clone, Default)]
pub(crate) struct Evicted {
    pub(crate) ids: BTreeSet<AllocId>,
    by_group: BTreeMap<(NodeId, JobKey, Name), u32>,
    gangs: BTreeSet<(JobKey, Name)>,
}

impl Evicted {
    pub(crate) fn add(&mut self, alloc: &Alloc) {
        self.ids.insert(alloc.id);
        if importance(alloc).is_none() {
            return;
        }
        *self.by_group.entry((alloc.node, alloc.job_key(), alloc.group.clone())).or_default() += 1;
        self.gangs.extend(alloc.gang().map(|gang| (alloc.job_key(), Name::from(gang.name()))));
    }

    /// Returns the priority of every allocation that would be lost with `victims`.
    fn priorities(&self, victims: &[Arc<Alloc>]) -> Vec<i32> {
        let mut gangs = BTreeSet::new();
        let mut members_lost = |victim: &Alloc| {
            let Some(gang) = victim.gang() else { return 1 };
            let key = (victim.job_key(), Name::from(gang.name()));
            if self.gangs.contains(&key) || !gangs.insert(key) {
                1
            } else {
                gang.size().clamp(1, COUNTED_MEMBERS) as usize
            }
        };
        victims
            .iter()
            .filter(|victim| importance(victim).is_some())
            .flat_map(|victim| std::iter::repeat_n(priority(victim), members_lost(victim)))
            .collect()
    }
}

/// A row that is chosen because others go.
#[derive(Debug, Clone)]
pub(crate) struct PreemptingSelection {
    pub(crate) selection: Selection,
    pub(crate) evicted: Vec<Arc<Alloc>>,
}

/// A way to make room on one row.
struct Eviction {
    highest: Importance,
    key: Key,
    terms: Terms,
    victims: Vec<Arc<Alloc>>,
    after: After,
}

impl Eviction {
    /// The order in which better ones are greater.
    fn order(&self, other: &Self) -> Ordering {
        let oldest = |eviction: &Self| eviction.victims.iter().map(|alloc| alloc.job.job_modify_index).min();
        let by_merit = other.highest.cmp(&self.highest).then(self.key.score.total_cmp(&other.key.score));
        by_merit.then_with(|| oldest(self).cmp(&oldest(other))).then_with(|| self.key.order(&other.key))
    }
}

impl GroupPass {
    /// The best row on which others can make room.
    pub(crate) fn select_preempting(
        &self,
        cluster: &Cluster<'_>,
        request: &Request,
        evicted: &Evicted,
        rows: impl Iterator<Item = usize>,
    ) -> Option<PreemptingSelection> {
        let bounds = Bounds::new(self, cluster, request);
        let evaluate = |row: usize, to_reach: Option<Bound>| {
            if to_reach.is_some() && bounds.close(row) < to_reach {
                return None;
            }
            let (victims, after) = self.victims(cluster, row, request, evicted)?;
            let priorities = evicted.priorities(&victims);
            let terms = self.preempting_terms(cluster, row, &after, request, &priorities);
            let key = Key {
                score: terms.mean(),
                tie: self.preemption_tie(cluster, row, after.used),
                row: index(row),
            };
            Some(Box::new(Eviction { highest: highest_importance(&victims), key, terms, victims, after }))
        };

        // Branch and bound, in batches that double in size.
        let rows = self.preemptible_rows(cluster, &bounds, rows);
        let (mut best, mut to_reach) = (Vec::new(), None);
        let (mut remaining, mut batch_size) = (&rows[..], NAMED);
        while !remaining.is_empty() {
            let (batch, rest) = remaining.split_at(batch_size.min(remaining.len()));
            best.extend(map_costly(batch, |(_, row)| evaluate(*row, to_reach)).into_iter().flatten());
            best.sort_unstable_by(|left, right| right.order(left));
            best.truncate(NAMED);

            to_reach = best.get(NAMED - 1).map(|last| (Reverse(last.highest), last.key.score));
            remaining = &rest[..rest.partition_point(|(bound, _)| Some(*bound) >= to_reach)];
            batch_size *= 2;
        }

        let scores = best.iter().map(|eviction| NodeScore {
            node: cluster.id(eviction.key.row as usize),
            score: eviction.key.score,
            parts: eviction.terms.parts.as_slice().into(),
        });
        let scores = scores.collect();
        let Eviction { key, victims, after, .. } = *best.into_iter().next()?;
        let selection = Selection { row: key.row as usize, after, scores, runners_up: Vec::new() };
        Some(PreemptingSelection { selection, evicted: victims })
    }

    /// Returns the full rows that may have victims, each with its bound, best first.
    fn preemptible_rows(
        &self,
        cluster: &Cluster<'_>,
        bounds: &Bounds<'_>,
        rows: impl Iterator<Item = usize>,
    ) -> Vec<(Bound, usize)> {
        let highest_victim = self.job().priority - PRIORITY_GAP;
        let mut bounded: Vec<_> = rows
            .filter(|&row| i64::from(cluster.priority_floor(row)) <= highest_victim)
            .filter(|&row| matches!(self.verdict(row), Verdict::Exhausted(_)))
            .filter(|&row| amounts_fit(cluster.has(row), self.plain_amounts()).is_ok())
            .filter_map(|row| Some((bounds.rough(row)?, row)))
            .collect();
        bounded.sort_by(|(left, _), (right, _)| right.0.cmp(&left.0).then(right.1.total_cmp(&left.1)));
        bounded
    }

    pub(super) fn preempting_terms(
        &self,
        cluster: &Cluster<'_>,
        row: usize,
        after: &After,
        request: &Request,
        priorities: &[i32],
    ) -> Terms {
        let mut terms = self.terms(cluster, row, after, request);
        let score = match self.algorithm {
            Algorithm::Pack => lost_work_score(priorities),
            Algorithm::Binpack | Algorithm::Spread => preemption_score(priorities),
        };
        terms.push(ScorePart::Preemption, score);
        terms
    }

    /// Selects the allocations to evict from a row. Also returns the row's state with the new allocation and, as the score counts
    /// it, with the victims.
    fn victims(
        &self,
        cluster: &Cluster<'_>,
        row: usize,
        request: &Request,
        evicted: &Evicted,
    ) -> Option<(Vec<Arc<Alloc>>, After)> {
        let (mut best, mut candidates) = (None, self.candidates(cluster, row, evicted));
        // Each kind of resource is freed greedily, so several less important allocations may do instead of one.
        while let Some((victims, after)) = self.victims_among(cluster, row, request, evicted, &candidates) {
            let highest = highest_importance(&victims);
            candidates.retain(|alloc| importance(alloc) < highest);
            best = Some((victims, after));
        }
        best
    }

    fn victims_among(
        &self,
        cluster: &Cluster<'_>,
        row: usize,
        request: &Request,
        evicted: &Evicted,
        candidates: &[Arc<Alloc>],
    ) -> Option<(Vec<Arc<Alloc>>, After)> {
        let node = Arc::clone(cluster.node(row));
        if candidates.is_empty() {
            return None;
        }
        let local = by_numa_node(&node, self.task_group(), candidates);
        let (mut victims, mut used, picked) = std::iter::once(candidates)
            .chain(local.iter().map(Vec::as_slice))
            .filter_map(|among| self.free_exclusive(&node, cluster.host_use(row), among, request))
            .min_by_key(|(victims, ..)| (highest_importance(victims), evicted.priorities(victims).len()))?;
        let exclusive = picked.assigned.exclusive.as_deref();
        let ask = Amounts::asked(self.ask(), self.ask().cpu_with_cores(exclusive));
        let max = node.resources.max_allocs;
        let room = Room { has: cluster.has(row), ask, max_allocs: if max == 0 { u32::MAX } else { max } };
        let rest: Vec<Arc<Alloc>> = candidates
            .iter()
            .filter(|alloc| victims.iter().all(|victim| victim.id != alloc.id))
            .cloned()
            .collect();
        victims.extend(free_bandwidth(room.has, ask.mbits, &mut used, rest.clone())?);
        let rest = rest.into_iter().filter(|alloc| victims.iter().all(|victim| victim.id != alloc.id));
        victims.extend(make_room(&room, &mut used, rest.collect(), evicted)?);
        let counted = cluster.used(row).plus(ask);
        let devices = DeviceTerms::new(picked.affinity, None);
        Some((victims, After { used: counted, picked, devices }))
    }

    /// Frees ports, cores and devices. Returns the victims, the node's use without them, and what is picked then.
    fn free_exclusive(
        &self,
        node: &model::Node,
        mut used: NodeUse,
        candidates: &[Arc<Alloc>],
        request: &Request,
    ) -> Option<(Vec<Arc<Alloc>>, NodeUse, Picked)> {
        let mut victims = free_devices(node, &mut used, self.task_group(), candidates)?;
        let picked = loop {
            match pick(node, &used, self.task_group(), request.id) {
                Ok(picked) => break picked,
                Err(_) => {
                    let next = self.holder(node, &used, candidates, &victims, request)?;
                    used.remove(&Claim::of(&next));
                    victims.push(next);
                }
            }
        };
        let picked = self.spare_holders(node, &mut used, &mut victims, request).unwrap_or(picked);
        Some((victims, used, picked))
    }

    /// The allocations on a row that may be preempted, the least important first.
    fn candidates(&self, cluster: &Cluster<'_>, row: usize, evicted: &Evicted) -> Vec<Arc<Alloc>> {
        let mine = self.job();
        let allocs = cluster.snapshot().allocs_on_node(cluster.id(row)).filter(|alloc| {
            !alloc.client_terminal()
                && !evicted.ids.contains(&alloc.id)
                && (alloc.job.id != mine.id || alloc.job.namespace != mine.namespace)
                && mine.priority - alloc.job.priority >= PRIORITY_GAP
        });
        let mut candidates: Vec<Arc<Alloc>> = allocs.cloned().collect();
        candidates.sort_by_cached_key(|alloc| (importance(alloc), dearness(alloc), alloc.id));
        candidates
    }

    /// Spares holders of ports, cores and devices that were not in the way after all; returns what is picked then.
    fn spare_holders(
        &self,
        node: &model::Node,
        used: &mut NodeUse,
        victims: &mut Vec<Arc<Alloc>>,
        request: &Request,
    ) -> Option<Picked> {
        let mut picked = None;
        victims.retain(|victim| {
            used.add(&Claim::of(victim));
            match pick(node, used, self.task_group(), request.id) {
                Ok(again) => {
                    picked = Some(again);
                    false
                }
                Err(_) => {
                    used.remove(&Claim::of(victim));
                    true
                }
            }
        });
        picked
    }

    /// The first candidate whose going lets more ports, cores or devices be picked.
    fn holder(
        &self,
        node: &model::Node,
        used: &NodeUse,
        candidates: &[Arc<Alloc>],
        victims: &[Arc<Alloc>],
        request: &Request,
    ) -> Option<Arc<Alloc>> {
        let open = || {
            candidates.iter().filter(|alloc| {
                let exclusive = !alloc.assigned.ports.is_empty() || alloc.assigned.exclusive.is_some();
                exclusive && victims.iter().all(|victim| victim.id != alloc.id)
            })
        };
        let solves = open().find(|alloc| {
            let mut without = used.clone();
            without.remove(&Claim::of(alloc));
            pick(node, &without, self.task_group(), request.id).is_ok()
        });
        solves.or_else(|| open().next()).cloned()
    }
}

fn priority(alloc: &Alloc) -> i32 {
    i32::try_from(alloc.job.priority).unwrap_or(0)
}

/// A node's capacity and the resources requested from it.
#[derive(Debug, Clone, Copy)]
struct Room {
    has: Amounts,
    ask: Amounts,
    max_allocs: u32,
}

impl Room {
    fn is_enough(&self, used: &NodeUse) -> bool {
        let wanted = used.amounts.plus(self.ask);
        used.allocs < self.max_allocs && amounts_fit(self.has, wanted).is_ok()
    }
}

/// Takes allocations until the ask fits, then spares those that are not needed.
fn make_room(
    room: &Room,
    used: &mut NodeUse,
    candidates: Vec<Arc<Alloc>>,
    evicted: &Evicted,
) -> Option<Vec<Arc<Alloc>>> {
    if room.is_enough(used) {
        return Some(Vec::new());
    }
    let before = used.clone();
    let mut groups: BTreeMap<(Importance, bool), Vec<Candidate<'_>>> = BTreeMap::new();
    for alloc in &candidates {
        let candidate =
            Candidate { alloc, claim: Claim::of(alloc), penalty: parallel_penalty(alloc, evicted) };
        groups.entry((importance(alloc), alloc.gang().is_some())).or_default().push(candidate);
    }
    let mut chosen = Vec::new();
    let mut needed = room.ask;
    for mut group in groups.into_values() {
        while !group.is_empty() && !room.is_enough(used) {
            let candidate = group.remove(closest(&needed, &group)?);
            used.remove(&candidate.claim);
            needed = needed.minus(candidate.claim.amounts());
            chosen.push(candidate);
        }
    }
    if !room.is_enough(used) {
        return None;
    }
    Some(spare(room, before, chosen))
}

/// A possible victim, with the values that every comparison needs.
struct Candidate<'a> {
    alloc: &'a Arc<Alloc>,
    claim: Claim<'a>,
    penalty: f64,
}

/// Keeps the stopping ones and then the farthest until the ask fits, and spares the rest.
fn spare(room: &Room, mut used: NodeUse, mut chosen: Vec<Candidate<'_>>) -> Vec<Arc<Alloc>> {
    chosen.sort_by(|left, right| distance(&room.ask, right).total_cmp(&distance(&room.ask, left)));
    chosen.sort_by_key(|candidate| importance(candidate.alloc).is_some());
    let mut kept = Vec::new();
    for candidate in chosen {
        if room.is_enough(&used) {
            break;
        }
        used.remove(&candidate.claim);
        kept.push(Arc::clone(candidate.alloc));
    }
    kept
}

fn closest(needed: &Amounts, group: &[Candidate<'_>]) -> Option<usize> {
    let distances = group.iter().map(|candidate| distance(needed, candidate));
    distances.enumerate().min_by(|left, right| left.1.total_cmp(&right.1)).map(|entry| entry.0)
}

/// Returns the distance between an allocation's size and the needed amounts.
fn distance(needed: &Amounts, candidate: &Candidate<'_>) -> f64 {
    let size = candidate.claim.amounts();
    let part = |needed: u64, size: u64| {
        if needed == 0 { 0.0 } else { (float(needed) - float(size)) / float(needed) }
    };
    let memory = part(needed.memory_mb, size.memory_mb);
    let cpu = part(needed.cpu_mhz, size.cpu_mhz);
    let disk = part(needed.disk_mb, size.disk_mb);
    libm::sqrt(memory * memory + cpu * cpu + disk * disk) + candidate.penalty
}

fn parallel_penalty(alloc: &Alloc, evicted: &Evicted) -> f64 {
    if evicted.by_group.is_empty() {
        return 0.0;
    }

    let max =
        alloc.task_group().and_then(|group| group.migrate.as_ref()).map_or(0, |migrate| migrate.max_parallel);
    let there =
        evicted.by_group.get(&(alloc.node, alloc.job_key(), alloc.group.clone())).copied().unwrap_or(0);
    let max = u32::try_from(max).unwrap_or(0);
    if max == 0 || there < max { 0.0 } else { f64::from(there + 1 - max) * PARALLEL_PENALTY }
}

#[expect(clippy::cast_precision_loss, reason = "MHz and MB are far below 2^53")]
const fn float(number: u64) -> f64 {
    number as f64
}
