//! Preemption: which allocations of lower priority would have to go so that another fits on a node.
//!
//! The most important victim decides between nodes, then the score. What is stopping anyway costs nothing, so running work only makes
//! up for the rest. A member of a gang costs as much as all of them, and between equal choices the youngest job goes.

use std::cmp::{Ordering, Reverse};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::{Alloc, AllocId, JobKey, Name, NodeId, NodeScore, ScorePart, TaskGroup};

use super::group_pass::GroupPass;
use super::holders::{by_numa_node, free_bandwidth, free_devices};
use super::make_room::{Room, make_room};
use super::preempt_bound::{Bound, Bounds};
use super::request::Request;
use super::row::After;
use super::select::{NAMED, Selection};
use super::tally::Verdict;
use crate::assign::{Picked, pick};
use crate::candidate_set::index;
use crate::cluster::Cluster;
use crate::fits::amounts_fit;
use crate::parallel::map_costly;
use crate::rank::{Algorithm, DeviceTerms, Key, Terms, lost_work_score, preemption_score};
use crate::usage::{Amounts, Claim, NodeUse};
use crate::victims::{Importance, PRIORITY_GAP, dearness, highest_importance, importance};

/// Members of an evicted gang that count toward the cost; it hardly grows beyond that.
const COUNTED_MEMBERS: u32 = 256;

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

    /// Counts the running allocations of the same group that are evicted from the node of `alloc`.
    pub(super) fn beside(&self, alloc: &Alloc) -> u32 {
        self.by_group.get(&(alloc.node, alloc.job_key(), alloc.group.clone())).copied().unwrap_or(0)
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
        if candidates.is_empty() {
            return None;
        }
        let node = cluster.node(row);
        let (stopping, running) =
            candidates.split_at(candidates.partition_point(|alloc| importance(alloc).is_none()));
        let staying = || {
            let mut used = cluster.host_use(row);
            stopping.iter().for_each(|alloc| used.remove(&Claim::of(alloc)));
            used
        };

        let local = by_numa_node(node, self.task_group(), running);
        let (mut victims, mut used, mut picked) = std::iter::once(running)
            .chain(local.iter().map(Vec::as_slice))
            .filter_map(|among| self.free_exclusive(node, staying(), among, request))
            .min_by_key(|(victims, ..)| (highest_importance(victims), evicted.priorities(victims).len()))?;
        let room = self.room(cluster, row, &picked);
        let rest: Vec<Arc<Alloc>> = running
            .iter()
            .filter(|alloc| victims.iter().all(|victim| victim.id != alloc.id))
            .cloned()
            .collect();
        victims.extend(free_bandwidth(room.has, room.ask.mbits, &mut used, rest.clone())?);
        let rest = rest.into_iter().filter(|alloc| victims.iter().all(|victim| victim.id != alloc.id));
        let wanted = stopping.iter().fold(room.ask, |wanted, alloc| wanted.minus(Claim::of(alloc).amounts()));
        victims.extend(make_room(&room, wanted, &mut used, rest.collect(), evicted)?);

        // Only those of the stopping ones are awaited that are in the way, and the slowest only if the others do not suffice.
        let mut stopping = stopping.to_vec();
        stopping.sort_by_cached_key(|alloc| Reverse(alloc.task_group().map(TaskGroup::time_to_stop)));
        let fits = |used: &NodeUse, picked: &Picked| self.room(cluster, row, picked).is_enough(used);
        picked = self.spare(node, &mut used, &mut stopping, request, fits).unwrap_or(picked);
        victims.extend(stopping);

        let counted = cluster.used(row).plus(self.room(cluster, row, &picked).ask);
        let devices = DeviceTerms::new(picked.affinity, None);
        Some((victims, After { used: counted, picked, devices }))
    }

    fn room(&self, cluster: &Cluster<'_>, row: usize, picked: &Picked) -> Room {
        let cpu_mhz = self.ask().cpu_with_cores(picked.assigned.exclusive.as_deref());
        let max = cluster.node(row).resources.max_allocs;
        Room {
            has: cluster.has(row),
            ask: Amounts::asked(self.ask(), cpu_mhz),
            max_allocs: if max == 0 { u32::MAX } else { max },
        }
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
        let picked = self.spare(node, &mut used, &mut victims, request, |_, _| true).unwrap_or(picked);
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

    /// Spares the victims beside which ports, cores and devices can be picked, if the rest `fits`; returns what is picked then.
    fn spare(
        &self,
        node: &model::Node,
        used: &mut NodeUse,
        victims: &mut Vec<Arc<Alloc>>,
        request: &Request,
        fits: impl Fn(&NodeUse, &Picked) -> bool,
    ) -> Option<Picked> {
        let mut picked = None;
        victims.retain(|victim| {
            used.add(&Claim::of(victim));
            match pick(node, used, self.task_group(), request.id) {
                Ok(again) if fits(used, &again) => {
                    picked = Some(again);
                    false
                }
                _ => {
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
