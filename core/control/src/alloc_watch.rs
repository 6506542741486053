//! The servers' side of a client's watch: what it has to be told of its allocations, read from a snapshot.
//!
//! ```text
//!  first look ──▶ everything, marked as complete ──▶ what changed since, push by push
//!       ▲                                                     │
//!       └───────────── a saved state was restored ◀───────────┘
//! ```
//!
//! An allocation that replaces one on another node is told of at once, and told to go on when that one has ended.
//!
//! Limits: [`MAX_DIRTY`] changed allocations are looked at one by one.

mod neighbours;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::link::{AllocPush, Assignment, DiskNeed};
use model::{Alloc, AllocId, ClientStatus, DesiredStatus, Job, NodeId};
use state::storage::Retention;
use state::{Change, News, Snapshot, State};

use self::neighbours::Neighbours;

/// Allocations that are noted as changed; with more, all of the node's are looked at.
pub const MAX_DIRTY: usize = 4_096;

/// The allocations of a node that changed since the last check.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Dirty {
    /// These at most.
    Only(BTreeSet<AllocId>),
    /// Nobody knows.
    Anything,
}

impl Dirty {
    /// Notes one more.
    pub fn note(&mut self, id: AllocId) {
        if let Self::Only(ids) = self {
            ids.insert(id);
            if ids.len() > MAX_DIRTY {
                *self = Self::Anything;
            }
        }
    }

    /// Takes what was noted; nothing is left.
    pub fn take(&mut self) -> Self {
        std::mem::replace(self, Self::Only(BTreeSet::new()))
    }
}

/// The allocations that the servers changed or removed, and those that may have waited for one that has ended, each with its
/// node; `None` when some news are missing, so that it may be any. What clients report themselves is no news to them.
#[must_use]
pub fn changed_allocs(state: &State, news: &News) -> Option<impl Iterator<Item = (NodeId, AllocId)>> {
    let changed = |change: &Change| {
        if let Change::Alloc { alloc, by_client } = change {
            let heir = alloc.client_terminal().then(|| state.unstarted_successors(alloc).last()).flatten();
            [(!by_client).then_some((alloc.node, alloc.id)), heir.map(|heir| (heir.node, heir.id))]
        } else if let Change::AllocRemoved { id, node } = change {
            [Some((*node, *id)), None]
        } else {
            [None, None]
        }
    };
    let changes = news.applied.iter().flat_map(|applied| &applied.changes);
    let disks = changes.clone().flat_map(|change| disks_affected_by(state, change));
    let released = changes.clone().flat_map(|change| heirs_released_by(state, change));
    // An operator can delete the evaluation of such a wait, but only while the broker is paused.
    let may_have_resumed =
        !state.config.pause_eval_broker && changes.clone().any(|change| matches!(change, Change::Config));
    (!news.incomplete && !may_have_resumed)
        .then(|| changes.flat_map(changed).flatten().chain(disks).chain(released))
}

/// Returns the allocations that may have waited for a client's own stop until this change of an evaluation.
fn heirs_released_by<'a>(
    state: &'a State,
    change: &Change,
) -> impl Iterator<Item = (NodeId, AllocId)> + use<'a> {
    let eval = if let Change::Eval(id) = change { state.eval(*id) } else { None };
    let ended = eval.filter(|eval| eval.status.is_terminal());
    let delayed = ended.into_iter().flat_map(|eval| state.allocs_delayed_by(eval));
    let lost = delayed.filter(|alloc| alloc.client == ClientStatus::Lost);
    lost.filter_map(|alloc| state.unstarted_successors(alloc).last()).map(|heir| (heir.node, heir.id))
}

/// Returns the allocations whose sticky disks may be needed elsewhere, or no longer, after a change.
fn disks_affected_by(state: &State, change: &Change) -> Vec<(NodeId, AllocId)> {
    let place = |alloc: &Arc<Alloc>| (alloc.node, alloc.id);
    let has_disks = |job: &Arc<Job>| job.task_groups.iter().any(|group| group.sticky_disk().is_some());
    if let Change::Alloc { alloc, .. } = change
        && alloc.sticky_disk().is_some()
    {
        state.lineage(alloc.previous).chain([alloc]).map(place).collect()
    } else if let Change::Job(key) = change
        && state.job_versions(key).any(has_disks)
    {
        state.allocs_of_job(key).filter(|alloc| alloc.is_terminal()).map(place).collect()
    } else if let Change::Node(id) | Change::NodeRemoved(id) = change {
        // The disks of a cluster's only node cannot move. If several nodes join it at once, it learns of that when it drains.
        let nodes: Vec<_> = if state.node_count() <= 2 {
            state.nodes().collect()
        } else {
            state.node(*id).filter(|node| node.drain.is_some()).into_iter().collect()
        };
        let allocs = nodes.into_iter().flat_map(|node| state.allocs_on_node(node.id));
        allocs.filter(|alloc| alloc.sticky_disk().is_some()).map(place).collect()
    } else {
        Vec::new()
    }
}

/// The watch of one connection of a client.
#[derive(Debug, Default)]
pub struct AllocWatch {
    /// The state last sent to the client: the index at which the server last changed each of its allocations.
    allocs: BTreeMap<AllocId, u64>,
    /// Those that it was told to hold back.
    waiting: BTreeSet<AllocId>,
    /// Those that the servers took for lost. They hold no room, but may still run.
    lost: BTreeSet<AllocId>,
    /// The disks that it was told to keep.
    disks: BTreeMap<AllocId, DiskNeed>,
    /// Whether it was told that its node is ineligible.
    ineligible: bool,
    complete: bool,
    /// Index at which a saved state had been restored when it was told.
    restored: u64,
}

impl AllocWatch {
    /// Returns the push for `node` now that the `dirty` allocations changed; none if it is up to date. The snapshot has
    /// to hold those changes.
    pub fn next(&mut self, snapshot: &Snapshot, node: NodeId, dirty: &Dirty) -> Option<AllocPush> {
        let push = match dirty {
            Dirty::Only(ids) if self.complete && self.restored == snapshot.restored => {
                self.some(snapshot, node, ids)
            }
            Dirty::Only(_) | Dirty::Anything => self.all(snapshot, node),
        };
        let ineligible = snapshot.node(node).is_some_and(|node| !node.eligible);
        let is_news = std::mem::replace(&mut self.ineligible, ineligible) != ineligible;
        (push.is_some() || is_news).then(|| AllocPush {
            index: snapshot.index,
            ineligible,
            ..push.unwrap_or_default()
        })
    }

    /// Looks at what changed: a node may have thousands of allocations that did not.
    fn some(&mut self, snapshot: &Snapshot, node: NodeId, ids: &BTreeSet<AllocId>) -> Option<AllocPush> {
        let mut jobs = JobTable::default();
        let mut push = AllocPush { index: snapshot.index, ..AllocPush::default() };
        let neighbours = self.neighbours(snapshot, node, ids.iter().copied());
        for &id in ids {
            let Some(alloc) = snapshot.alloc(id).filter(|alloc| alloc.node == node) else {
                self.waiting.remove(&id);
                if self.allocs.remove(&id).is_some() {
                    push.removed.push(id);
                }
                continue;
            };
            let before = self.allocs.insert(id, alloc.alloc_modify_index);
            let (waits, goes_on) = self.hold(snapshot, alloc);
            let news = before != Some(alloc.alloc_modify_index) || goes_on;
            if news && is_assigned(alloc, before.is_some()) {
                push.report |= is_presumed(alloc);
                push.allocs.push(assignment(snapshot, alloc, waits, &neighbours, &mut jobs));
            }
        }
        push.jobs = jobs.jobs;
        push.disks = self.follow_disks(snapshot, ids).then(|| self.needed_disks());
        (!push.allocs.is_empty() || !push.removed.is_empty() || push.disks.is_some()).then_some(push)
    }

    fn all(&mut self, snapshot: &Snapshot, node: NodeId) -> Option<AllocPush> {
        let mut jobs = JobTable::default();
        if self.restored != snapshot.restored {
            // What it was told before was of another state.
            *self = Self { restored: snapshot.restored, ..Self::default() };
        }
        let mut push = AllocPush {
            index: snapshot.index,
            complete: !self.complete,
            report: !self.complete && snapshot.restored > 0,
            ..AllocPush::default()
        };
        if push.complete {
            push.cluster = Arc::clone(&snapshot.cluster_id);
        }
        let mut present = BTreeMap::new();
        let neighbours = self.neighbours(snapshot, node, snapshot.allocs_on_node(node).map(|alloc| alloc.id));
        for alloc in snapshot.allocs_on_node(node) {
            present.insert(alloc.id, alloc.alloc_modify_index);
            let (waits, goes_on) = self.hold(snapshot, alloc);
            if self.allocs.get(&alloc.id) == Some(&alloc.alloc_modify_index) && !goes_on {
                continue;
            }
            if is_assigned(alloc, self.allocs.contains_key(&alloc.id)) {
                push.report |= is_presumed(alloc);
                push.allocs.push(assignment(snapshot, alloc, waits, &neighbours, &mut jobs));
            } else if push.complete {
                push.ended.push(alloc.id);
            }
        }
        push.removed = self.allocs.keys().filter(|id| !present.contains_key(id)).copied().collect();
        push.jobs = jobs.jobs;
        self.waiting.retain(|id| present.contains_key(id));
        let ids = present.keys().chain(&push.removed).copied().collect();
        self.allocs = present;
        self.complete = true;
        push.disks = (self.follow_disks(snapshot, &ids) || push.complete).then(|| self.needed_disks());
        (!push.allocs.is_empty() || !push.removed.is_empty() || push.disks.is_some()).then_some(push)
    }

    /// Looks at the disks of some allocations again; returns whether the client has to be told.
    fn follow_disks(&mut self, state: &State, ids: &BTreeSet<AllocId>) -> bool {
        let mut retention = Retention::new(state);
        let mut changed = false;
        for &id in ids {
            let alloc = state.alloc(id).filter(|_| self.allocs.contains_key(&id));
            changed |= match alloc.and_then(|alloc| retention.disk(alloc)) {
                Some(need) => self.disks.insert(id, need) != Some(need),
                None => self.disks.remove(&id).is_some(),
            };
        }
        changed
    }

    fn needed_disks(&self) -> Vec<(AllocId, DiskNeed)> {
        self.disks.iter().map(|(id, need)| (*id, *need)).collect()
    }

    /// Notes which allocations are lost now that some have `changed`, and returns those of the node.
    fn neighbours<'a>(
        &mut self,
        state: &'a State,
        node: NodeId,
        changed: impl Iterator<Item = AllocId>,
    ) -> Neighbours<'a> {
        let is_lost = |id: &AllocId| state.alloc(*id).is_some_and(|alloc| alloc.client == ClientStatus::Lost);
        self.lost.retain(is_lost);
        self.lost.extend(changed.filter(is_lost));

        let any_stops = state.columns().node(node).is_some_and(|row| row.stopping_allocs > 0);
        Neighbours::new(state, node, any_stops || !self.lost.is_empty())
    }

    /// Whether an allocation waits for what it replaces, and whether it does so no more.
    fn hold(&mut self, state: &State, alloc: &Alloc) -> (bool, bool) {
        let waits = waits(state, alloc);
        let waited = if waits { !self.waiting.insert(alloc.id) } else { self.waiting.remove(&alloc.id) };
        (waits, waited && !waits)
    }
}

/// Whether an allocation has to wait for the end of one on another node; on the same node the client sees to that. What a
/// missed client runs is waited for only if that client stops it by itself.
fn waits(state: &State, alloc: &Alloc) -> bool {
    let starts = alloc.desired == DesiredStatus::Run && alloc.client == ClientStatus::Pending;
    starts
        && state.lineage(alloc.previous).any(|previous| {
            let is_heard = !previous.client_terminal() && previous.client != ClientStatus::Unknown;
            previous.desired.is_terminal()
                && previous.node != alloc.node
                && (is_heard || state.awaits_own_stop(previous))
        })
}

/// The job versions of a push, each once.
#[derive(Default)]
struct JobTable {
    jobs: Vec<Arc<Job>>,
}

impl JobTable {
    fn position(&mut self, job: &Arc<Job>) -> u32 {
        let known = self.jobs.iter().position(|known| Arc::ptr_eq(known, job));
        let position = known.unwrap_or_else(|| {
            self.jobs.push(Arc::clone(job));
            self.jobs.len() - 1
        });
        u32::try_from(position).unwrap_or(u32::MAX)
    }
}

/// Whether the servers presume how it is because its client was silent. Only that client knows, and has to tell them.
const fn is_presumed(alloc: &Alloc) -> bool {
    matches!(alloc.client, ClientStatus::Unknown | ClientStatus::Lost)
}

/// Whether its client said that it has ended. One that is presumed lost may run on there, and is still to be stopped.
const fn has_ended(alloc: &Alloc) -> bool {
    alloc.client_terminal() && !is_presumed(alloc)
}

/// Whether a change goes to the client. Of one that has ended only the stop does, and only if the watch `knows` it: its client may
/// have forgotten it, and would start what it is told to run.
fn is_assigned(alloc: &Alloc, knows: bool) -> bool {
    !has_ended(alloc) || (knows && alloc.desired.is_terminal())
}

fn assignment(
    state: &State,
    alloc: &Alloc,
    waits: bool,
    neighbours: &Neighbours<'_>,
    jobs: &mut JobTable,
) -> Assignment {
    Assignment {
        id: alloc.id,
        job: jobs.position(&alloc.job),
        group: Arc::clone(&alloc.group),
        index: alloc.index,
        desired: alloc.desired,
        assigned: alloc.assigned.clone(),
        previous: alloc.previous,
        earlier: further_predecessors(state, alloc),
        victims: neighbours.in_the_way_of(alloc),
        roster: state.roster_of(alloc).filter(|_| !alloc.is_terminal()).cloned(),
        deployment: (!alloc.deployment.is_none()).then(|| alloc.is_canary()),
        no_shutdown_delay: alloc.transition().no_shutdown_delay.unwrap_or(false),
        alloc_modify_index: alloc.alloc_modify_index,
        created: alloc.create_time,
        waits,
        missed: alloc.client == ClientStatus::Unknown,
        awaited_for: state.time_left_to_stop(alloc),
        isolated: state.is_isolated(&alloc.job.namespace),
        restart: alloc.restart().filter(|restart| restart.healthy.is_none()).map(|restart| restart.request),
    }
}

/// Returns the allocations before its predecessor with which an allocation's client looks for a disk, newest first.
fn further_predecessors(state: &State, alloc: &Alloc) -> Vec<AllocId> {
    let mut all: Vec<_> = state.lineage(alloc.previous).map(|earlier| earlier.id).collect();
    all.extend(state.disk_left_for(alloc).map(|holder| holder.id).filter(|id| !all.contains(id)));
    all.into_iter().skip(1).collect()
}

#[cfg(test)]
mod tests;
