//! The acts of an operator, who never waits for the last one to finish. Each returns none if it was refused.

use std::borrow::Cow;
use std::sync::Arc;

use control::rebalance::{self, Movable, RebalanceRequest};
use control::request::{
    self, DeregisterJob, DrainNode, Operation, RegisterJob, RequestError, RestartJob, RevertJob, ScaleJob,
    StopAlloc, Submitter,
};
use model::{ClientGcOptions, DeploymentStatus, DrainNote, EvalStatus, Job, JobLimits, Nanos};
use state::apply::RebalanceCommand;
use state::tables::RebalanceGoal;
use state::{Command, FEATURE_LEVEL, State};

use super::Event;
use super::host::Status;
use super::job_file::{self, GROUP, MAX_COUNT};
use super::world::{Hit, World};

/// The deadlines of drains, in seconds: forced, none, short and long.
const DEADLINES: [i64; 5] = [-1, 0, 20, 300, 3_600];

impl World {
    pub(super) fn submit(&mut self, file: usize) -> Option<Hit> {
        let (state, parsed) = (&self.servers.state, self.files[file].parse());
        let job = request::admit(state, parsed.clone(), Operation::Register(&submitter()))
            .expect("generated jobs are valid");
        let request = RegisterJob {
            job,
            submission: None,
            enforce_index: None,
            preserve_counts: false,
            preserve_resources: false,
            eval_priority: None,
            eval: self.ids.next_id(),
        };
        let command = request::register_job(state, self.date(), request);
        assert!(
            matches!(command, Ok(_) | Err(RequestError::Scale(_))),
            "only its count keeps an admitted job from being registered"
        );
        // The refusal's advice is to keep the present count.
        if let (Err(_), Some(stored)) = (&command, state.job(&parsed.key())) {
            self.files[file].count = stored.task_groups[0].count.cast_unsigned();
        }
        self.ask(&Arc::new(parsed), command)
    }

    pub(super) fn run_file(&mut self, event: Event) -> Option<Hit> {
        let position = self.random.pick(0..self.files.len() as u64) as usize;
        let file = &mut self.files[position];
        file.revision += u64::from(event == Event::EditInPlace);
        if matches!(event, Event::Edit | Event::BadEdit) {
            (file.release, file.crashes) = (file.release + 1, event == Event::BadEdit);
        }
        self.submit(position)
    }

    pub(super) fn revert(&mut self, state: &State) -> Option<Hit> {
        let key = self.random.choose(&self.files)?.key();
        let job = self.random.choose(state.job_versions(&key))?;
        let request = RevertJob {
            key: job.key(),
            version: job.version,
            enforce_prior_version: None,
            eval: self.ids.next_id(),
        };
        self.ask(job, request::revert_job(state, self.date(), &submitter(), &request))
    }

    /// Scales a job, or edits its count where that is refused.
    pub(super) fn scale(&mut self, state: &State) -> Option<Hit> {
        let (position, file) = self.random.choose(self.files.iter_mut().enumerate())?;
        let job = state.job(&file.key())?;
        file.count = self.random.pick(0..if job.kind().is_system() { 2 } else { MAX_COUNT + 1 });
        let request = ScaleJob {
            key: job.key(),
            group: GROUP.to_owned(),
            count: Some(file.count.cast_signed()),
            message: String::new(),
            error: false,
            meta: None,
            enforce_index: None,
            max_count: 100,
            management: true,
            eval: self.ids.next_id(),
        };
        self.ask(job, request::scale_job(state, self.date(), request)).or_else(|| self.submit(position))
    }

    pub(super) fn promote(&mut self, state: &State) -> Option<Hit> {
        let waiting = state
            .deployments()
            .filter(|deployment| deployment.status.is_active() && deployment.requires_promotion());
        let deployment = self.random.choose(waiting)?;
        let command =
            request::promote_deployment(state, self.date(), deployment.id, None, self.ids.next_id());
        self.ask(state.job(&deployment.job)?, command)
    }

    pub(super) fn restart(&mut self, state: &State) -> Option<Hit> {
        let job = self.random.choose(state.jobs())?;
        let batch_size = if self.random.chance(1, 4) { 2 } else { 1 };
        let request = RestartJob { key: job.key(), groups: Vec::new(), batch_size, known: FEATURE_LEVEL };
        self.ask(job, request::restart_job(state, request))
    }

    pub(super) fn stop_alloc(&mut self, state: &State) -> Option<Hit> {
        let alloc = self.random.choose(state.allocs().filter(|alloc| !alloc.is_terminal()))?;
        let request =
            StopAlloc { id: alloc.id, no_shutdown_delay: false, reschedule: false, eval: self.ids.next_id() };
        self.ask(&alloc.job, request::stop_alloc(state, self.date(), request))
    }

    pub(super) fn stop(&mut self, state: &State, purge: bool) -> Option<Hit> {
        let job = self.random.choose(state.jobs())?;
        self.deregister(state, job, purge)
    }

    pub(super) fn drain(&mut self, state: &State) -> Option<Hit> {
        let host = self.random.pick(0..self.hosts.len() as u64) as usize;
        let spec = (Nanos::from_secs(self.random.choose(DEADLINES)?), self.random.chance(1, 3));
        self.set_drain(state, host, Some(spec))
    }

    pub(super) fn rebalance(&mut self, state: &State) -> Option<Hit> {
        let command = if state.running_rebalance().is_some() {
            self.random.chance(1, 3).then_some(RebalanceCommand::Cancel)?
        } else {
            let waiting = state.evals().filter(|eval| eval.status == EvalStatus::Blocked);
            let goals = waiting
                .map(|eval| RebalanceGoal::Fit(eval.job.clone()))
                .chain([RebalanceGoal::Pack, RebalanceGoal::Spread]);
            let goal = self.random.choose(goals)?;
            let movable = Movable { batch: self.random.chance(1, 2), gangs: self.random.chance(1, 2) };
            let request = RebalanceRequest { goal: goal.clone(), movable, max_moves: None };
            let (moves, _) = rebalance::search(state, self.date(), &request, &|| true).ok()?;
            (!moves.is_empty()).then_some(RebalanceCommand::Begin { goal, moves })?
        };
        self.servers.propose(Command::Rebalance(Box::new(command)));
        Some(Hit::Cluster)
    }

    pub(super) fn reopen(&mut self, state: &State) -> Option<Hit> {
        let closed = self.closed_hosts(state);
        let host = self.random.choose(closed)?;
        self.set_drain(state, host, None)
    }

    pub(super) fn collect(&mut self) -> Hit {
        self.servers.send(control::Event::ForceGc);
        self.collect_directories(&ClientGcOptions {
            max_allocs: 0,
            min_age: Nanos::ZERO,
            ..ClientGcOptions::default()
        });
        Hit::Cluster
    }

    pub(super) fn restore(&mut self) -> Option<Hit> {
        let mut saved = Arc::unwrap_or_clone(self.backup.take()?);
        // This world has no variables, so no key is missing and nothing has to be sealed.
        saved.inherit(&self.servers.state, |_| true, |_| None);
        let commands = saved.restore_commands(self.random.number().into()).expect("the state is small");
        self.servers.propose_in_turn(commands);
        Some(Hit::Cluster)
    }

    /// Does what the manual leaves to a person: reopens nodes, promotes canaries, and replaces versions that have failed.
    pub(super) fn attend(&mut self) {
        let state = Arc::clone(&self.servers.state);
        for host in self.closed_hosts(&state) {
            self.set_drain(&state, host, None);
        }
        self.promote(&state);

        for job in state.jobs().filter(|job| !job.stop) {
            let deployment = state.latest_deployment(&job.key()).filter(|deployment| {
                deployment.job_version == job.version || state.inherits_failure(job, deployment)
            });
            if !job_file::crashes(job)
                && deployment.is_none_or(|deployment| deployment.status != DeploymentStatus::Failed)
            {
                continue;
            }
            if let Some(position) = self.files.iter().position(|file| file.id == job.id) {
                let file = &mut self.files[position];
                (file.release, file.crashes) = (file.release + 1, false);
                self.submit(position);
            } else {
                self.deregister(&state, job, false);
            }
        }
    }

    /// Begins a drain, or ends it and makes the node eligible.
    pub(super) fn set_drain(
        &mut self,
        state: &State,
        host: usize,
        spec: Option<(Nanos, bool)>,
    ) -> Option<Hit> {
        let (id, by_itself) =
            (self.hosts[host].node.id, matches!(self.hosts[host].status, Status::Leaving(_)));
        let request =
            DrainNode { id, spec, mark_eligible: spec.is_none(), by_itself, note: DrainNote::default() };
        self.servers.propose(request::drain_node(state, self.date(), &mut self.ids, &request).ok()?);
        Some(Hit::Host(host))
    }

    fn closed_hosts(&self, state: &State) -> Vec<usize> {
        let is_closed = |host: &usize| {
            let host = &self.hosts[*host];
            host.status == Status::Up && state.node(host.node.id).is_some_and(|node| !node.eligible)
        };
        (0..self.hosts.len()).filter(is_closed).collect()
    }

    fn deregister(&mut self, state: &State, job: &Arc<Job>, purge: bool) -> Option<Hit> {
        let request = DeregisterJob {
            key: job.key(),
            purge,
            no_shutdown_delay: false,
            enforce_index: None,
            eval_priority: None,
            eval: self.ids.next_id(),
        };
        self.ask(job, request::deregister_job(state, self.date(), request))
    }

    fn ask(&mut self, job: &Arc<Job>, command: Result<Command, RequestError>) -> Option<Hit> {
        self.servers.propose(command.ok()?);
        Some(Hit::Job(Arc::clone(job)))
    }
}

fn submitter() -> Submitter<'static> {
    Submitter {
        permit: Cow::Owned(acl::Permit::management()),
        accessor: "",
        region: "global",
        limits: JobLimits::default(),
    }
}
