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

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::link::{AllocPush, Assignment, DiskNeed};
use model::{Alloc, AllocId, ClientStatus, DesiredStatus, Job, NodeId};
use state::storage::Retention;
use state::{Change, News, Snapshot, State};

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
    let lost = ended.into_iter().flat_map(|eval| state.allocs_delayed_by(eval));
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
                push.allocs.push(assignment(snapshot, alloc, waits, &mut jobs));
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
        for alloc in snapshot.allocs_on_node(node) {
            present.insert(alloc.id, alloc.alloc_modify_index);
            let (waits, goes_on) = self.hold(snapshot, alloc);
            if self.allocs.get(&alloc.id) == Some(&alloc.alloc_modify_index) && !goes_on {
                continue;
            }
            if is_assigned(alloc, self.allocs.contains_key(&alloc.id)) {
                push.report |= is_presumed(alloc);
                push.allocs.push(assignment(snapshot, alloc, waits, &mut jobs));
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

/// Returns the evicted allocations that still occupy the room of `alloc`. A member of a gang may also have the room of any earlier member.
fn victims(state: &State, alloc: &Alloc) -> Vec<AllocId> {
    if alloc.client != ClientStatus::Pending {
        return Vec::new();
    }

    let mut members = Vec::new();
    if let Some(gang) = alloc.gang() {
        let stopping =
            state.allocs_on_node(alloc.node).filter(|other| other.desired.is_terminal() && !has_ended(other));
        let earlier =
            stopping.filter(|other| other.create_index < alloc.create_index && gang.contains(&other.group));
        members.extend(earlier.filter(|other| other.job_key() == alloc.job_key()).map(|other| other.id));
    }
    state
        .victims_of(alloc, members)
        .into_iter()
        .filter(|victim| !has_ended(victim))
        .map(|victim| victim.id)
        .collect()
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

fn assignment(state: &State, alloc: &Alloc, waits: bool, jobs: &mut JobTable) -> Assignment {
    Assignment {
        id: alloc.id,
        job: jobs.position(&alloc.job),
        group: Arc::clone(&alloc.group),
        index: alloc.index,
        desired: alloc.desired,
        assigned: alloc.assigned.clone(),
        previous: alloc.previous,
        earlier: state.lineage(alloc.previous).skip(1).map(|earlier| earlier.id).collect(),
        victims: victims(state, alloc),
        roster: state.roster_of(alloc).filter(|_| !alloc.is_terminal()).cloned(),
        deployment: (!alloc.deployment.is_none()).then(|| alloc.is_canary()),
        no_shutdown_delay: alloc.transition().no_shutdown_delay.unwrap_or(false),
        alloc_modify_index: alloc.alloc_modify_index,
        created: alloc.create_time,
        waits,
        missed: alloc.client == ClientStatus::Unknown,
        isolated: state.is_isolated(&alloc.job.namespace),
        restart: alloc.restart().filter(|restart| restart.healthy.is_none()).map(|restart| restart.request),
    }
}

#[cfg(test)]
mod tests {
    use state::Builder;
    use testkit::{alloc, alloc_id, job, node};

    use super::*;

    /// A state in which these allocations of one job are on a node, each changed at its index.
    fn state(allocs: &[(u32, u64, ClientStatus)]) -> Snapshot {
        let (job, node) = (Arc::new(job("web")), node(1));
        let build = |builder: Builder, &(number, changed, client): &(u32, u64, ClientStatus)| {
            let one = alloc(&job, number, &node);
            builder.alloc(Alloc { alloc_modify_index: changed, client, ..one })
        };
        let state: State = allocs.iter().fold(Builder::new().node(node.clone()), build).build();
        Arc::new(state)
    }

    fn ids(numbers: &[u64]) -> Dirty {
        Dirty::Only(numbers.iter().map(|&number| alloc_id("web", number)).collect())
    }

    #[test]
    fn looking_at_what_changed_tells_the_same_as_looking_at_all() {
        use ClientStatus::{Complete, Pending, Running};
        let steps = [
            (state(&[(1, 1, Pending), (2, 1, Running)]), ids(&[])),
            (state(&[(1, 1, Pending), (2, 5, Running), (3, 5, Pending)]), ids(&[2, 3])),
            (state(&[(1, 1, Running), (3, 6, Pending), (4, 6, Complete)]), ids(&[2, 3, 4, 9])),
            (state(&[(1, 7, Complete), (4, 7, Complete)]), ids(&[1, 3, 4])),
            (state(&[(1, 7, Complete), (4, 7, Complete)]), ids(&[4])),
        ];
        let (mut quick, mut slow) = (AllocWatch::default(), AllocWatch::default());
        for (step, (state, dirty)) in steps.into_iter().enumerate() {
            let sorted = |push: Option<AllocPush>| {
                push.map(|mut push| {
                    push.allocs.sort_by_key(|one| one.id);
                    push.removed.sort();
                    push
                })
            };
            let node = node(1).id;
            let told = sorted(quick.next(&state, node, &dirty));
            assert_eq!(told, sorted(slow.next(&state, node, &Dirty::Anything)), "step {step}");
            assert_eq!(told.is_some(), step < 4, "step {step}");
        }
    }

    #[test]
    fn what_was_given_up_is_to_be_stopped_and_reported() {
        use ClientStatus::{Complete, Failed, Lost, Running, Unknown};
        let told = |mut watch: AllocWatch, client: ClientStatus, dirty: &Dirty| {
            let mut state = state(&[(1, 5, client)]);
            let lost = Alloc {
                desired: DesiredStatus::Stop,
                ..Alloc::clone(state.alloc(alloc_id("web", 1)).expect("there"))
            };
            if client == Lost {
                state = Arc::new(Builder::new().node(node(1)).alloc(lost).build());
            }
            let push = watch.next(&state, node(1).id, dirty).expect("news");
            let desired: Vec<DesiredStatus> = push.allocs.iter().map(|one| one.desired).collect();
            (desired, push.ended.len(), push.report)
        };
        let returns = |client: ClientStatus| told(AllocWatch::default(), client, &Dirty::Anything);
        assert_eq!(returns(Lost), (vec![DesiredStatus::Stop], 0, true));
        assert_eq!(returns(Unknown), (vec![DesiredStatus::Run], 0, true));
        assert_eq!(returns(Running), (vec![DesiredStatus::Run], 0, false));
        for client in [Complete, Failed] {
            assert_eq!(returns(client), (vec![], 1, false));
        }
        // One that was connected all the time.
        let connected = |client: ClientStatus| {
            let mut watch = AllocWatch::default();
            assert!(watch.next(&state(&[(1, 4, Running)]), node(1).id, &Dirty::Anything).is_some());
            told(watch, client, &ids(&[1]))
        };
        assert_eq!(connected(Lost), (vec![DesiredStatus::Stop], 0, true));
        assert_eq!(connected(Unknown), (vec![DesiredStatus::Run], 0, true));
    }

    /// Its client may have forgotten it, as after a restore, and would start it again.
    #[test]
    fn what_has_ended_is_never_assigned_to_run() {
        for client in [ClientStatus::Complete, ClientStatus::Failed] {
            for dirty in [&Dirty::Anything, &ids(&[1])] {
                let mut watch = AllocWatch::default();
                assert!(watch.next(&state(&[(1, 4, client)]), node(1).id, dirty).is_some());
                assert_eq!(watch.next(&state(&[(1, 5, client)]), node(1).id, dirty), None);
            }
        }
    }

    /// Returns whether the push tells the replacement of `old`, which is on another node, to wait.
    fn heir(watch: &mut AllocWatch, old: Alloc, dirty: &Dirty) -> Option<bool> {
        let job = Arc::new(job("web"));
        let new = Alloc { previous: old.id, ..alloc(&job, 2, &node(1)) };
        let state = Builder::new().node(node(1)).node(node(2)).allocs([old, new]).build();
        let push = watch.next(&Arc::new(state), node(1).id, dirty)?;
        push.allocs.first().map(|one| one.waits)
    }

    #[test]
    fn what_replaces_one_on_another_node_goes_on_once_that_has_ended() {
        let old = |desired, client| Alloc { desired, client, ..alloc(&Arc::new(job("web")), 1, &node(2)) };
        let changed = ids(&[2]);
        for dirty in [&Dirty::Anything, &changed] {
            let mut watch = AllocWatch::default();
            let stops = old(DesiredStatus::Stop, ClientStatus::Running);
            assert_eq!(heir(&mut watch, stops.clone(), &Dirty::Anything), Some(true));
            assert_eq!(heir(&mut watch, stops, dirty), None, "no news");
            let over = old(DesiredStatus::Stop, ClientStatus::Complete);
            assert_eq!(heir(&mut watch, over.clone(), dirty), Some(false));
            assert_eq!(heir(&mut watch, over, dirty), None, "no news");
        }
        // Nobody knows when one whose client is missed will end.
        for missed in [ClientStatus::Unknown, ClientStatus::Lost] {
            let missed = old(DesiredStatus::Stop, missed);
            assert_eq!(heir(&mut AllocWatch::default(), missed, &Dirty::Anything), Some(false));
        }
    }

    #[test]
    fn a_replacement_waits_through_allocations_that_never_started() {
        let job = Arc::new(job("web"));
        let id = |number| alloc_id("web", number);
        let stopped = |number, previous, client| Alloc {
            desired: DesiredStatus::Stop,
            client,
            previous,
            ..alloc(&job, number, &node(2))
        };
        let mut watch = AllocWatch::default();

        for (oldest, waits) in [(ClientStatus::Running, true), (ClientStatus::Complete, false)] {
            let chain = [
                stopped(1, AllocId::NONE, oldest),
                stopped(2, id(1), ClientStatus::Complete),
                stopped(3, id(2), ClientStatus::Complete),
                Alloc { previous: id(3), ..alloc(&job, 4, &node(1)) },
            ];
            let state = Arc::new(Builder::new().node(node(1)).node(node(2)).allocs(chain).build());

            let push = watch.next(&state, node(1).id, &Dirty::Anything).expect("news");
            assert_eq!(push.allocs[0].waits, waits);
            assert_eq!(push.allocs[0].earlier, [id(2), id(1)]);
        }
    }

    #[test]
    fn beyond_the_bound_everything_is_looked_at() {
        let mut dirty = Dirty::Only(BTreeSet::new());
        for number in 0..=MAX_DIRTY as u64 {
            dirty.note(alloc_id("web", number));
        }
        assert_eq!(dirty.take(), Dirty::Anything);
        assert_eq!(dirty, Dirty::Only(BTreeSet::new()));
    }

    #[test]
    fn a_replacement_inherits_the_victims_that_still_run() {
        let (job, node) = (Arc::new(job("web")), node(1));
        let with_status = |number, client| Alloc { client, ..alloc(&job, number, &node) };
        let (running, mut ended) =
            (with_status(1, ClientStatus::Running), with_status(2, ClientStatus::Complete));
        ended.rare_mut().preempted = vec![running.id];
        let mut first = with_status(3, ClientStatus::Pending);
        first.rare_mut().preempted = vec![ended.id];
        let second = Alloc { previous: first.id, ..with_status(4, ClientStatus::Pending) };

        let expected = [running.id];
        let state =
            Builder::new().node(node.clone()).alloc(running).alloc(ended).alloc(first.clone()).build();
        assert_eq!(victims(&state, &first), expected);
        assert_eq!(victims(&state, &second), expected);
    }
}
