//! Decides what the state forgets: terminal evaluations, allocations, deployments, jobs and nodes after a while.
//!
//! A pass goes through the jobs in slices, so that the leader serves heartbeats and other writes get into the log in between.
//! Limits: a step looks at about [`SLICE`] records, or one job with its dependents, and deletes about [`BATCH`], or one finished batch job;
//! one pass every [`GcOptions::interval`].

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use model::{
    Alloc, ClientStatus, DateTrust, Deployment, Eval, EvalStatus, GcOptions, JobKey, JobKind, Nanos, NodeId,
    NodeStatus, StopReason, Timestamp,
};
use state::apply::{AclCommand, GcBatch};
use state::storage::{DiskOutlook, Retention};
use state::{Command, State};

/// Things in one command; more follow in further ones.
pub const BATCH: usize = 256;
/// Records that one step looks at.
pub const SLICE: usize = 2_048;

/// One pass.
#[derive(Debug)]
pub struct Sweep {
    options: GcOptions,
    /// The time of the first step, at which ages are measured: what ends later is not this pass's to delete.
    began: Option<Timestamp>,
    /// The last job that was looked at.
    last: Option<JobKey>,
    has_seen_all: bool,
    /// Runs of commands that have yet to be proposed, each with the number of records that it deletes.
    queued: VecDeque<(usize, Vec<Command>)>,
}

impl Sweep {
    /// Begins a pass that forgets what is older than `options` allow.
    #[must_use]
    pub const fn new(options: GcOptions) -> Self {
        Self { options, began: None, last: None, has_seen_all: false, queued: VecDeque::new() }
    }

    /// Whether no step is left.
    #[must_use]
    pub fn is_done(&self) -> bool {
        self.has_seen_all && self.queued.is_empty()
    }

    /// Returns the commands to commit before the next step, if there are any.
    pub fn step(&mut self, state: &State, now: Timestamp) -> Vec<Command> {
        if self.queued.is_empty() && !self.has_seen_all {
            let began = *self.began.get_or_insert(now);
            self.look_at_slice(state, began);
        }

        let (mut commands, mut deleted) = (Vec::new(), 0);
        while deleted < BATCH
            && let Some((count, run)) = self.queued.pop_front()
        {
            deleted += count;
            commands.extend(run);
        }
        commands
    }

    fn look_at_slice(&mut self, state: &State, now: Timestamp) {
        let (mut keys, mut records) = (Vec::new(), 0);
        while records < SLICE
            && let Some((key, count)) = state.next_job_key(self.last.as_ref())
        {
            records += 1 + count;
            keys.push(key);
            self.last = Some(key.clone());
        }
        self.has_seen_all = records < SLICE;

        let (stopped, finished): (BTreeSet<_>, BTreeSet<_>) = dead_jobs(state, now, &self.options, &keys)
            .partition(|key| state.job(key).is_some_and(|job| job.stopped()));
        keys.retain(|key| !finished.contains(key));
        let mut batch = garbage_of(state, now, &self.options, &keys, stopped);
        if self.has_seen_all {
            batch.nodes = old_nodes(state, now, &self.options);
        }
        self.queue_finished_jobs(state, finished);
        self.queued.extend(split(&batch).into_iter().map(|(count, command)| (count, vec![command])));

        let since = now - self.options.acl_tokens;
        if self.has_seen_all && state.has_expired_acl_tokens(since) {
            self.queued.push_back((1, vec![Command::Acl(AclCommand::CollectTokens { since })]));
        }
    }

    /// Each goes within one step: evaluated without some of its allocations, it would run them again.
    fn queue_finished_jobs(&mut self, state: &State, mut jobs: BTreeSet<JobKey>) {
        let mut batch = GcBatch::default();
        while let Some(key) = jobs.pop_first() {
            batch.allocs.extend(state.allocs_of_job(&key).map(|alloc| alloc.id));
            batch.evals.extend(state.evals_of_job(&key).map(|eval| eval.id));
            batch.jobs.push(key);

            let count = batch.allocs.len() + batch.evals.len() + batch.jobs.len();
            if count >= BATCH || jobs.is_empty() {
                let run = split(&std::mem::take(&mut batch)).into_iter().map(|(_, command)| command);
                self.queued.push_back((count, run.collect()));
            }
        }
    }
}

/// Returns `options` with an endless retention for whatever may only look old because the date has jumped.
pub(crate) fn trusted_options(options: GcOptions, now: Timestamp, trust: DateTrust) -> GcOptions {
    let trusted = |retention| if trust.earliest_end(retention) <= now { retention } else { Nanos(i64::MAX) };
    GcOptions {
        interval: options.interval,
        evals: trusted(options.evals),
        batch_evals: trusted(options.batch_evals),
        jobs: trusted(options.jobs),
        deployments: trusted(options.deployments),
        nodes: trusted(options.nodes),
        acl_tokens: trusted(options.acl_tokens),
    }
}

/// The commands of a whole pass over one state; empty when there is nothing to forget.
#[must_use]
pub fn collect(state: &State, now: Timestamp, options: &GcOptions) -> Vec<Command> {
    let mut sweep = Sweep::new(*options);
    std::iter::from_fn(|| (!sweep.is_done()).then(|| sweep.step(state, now))).flatten().collect()
}

/// Returns those of some jobs that may be forgotten.
fn dead_jobs(
    state: &State,
    now: Timestamp,
    options: &GcOptions,
    keys: &[&JobKey],
) -> impl Iterator<Item = JobKey> {
    let mut data = Retention::new(state);
    let mut is_over = move |key: &JobKey| is_dead(state, key, now, options) && !data.keeps_job(key);
    let mut verdicts = BTreeMap::new();
    keys.iter()
        .copied()
        .filter(move |key| goes_with_dependents(state, key, &mut is_over, &mut verdicts))
        .cloned()
}

/// Whether a job is over, and so are all that depend on it, directly or not. One that a remaining job names in `depends_on` has
/// to stay: the next version or child will ask for its result. `verdicts` spares a long chain a walk for each of its jobs.
fn goes_with_dependents(
    state: &State,
    key: &JobKey,
    is_over: &mut impl FnMut(&JobKey) -> bool,
    verdicts: &mut BTreeMap<JobKey, bool>,
) -> bool {
    let (mut seen, mut open) = (BTreeSet::new(), vec![(0, key)]);
    let mut path: Vec<&JobKey> = Vec::new();
    while let Some((depth, next)) = open.pop() {
        let known = verdicts.get(next).copied();
        if known == Some(true) || !seen.insert(next) {
            continue;
        }
        path.truncate(depth);
        if known == Some(false) || !is_over(next) {
            verdicts.extend(path.into_iter().map(|needed| (needed.clone(), false)));
            return false;
        }
        path.push(next);
        open.extend(state.dependents(next).map(|dependent| (depth + 1, dependent)));
    }
    verdicts.extend(seen.into_iter().map(|over| (over.clone(), true)));
    true
}

/// Returns what may be forgotten of the jobs of `keys`, of which `jobs` go whole.
fn garbage_of(
    state: &State,
    now: Timestamp,
    options: &GcOptions,
    keys: &[&JobKey],
    jobs: BTreeSet<JobKey>,
) -> GcBatch {
    let mut batch = GcBatch::default();
    let mut data = Retention::new(state);
    let mut evals = BTreeSet::new();
    let mut allocs = BTreeSet::new();
    let all_evals = keys.iter().flat_map(|key| state.evals_of_job(key));
    for eval in all_evals.filter(|eval| old_eval(state, eval, now, options, &jobs)) {
        let mut is_needed = is_eval_of_wait(state, eval);
        for alloc in state.allocs_of_eval(eval.id) {
            if old_alloc(state, alloc, now, retention_of(eval, options)) && !data.keeps_record(alloc) {
                allocs.insert(alloc.id);
            } else {
                is_needed = true;
            }
        }
        if !is_needed {
            evals.insert(eval.id);
        }
    }
    for key in &jobs {
        evals.extend(state.evals_of_job(key).map(|eval| eval.id));
        allocs.extend(state.allocs_of_job(key).map(|alloc| alloc.id));
    }
    batch.deployments = keys
        .iter()
        .flat_map(|key| state.deployments_of_job(key))
        .filter(|deployment| !deployment.status.is_active())
        .filter(|deployment| now.since(deployment.modify_time) >= options.deployments)
        .filter(|deployment| {
            let mut its = state.allocs_of_deployment(deployment.id);
            its.all(|alloc| allocs.contains(&alloc.id) && state.is_released(alloc))
        })
        .filter(|deployment| !is_last_of_living_job(state, deployment))
        .map(|deployment| deployment.id)
        .collect();
    batch.evals = evals.into_iter().collect();
    batch.allocs = allocs.into_iter().collect();
    batch.jobs = jobs.into_iter().collect();
    batch
}

/// Returns the nodes that have been down for long. One with an awaited disk stays, as its end would end that wait.
fn old_nodes(state: &State, now: Timestamp, options: &GcOptions) -> Vec<NodeId> {
    let mut data = Retention::new(state);
    let mut is_awaited =
        |alloc: &Alloc| state.disk_outlook(now, alloc) == DiskOutlook::Awaited && data.keeps_record(alloc);
    state
        .nodes()
        .filter(|node| node.status == NodeStatus::Down && now.since(node.status_updated_at) >= options.nodes)
        .filter(|node| state.allocs_on_node(node.id).all(|alloc| alloc.is_terminal() && !is_awaited(alloc)))
        .map(|node| node.id)
        .collect()
}

/// Whether a deployment is the one that the status of a job shows, and that job may still get allocations. A failed
/// deployment is also what tells `job run` that its version does not work.
fn is_last_of_living_job(state: &State, deployment: &Deployment) -> bool {
    let job = state.job(&deployment.job);
    job.is_some_and(|job| {
        (job.status != "dead" || !job.stop) && job.create_index == deployment.job_create_index
    }) && state.latest_deployment(&deployment.job).is_some_and(|last| last.id == deployment.id)
}

/// Whether a job is dead, and none of its evaluations and allocations is needed or young.
fn is_dead(state: &State, key: &JobKey, now: Timestamp, options: &GcOptions) -> bool {
    let old = |time: Timestamp| now.since(time) >= options.jobs;
    let Some(job) = state.job(key) else { return false };
    job.status == "dead"
        // Only batch work ends by itself: a service without an instance waits for its owner, a system job for nodes.
        && (job.stopped() || (job.kind().is_batch() && !job.is_parent()))
        // A date after the state's own is from before the clock was rewound.
        && job.submit_time.map(Timestamp).is_none_or(|date| old(date) || date > state.now.max(now))
        // A tagged version is kept, and its job with it.
        && state.job_versions(key).all(|version| version.version_tag.is_none())
        && state.job_children(key).next().is_none()
        && state.evals_of_job(key).all(|eval| eval.status.is_terminal() && old(eval.modify_time))
        // One that its client still holds would stay, and the job with it, without what it has done.
        && state.allocs_of_job(key).all(|alloc| state.is_released(alloc) && old(alloc.modify_time))
}

/// A terminal, old evaluation whose ended allocations may be forgotten.
fn old_eval(
    state: &State,
    eval: &Eval,
    now: Timestamp,
    options: &GcOptions,
    jobs: &BTreeSet<JobKey>,
) -> bool {
    if !eval.status.is_terminal() || now.since(eval.modify_time) < retention_of(eval, options) {
        return false;
    }
    // The scheduler needs to see what a batch job has done already, as long as the job is there: also of a dead one, which
    // may be evaluated again.
    let remembers = eval.kind.is_batch()
        && !jobs.contains(&eval.job)
        && state
            .job(&eval.job)
            .is_some_and(|job| !job.stopped() || state.dependents(&eval.job).next().is_some());
    !remembers
}

/// An allocation that ended long enough ago, and is not waiting to be replaced.
fn old_alloc(state: &State, alloc: &Alloc, now: Timestamp, retention: Nanos) -> bool {
    let moves = alloc.client == ClientStatus::Failed
        && alloc.next.is_none()
        && !alloc.desired.is_terminal()
        && state.job(&alloc.job_key()).is_some_and(|job| !job.stopped());
    // One that still runs could be lost, and begin a wait, before the batch is committed.
    let is_old = alloc.is_terminal()
        && state.is_released(alloc)
        && !moves
        && now.since(alloc.modify_time) >= retention;
    is_old && !awaits_room(state, alloc) && !records_wait(state, alloc)
}

/// Whether an allocation is the record of a wait for its client to stop it: one that goes on, or that extends a deployment's deadline.
pub(crate) fn records_wait(state: &State, alloc: &Alloc) -> bool {
    state.awaits_own_stop(alloc)
        || (state.own_stop_wait(alloc).is_some() && is_deploying(state, &alloc.job_key()))
}

/// Whether an evaluation holds the length of such a wait, or may hold the time at which one ended, which a deployment still needs.
pub(crate) fn is_eval_of_wait(state: &State, eval: &Eval) -> bool {
    state.is_needed_record(eval) || (eval.is_delayed_replacement() && is_deploying(state, &eval.job))
}

fn is_deploying(state: &State, job: &JobKey) -> bool {
    state.latest_deployment(job).is_some_and(|deployment| deployment.status.is_active())
}

/// Whether an instance of a service has yet to be replaced. Its record is what exempts the replacement from holds.
fn awaits_room(state: &State, alloc: &Alloc) -> bool {
    let is_blocked =
        || state.open_evals_of_job(&alloc.job_key()).any(|eval| eval.status == EvalStatus::Blocked);
    state.config.queue().holds
        && alloc.job.kind() == JobKind::Service
        && alloc.next.is_none()
        && alloc.reason != StopReason::NotNeeded
        && is_blocked()
}

/// The state keeps whatever an allocation refers to, so allocations come first and jobs last.
pub(crate) fn split(batch: &GcBatch) -> Vec<(usize, Command)> {
    let mut commands = Vec::new();
    let mut push = |count: usize, batch: GcBatch| commands.push((count, Command::Gc(batch)));
    for allocs in batch.allocs.chunks(BATCH) {
        push(allocs.len(), GcBatch { allocs: allocs.to_vec(), ..GcBatch::default() });
    }
    for evals in batch.evals.chunks(BATCH) {
        push(evals.len(), GcBatch { evals: evals.to_vec(), ..GcBatch::default() });
    }
    for deployments in batch.deployments.chunks(BATCH) {
        push(deployments.len(), GcBatch { deployments: deployments.to_vec(), ..GcBatch::default() });
    }
    for nodes in batch.nodes.chunks(BATCH) {
        push(nodes.len(), GcBatch { nodes: nodes.to_vec(), ..GcBatch::default() });
    }
    for jobs in batch.jobs.chunks(BATCH) {
        push(jobs.len(), GcBatch { jobs: jobs.to_vec(), ..GcBatch::default() });
    }
    commands
}

/// The time for which an evaluation and its allocations are kept.
const fn retention_of(eval: &Eval, options: &GcOptions) -> Nanos {
    if eval.kind.is_batch() { options.batch_evals } else { options.evals }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;

    #[test]
    fn a_finished_batch_job_is_never_left_with_a_part_of_its_allocations() {
        let (node, now) = (testkit::node(1), Timestamp(1 << 61));
        let job = Arc::new(model::Job { status: "dead".to_owned(), ..testkit::batch_job("sums") });
        let done = (0..1_000)
            .map(|number| testkit::finished(testkit::alloc(&job, number, &node), false, Timestamp(1)));
        let mut state = state::Builder::new().node(node.clone()).job(Arc::clone(&job)).allocs(done).build();
        for command in Sweep::new(GcOptions::force()).step(&state, now) {
            let _applied = state.apply(state.index + 1, &state::Entry::new(now, command));
        }
        assert_eq!((state.job_count(), state.alloc_count()), (0, 0));
    }

    #[test]
    fn a_large_state_is_collected_whole_in_small_steps() {
        let mut builder = state::Builder::new();
        for number in 0..SLICE as u64 {
            let job = model::Job { status: "dead".to_owned(), ..testkit::batch_job(&format!("job{number}")) };
            builder = builder.eval(Eval { status: EvalStatus::Complete, ..testkit::eval(number, &job) });
            // The others were purged.
            if number % 3 > 0 {
                builder = builder.job(job);
            }
        }

        let (mut state, mut sweep, now) =
            (builder.build(), Sweep::new(GcOptions::force()), Timestamp(1 << 61));
        let records = |state: &State| state.job_count() + state.evals().count();
        while !sweep.is_done() {
            let before = records(&state);
            for command in sweep.step(&state, now) {
                let _applied = state.apply(state.index + 1, &state::Entry::new(now, command));
            }
            assert!(before - records(&state) < 2 * BATCH);
        }
        assert_eq!(records(&state), 0);
    }

    #[test]
    fn what_a_batch_job_has_done_is_forgotten_with_the_job_only() {
        let at = |hours: i64| Timestamp(1) + Nanos::from_mins(60 * hours);
        let job = Arc::new(model::Job { status: "dead".to_owned(), ..testkit::batch_job("sums") });
        let over = |number: u64, hours: i64| Eval {
            status: EvalStatus::Complete,
            modify_time: at(hours),
            ..testkit::eval(number, &job)
        };
        let collected = |last: i64| {
            let state =
                state::Builder::new().job(Arc::clone(&job)).eval(over(1, 0)).eval(over(2, last)).build();
            collect(&state, at(48), &GcOptions::default())
        };
        assert_eq!(collected(47), []);
        assert!(!collected(1).is_empty());
    }

    #[test]
    fn a_batch_job_is_remembered_until_its_clients_are_done_with_it() {
        let node = testkit::node(1);
        let job = Arc::new(model::Job { status: "dead".to_owned(), ..testkit::batch_job("sums") });
        let done = testkit::finished(testkit::alloc(&job, 0, &node), false, Timestamp(1));
        let collected = |held: model::ClientStatus| {
            let mut stopped = testkit::alloc(&job, 1, &node);
            (stopped.desired, stopped.client) = (model::DesiredStatus::Stop, held);
            let state = state::Builder::new().node(node.clone()).job(Arc::clone(&job));
            let state = state.allocs([done.clone(), stopped]).build();
            collect(&state, Timestamp(i64::MAX), &GcOptions::force())
        };
        assert_eq!(collected(ClientStatus::Running), []);
        assert!(!collected(ClientStatus::Complete).is_empty());
    }

    #[test]
    fn evaluations_and_deployments_go_with_their_allocations_but_for_the_last_deployment() {
        let now = Timestamp(1) + Nanos::from_mins(48 * 60);
        let node = testkit::node(1);
        let job = Arc::new(model::Job { status: "running".to_owned(), ..testkit::job("web") });
        let over = |number: u64| Deployment {
            status: model::DeploymentStatus::Successful,
            create_index: number,
            modify_time: Timestamp(1),
            ..testkit::deployment(number, &job)
        };
        let left = |ended: Timestamp| {
            let eval =
                Eval { status: EvalStatus::Complete, modify_time: Timestamp(1), ..testkit::eval(1, &job) };
            let mut alloc = testkit::finished(testkit::alloc(&job, 0, &node), false, ended);
            (alloc.eval, alloc.deployment, alloc.modify_time) = (eval.id, over(1).id, ended);
            let built = state::Builder::new().node(node.clone()).job(Arc::clone(&job)).eval(eval);
            let mut state = built.deployment(over(1)).deployment(over(2)).alloc(alloc).build();
            for command in collect(&state, now, &GcOptions::default()) {
                let _applied = state.apply(state.index + 1, &state::Entry::new(now, command));
            }
            let deployments = [1, 2].map(|number| state.deployment(over(number).id).is_some());
            (state.alloc_count(), state.evals().count(), deployments)
        };
        assert_eq!(left(now), (1, 1, [true, true]));
        assert_eq!(left(Timestamp(1)), (0, 0, [false, true]));
    }

    #[test]
    fn an_ended_allocation_goes_although_another_of_its_evaluation_runs() {
        let node = testkit::node(1);
        let job = Arc::new(model::Job { status: "running".to_owned(), ..testkit::job("web") });
        let eval = Eval { status: EvalStatus::Complete, ..testkit::eval(1, &job) };
        let of_eval = |index| Alloc { eval: eval.id, ..testkit::alloc(&job, index, &node) };
        let (ended, running) = (testkit::finished(of_eval(0), false, Timestamp(1)), of_eval(1));
        let batch = GcBatch { allocs: vec![ended.id], ..GcBatch::default() };
        let state = state::Builder::new().node(node).job(job).eval(eval).allocs([ended, running]).build();
        assert_eq!(collect(&state, Timestamp(i64::MAX), &GcOptions::force()), [Command::Gc(batch)]);
    }

    #[test]
    fn jobs_that_nobody_stopped_are_forgotten_only_if_they_end_by_themselves() {
        let dead = |mut job: model::Job, stop: bool| {
            job.status = "dead".to_owned();
            job.stop = stop;
            Arc::new(job)
        };
        let jobs = [
            dead(testkit::job("service"), false),
            dead(testkit::job("stopped-service"), true),
            dead(testkit::system_job("system"), false),
            dead(testkit::system_job("stopped-system"), true),
            dead(testkit::batch_job("batch"), false),
        ];
        let named = model::Job {
            version_tag: Some(model::VersionTag { name: "good".to_owned(), ..model::VersionTag::default() }),
            ..testkit::batch_job("tagged")
        };
        let newer = model::Job { version: 1, ..testkit::batch_job("tagged") };
        let state = jobs.into_iter().fold(state::Builder::new(), state::Builder::job);
        let state = state.job(dead(newer, true)).job_version(named).build();
        let collected = collect(&state, Timestamp(i64::MAX), &GcOptions::default());
        let mut forgotten = Vec::new();
        for command in &collected {
            if let Command::Gc(batch) = command {
                forgotten.extend(batch.jobs.iter().map(|key| key.id.to_string()));
            }
        }
        assert_eq!(forgotten, ["batch", "stopped-service", "stopped-system"]);
    }
}
