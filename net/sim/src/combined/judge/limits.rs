//! No deployment, drain, rolling restart or rebalance stops a healthy instance beyond its limit (`help job-files`, "Staying available").
//!
//! The servers cannot know of a fault at once, so an instance counts as up for [`LAG`] longer, and for as long as they have not
//! noticed the silence of its host or heard its first report. What these operations took themselves is down at once.
//! An instance that was healthy within [`LAG`] and still runs is protected like a healthy one.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use model::{
    Alloc, AllocId, ClientStatus, EvalTrigger, JobKind, Nanos, NodeId, NodeStatus, RunState, StopReason,
    TaskState, Timestamp,
};
use state::{Change, Command, Snapshot, State};

use super::recoveries::Recoveries;
use super::{Scene, Verdict};
use crate::combined::job_file::GROUP;
use crate::combined::servers::Commit;

const LAG: Nanos = Nanos::from_secs(5);
/// The time between two looks at the hosts.
const LOOK: Nanos = Nanos::from_secs(1);
/// The time after which a process that answers is healthy by any measure.
const PROVEN: Nanos = Nanos::from_secs(20);

#[derive(Default)]
pub(super) struct Limits {
    /// The first and last moment of each allocation's latest stretch of answering.
    up: BTreeMap<AllocId, (Timestamp, Timestamp)>,
    /// The last moment, within [`LAG`], at which each had been answering for [`PROVEN`].
    proven: BTreeMap<AllocId, Timestamp>,
    /// The last moment at which the servers could take each for up.
    presumed_up: BTreeMap<AllocId, Timestamp>,
    /// The states of the last [`LAG`].
    recent: VecDeque<(Timestamp, Snapshot)>,
    /// The last moment at which each node had a drain with `-force`. Another drain may replace that before it takes effect.
    forced: BTreeMap<NodeId, Timestamp>,
    recoveries: Recoveries,
}

impl Limits {
    pub(super) fn observe(&mut self, scene: &Scene<'_>) {
        let Scene { now, state, hosts } = *scene;
        self.recent.retain(|(at, _)| now.since(*at) <= LAG);
        self.recent.push_back((now, Arc::clone(state)));

        for host in hosts {
            let is_ready = state.node(host.node.id).is_some_and(|node| node.status == NodeStatus::Ready);
            for alloc in state
                .allocs_on_node(host.node.id)
                .filter(|alloc| !alloc.is_terminal() && !alloc.transition().should_migrate())
            {
                let own =
                    host.processes.iter().filter(|((id, _), _)| *id == alloc.id).map(|(_, process)| process);
                let is_whole = own.count() > usize::from(alloc.job.task_groups[0].tasks.len() > 1);
                let main = host
                    .running(now)
                    .find(|(id, process)| *id == alloc.id && !process.signalled)
                    .map(|(_, process)| process);
                // A check's result is damped before it is reported.
                let seems_well = state
                    .services_of_alloc(alloc.id)
                    .iter()
                    .all(|service| service.instance.health().gets_traffic());

                if (is_ready && !host.is_reachable())
                    || main.is_some_and(|process| !process.hangs(now) || seems_well)
                {
                    self.presumed_up.insert(alloc.id, now);
                }
                if main.is_some_and(|process| !process.hangs(now) && seems_well && process.started < now)
                    && is_whole
                    && is_ready
                    && host.is_reachable()
                {
                    self.up.entry(alloc.id).or_insert((now, now)).1 = now;
                }
            }
        }
        self.up.retain(|_, (_, last)| *last == now);
        let proven = self.up.iter().filter(|(_, (since, _))| now.since(*since) >= PROVEN);
        self.proven.extend(proven.map(|(id, _)| (*id, now)));
        self.proven.retain(|_, at| now.since(*at) <= LAG);
    }

    pub(super) fn check(&mut self, commit: &Commit) -> Verdict {
        let (state, now) = (&commit.after, commit.at);
        // After a restore, the servers know nothing until the clients have reported.
        if self.recent.iter().any(|(_, recent)| recent.restored != state.restored) {
            self.up.clear();
            self.proven.clear();
        }

        // A count may have held only between two looks.
        if commit.applied.changes.iter().any(|change| matches!(change, Change::Job(_))) {
            self.recent.push_back((now, Arc::clone(&commit.before)));
        }
        self.recoveries.observe(commit);
        let forced = state
            .nodes()
            .filter(|node| node.drain.as_ref().is_some_and(|drain| drain.deadline < Nanos::ZERO));
        self.forced.extend(forced.map(|node| (node.id, now)));

        for change in &commit.applied.changes {
            let Change::Alloc { alloc, .. } = change else { continue };
            let was_forced =
                self.forced.get(&alloc.node).is_some_and(|at| now.since(*at) <= Nanos::from_secs(1));
            let Some((operation, limit)) = taken_by(commit, alloc, was_forced) else { continue };
            self.recoveries.check_protection(commit, alloc.id, limit)?;
            self.presumed_up.remove(&alloc.id);
            let was_healthy = self.up.remove(&alloc.id).is_some_and(|(since, _)| now.since(since) >= PROVEN);
            let may_work =
                self.proven.remove(&alloc.id).is_some() && may_still_work(&commit.before, alloc.id);
            // A gang is replaced as a whole.
            if !(was_healthy || may_work)
                || alloc.gang().is_some()
                || alloc.is_canary()
                || alloc.job.kind().is_batch()
            {
                continue;
            }

            let up = self.count_up(commit, alloc);
            let states = self.recent.iter().map(|(_, state)| state).chain([&commit.before]);
            let wanted = states.map(|state| wanted(state, alloc)).min().unwrap_or(0);
            if up + limit < wanted {
                let (name, id) = (alloc.name(), alloc.id.short());
                return Err(format!(
                    "limit exceeded: a {operation} stops {name} ({id}), and leaves {up} of {wanted} up with a limit of {limit}"
                ));
            }
        }
        Ok(())
    }

    /// Counts the instances that the servers could take for up when they took `alloc`.
    fn count_up(&self, commit: &Commit, alloc: &Alloc) -> usize {
        let (state, now) = (&commit.after, commit.at);
        let key = alloc.job_key();
        let is_up =
            |other: &&Arc<Alloc>| self.presumed_up.get(&other.id).is_some_and(|at| now.since(*at) <= LAG);
        let has_just_returned = |other: &&Arc<Alloc>| {
            let node = state.node(other.node).filter(|node| node.status == NodeStatus::Ready);
            // The report of its end may be committed between a decision and its entry.
            let seemed_live = !other.client_terminal() || state.now.since(other.modify_time) <= LOOK;
            other.id != alloc.id
                && !other.desired.is_terminal()
                && seemed_live
                && node.is_some_and(|node| state.now.since(node.status_updated_at) <= LAG)
        };
        // It was reported between two looks at the hosts.
        let has_just_started = |other: &&Arc<Alloc>| {
            let is_new = other.id != alloc.id
                && other.health.is_none_or(|health| health.healthy.is_none())
                && other.restart().is_none();
            let runs = other.client == ClientStatus::Running && !other.desired.is_terminal();
            is_new
                && runs
                && !other.transition().should_migrate()
                && state.now.since(other.modify_time) < LOOK
        };
        let taken = commit.before.alloc(alloc.id).map_or(alloc, AsRef::as_ref);
        commit
            .before
            .allocs_of_job(&key)
            .filter(|other| is_up(other) || has_just_returned(other) || has_just_started(other))
            .filter(|other| !self.recoveries.is_too_recent(other, taken))
            .count()
    }
}

/// Whether the servers have no reason yet to give up on an instance that was healthy a moment ago.
fn may_still_work(state: &State, id: AllocId) -> bool {
    let Some(alloc) = state.alloc(id) else { return false };
    let has_crashed = |other: &Alloc| other.tasks.values().any(TaskState::has_crashed);
    let is_broken = |other: &Alloc| {
        has_crashed(other)
            || state
                .services_of_alloc(other.id)
                .iter()
                .any(|service| !service.instance.health().gets_traffic())
    };
    // Of several broken instances, one has to be the first to be repaired.
    let is_repair = is_broken(alloc)
        && state
            .allocs_of_job(&alloc.job_key())
            .any(|other| other.id != id && !other.is_terminal() && is_broken(other));
    let verdict = alloc.health.and_then(|health| health.healthy);
    let mut main = alloc.job.task_groups[0].tasks.iter().filter(|task| task.lifecycle.is_none());

    main.all(|task| alloc.tasks.get(task.name.as_str()).is_some_and(|task| task.state == RunState::Running))
        && verdict.unwrap_or(alloc.create_index < alloc.job.job_modify_index)
        && state.node(alloc.node).is_some_and(|node| node.status == NodeStatus::Ready || node.awaited)
        && alloc.client != ClientStatus::Unknown
        && !alloc.transition().should_migrate()
        && !has_crashed(alloc)
        && !is_repair
}

/// Returns the operation by which an entry takes an allocation, with its limit.
fn taken_by(commit: &Commit, alloc: &Alloc, was_forced: bool) -> Option<(&'static str, usize)> {
    let before = commit.before.alloc(alloc.id).filter(|before| !before.is_terminal())?;
    let group = alloc.task_group()?;
    let is_drain = matches!(&commit.command, Command::SetAllocTransitions { evals, .. }
        if evals.iter().any(|eval| eval.trigger == EvalTrigger::NodeDrain));

    if alloc.restart().is_some() && before.restart().is_none() {
        Some(("rolling restart", commit.after.rolling_restart(&alloc.job_key())?.batch_size))
    } else if alloc.is_terminal() && alloc.reason == StopReason::Updating {
        Some(("deployment", usize::try_from(group.update.as_ref()?.max_parallel).ok()?))
    } else if matches!(commit.command, Command::Rebalance(_)) {
        Some(("rebalance", usize::try_from(group.migrate.as_ref()?.max_parallel).ok()?))
    } else if is_drain
        && !was_forced
        && !super::drains::is_overdue(&commit.before, commit.after.now, alloc.node)
    {
        Some(("drain", usize::try_from(group.migrate.as_ref()?.max_parallel).ok()?))
    } else {
        None
    }
}

/// Returns the number of instances that an allocation's group should have.
fn wanted(state: &State, alloc: &Alloc) -> usize {
    let key = alloc.job_key();
    let Some(job) = state.serving_version(&key, GROUP).or_else(|| state.job(&key)).filter(|job| !job.stop)
    else {
        return 0;
    };
    if job.kind() == JobKind::System {
        let is_open = |other: &Alloc| state.node(other.node).is_some_and(|node| node.is_ready());
        state.allocs_of_job(&key).filter(|other| !other.is_terminal() && is_open(other)).count()
    } else {
        usize::try_from(job.task_groups[0].count).unwrap_or(0)
    }
}
