//! Evaluations that look again later, in batches: what is due within five seconds shares one.

use model::{Eval, EvalId, EvalStatus, EvalTrigger, Name, Nanos, Timestamp};
use state::State;

/// The batching window: everything due within this time of a batch's first item shares its evaluation.
const BATCH: Nanos = Nanos::from_secs(5);

/// The first pause of a wait; each further one is longer by as much.
const FIRST_PAUSE: Nanos = Nanos::from_secs(1);
const LONGEST_PAUSE: Nanos = Nanos::from_secs(30);

/// Evaluations to create.
#[derive(Debug, Clone)]
pub(crate) struct Followups<'a> {
    eval: &'a Eval,
    salt: u128,
    pub(crate) created: Vec<Eval>,
}

impl<'a> Followups<'a> {
    /// None yet. `salt` tells the tries of one evaluation apart.
    pub(crate) const fn new(eval: &'a Eval, salt: u128) -> Self {
        Self { eval, salt, created: Vec::new() }
    }

    /// Returns the evaluation that creates them.
    pub(crate) const fn origin(&self) -> EvalId {
        self.eval.id
    }

    /// One more evaluation of the same job.
    pub(crate) fn create(
        &mut self,
        trigger: EvalTrigger,
        description: &str,
        wait_until: Timestamp,
    ) -> &mut Eval {
        let id = EvalId::derive(&[self.eval.id.0, self.salt, self.created.len() as u128]);
        let mut eval = Eval::new(id, self.eval.job.clone(), self.eval.kind, self.eval.priority, trigger);
        eval.status_description = Name::from(description);
        eval.job_modify_index = self.eval.job_modify_index;
        eval.previous = self.eval.id;
        eval.wait_until = wait_until;
        self.created.push(eval);
        self.created.last_mut().expect("one was just pushed")
    }

    /// Has the job looked at again soon, because it waits for something whose end causes no evaluation.
    pub(crate) fn wait_for(&mut self, state: &State, now: Timestamp, cause: &str) {
        let is_ahead = |eval: &Eval| {
            eval.id != self.eval.id && eval.status == EvalStatus::Pending && eval.wait_until > now
        };
        if !state.open_evals_of_job(&self.eval.job).any(|eval| eval.is_poll() && is_ahead(eval)) {
            self.poll(now, cause);
        }
    }

    /// Returns this evaluation's next look at the job, even if another one is pending.
    pub(crate) fn poll(&mut self, now: Timestamp, cause: &str) -> &mut Eval {
        if let Some(at) = self.created.iter().position(Eval::is_poll) {
            return &mut self.created[at];
        }
        let last = if self.eval.is_poll() { self.eval.delay() } else { Nanos::ZERO };
        let pause = Nanos(last.0 + FIRST_PAUSE.0).clamp(FIRST_PAUSE, LONGEST_PAUSE);
        self.create(EvalTrigger::RollingUpdate, &format!("created to wait for {cause}"), now + pause)
    }

    /// The evaluation for each time, in the order of the times given; times must be sorted.
    fn batches(
        &mut self,
        times: &[Timestamp],
        trigger: impl Fn(bool) -> (EvalTrigger, &'static str),
    ) -> Vec<EvalId> {
        let mut ids = Vec::with_capacity(times.len());
        let mut batch: Option<(Timestamp, EvalId)> = None;
        for &time in times {
            let open = batch.filter(|(start, _)| time.since(*start) < BATCH);
            let id = open.map_or_else(
                || {
                    let (trigger, description) = trigger(batch.is_none());
                    self.create(trigger, description, time).id
                },
                |(_, id)| id,
            );
            batch = Some((open.map_or(time, |(start, _)| start), id));
            ids.push(id);
        }
        ids
    }

    /// Evaluations that reschedule failed allocations at these times.
    pub(crate) fn reschedule(&mut self, times: &[Timestamp]) -> Vec<EvalId> {
        self.batches(times, |first| {
            if first {
                (EvalTrigger::AllocReschedule, "created for delayed rescheduling")
            } else {
                (EvalTrigger::AllocFailure, "")
            }
        })
    }

    /// Evaluations that give disconnected clients up at these times.
    pub(crate) fn disconnect(&mut self, times: &[Timestamp]) -> Vec<EvalId> {
        self.batches(times, |_| (EvalTrigger::MaxDisconnectTimeout, "created for delayed disconnect timeout"))
    }

    /// Evaluations that replace lost allocations at these times. Only equal times share one, since none may come early.
    pub(crate) fn stopped_by_client(&mut self, times: &[Timestamp]) -> Vec<EvalId> {
        let trigger = |_| (EvalTrigger::AllocFailure, "created for delayed rescheduling");
        times.chunk_by(PartialEq::eq).flat_map(|equal| self.batches(equal, trigger)).collect()
    }

    /// Creates the [record of an earlier time](Eval::records_earlier_time), which the version with this index has shortened.
    pub(crate) fn record_earlier_time(&mut self, end: Timestamp, job_modify_index: u64) -> EvalId {
        let description = "records the earlier time to stop, for clients that have missed the update";
        let record = self.create(EvalTrigger::Scheduled, description, end);
        record.status = EvalStatus::Canceled;
        record.job_modify_index = job_modify_index;
        record.id
    }
}
