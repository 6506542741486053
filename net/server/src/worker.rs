//! The workers: each asks the leader for an evaluation, schedules it (on rayon, unless it is small), and submits the plan.
//!
//! While a plan is being committed its worker only waits, so there are more workers than schedule at a time: [`WorkerPool`].

use std::any::Any;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::time::{Duration, Instant};

use control::{Delivery, PlanError, Worker, WorkerAction, WorkerEvent};
use model::{Eval, EvalStatus, JobKind, Name, Nanos, Now, Outcome, Plan, Timestamp};
use parking_lot::Mutex;
use scheduler::{InFlightPlans, PlanHandle, ScheduleError};
use state::Snapshot;
use telemetry::metrics;
use tokio::sync::{Notify, Semaphore, oneshot};

use crate::leader_call::Calls;
use crate::protocol::{PeerRequest, PeerResponse};
use crate::seed::clocks;
use crate::small_evals::{self, RecentLatency};
use crate::store::Store;

/// The time a dequeue waits for an evaluation.
const DEQUEUE_WAIT: Nanos = Nanos::from_millis(2_000);
/// Characters of a panic's text that are kept.
const MAX_PANIC: usize = 300;

/// Evaluations in work for each that is scheduled: their plans wait for one commit together.
const IN_WORK: usize = 16;
/// Placements of a plan that other workers keep clear of; those of a larger one they may collide with.
const MAX_RESERVED: usize = 1_000;

/// The state shared by the workers of one server.
pub(crate) struct WorkerPool {
    /// The seats that are free. A worker holds one while it schedules, but not while it waits for a commit.
    free: Arc<Semaphore>,
    /// The kinds of evaluations to take, and the number to schedule at a time.
    settings: Mutex<WorkerSettings>,
    /// Wakes workers that are switched off.
    settings_changed: Notify,
    /// Placements that are on their way to the leader.
    in_flight: Mutex<Arc<InFlightPlans>>,
    /// Whether the last small evaluation was quick.
    latency: RecentLatency,
}

/// The settings of a server's workers.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WorkerSettings {
    /// The number of evaluations that may be scheduled at a time.
    pub seats: usize,
    /// Kinds of jobs whose evaluations are taken.
    pub kinds: Vec<JobKind>,
}

impl WorkerPool {
    pub(crate) fn new(settings: WorkerSettings) -> Self {
        let free = Arc::new(Semaphore::new(settings.seats));
        Self {
            free,
            settings: Mutex::new(settings),
            settings_changed: Notify::new(),
            in_flight: Mutex::default(),
            latency: RecentLatency::default(),
        }
    }

    /// Evaluations that may be in work for so many seats.
    pub(crate) const fn evaluations(seats: usize) -> usize {
        seats * IN_WORK
    }

    /// Returns the workers' settings and the number of workers that are scheduling now.
    pub(crate) fn view(&self) -> (WorkerSettings, usize) {
        let settings = self.settings.lock().clone();
        let busy = settings.seats.saturating_sub(self.free.available_permits());
        (settings, busy)
    }

    /// Changes what the workers do. Seats that are taken away go as soon as they are free.
    pub(crate) fn set(&self, wanted: WorkerSettings) {
        let mut settings = self.settings.lock();
        if wanted.seats > settings.seats {
            self.free.add_permits(wanted.seats - settings.seats);
        }
        for _ in wanted.seats..settings.seats {
            let free = Arc::clone(&self.free);
            tokio::spawn(async move {
                if let Ok(seat) = free.acquire_owned().await {
                    seat.forget();
                }
            });
        }
        *settings = wanted;
        self.settings_changed.notify_waiters();
    }

    /// Has the others keep clear of a plan's placements, unless they are too many.
    fn reserve(&self, store: &Store, plan: &Plan) -> Option<PlanHandle> {
        let placements: usize = plan.placements.iter().map(|run| run.placements.len()).sum();
        let wanted = (1..=MAX_RESERVED).contains(&placements);
        wanted.then(|| Arc::make_mut(&mut self.in_flight.lock()).add(&store.snapshot(), plan))
    }
}

/// The room that other workers leave to a plan, until it is committed or refused.
struct Reservation<'a> {
    pool: &'a WorkerPool,
    handle: Option<PlanHandle>,
}

impl Drop for Reservation<'_> {
    fn drop(&mut self) {
        if let Some(handle) = &self.handle {
            Arc::make_mut(&mut self.pool.in_flight.lock()).remove(handle);
        }
    }
}

/// The leader's date at the last delivery. A worker counts on from there, whatever its own host's date is.
#[derive(Clone, Copy)]
struct LeaderDate(Now);

impl LeaderDate {
    fn now(self) -> Timestamp {
        self.0.date_at(clocks().uptime)
    }

    fn until(self, at: Timestamp) -> Duration {
        at.since(self.now()).to_duration()
    }
}

/// The evaluation that a worker has, for the metrics.
struct TakenEval {
    since: Instant,
    /// The time it was ready before it was taken; none for a blocked one, whose wait does not depend on workers.
    waited: Option<Duration>,
}

impl TakenEval {
    fn new(now: Timestamp, eval: &Eval) -> Self {
        let ready = eval.modify_time.max(eval.wait_until);
        let waited = (eval.status == EvalStatus::Pending).then(|| now.since(ready).to_duration());
        if let Some(waited) = waited {
            metrics::took("nomad.nomad.broker.wait_time", waited);
        }
        Self { since: Instant::now(), waited }
    }

    fn done(self) {
        let worked = self.since.elapsed();
        metrics::took("nomad.nomad.broker.process_time", worked);
        if let Some(waited) = self.waited {
            metrics::took("nomad.nomad.broker.response_time", waited + worked);
        }
    }
}

/// Runs one worker until the server stops.
pub(crate) async fn run(calls: Calls, store: Arc<Store>, pool: Arc<WorkerPool>) {
    let mut machine = Worker::default();
    let mut event = WorkerEvent::Start;
    let mut taken = None;
    let mut date = LeaderDate(clocks());
    loop {
        match &event {
            WorkerEvent::Delivered(Some(delivery)) => {
                taken = Some(TakenEval::new(date.now(), &delivery.eval))
            }
            WorkerEvent::Start | WorkerEvent::DequeueFailed => taken = None,
            _ => {}
        }
        let mut next = None;
        for action in machine.handle(date.now(), event) {
            if matches!(action, WorkerAction::Ack { .. })
                && let Some(taken) = taken.take()
            {
                taken.done();
            }
            next = carry_out(&calls, &store, &pool, &mut date, action).await.or(next);
        }
        event = next.unwrap_or(WorkerEvent::Start);
    }
}

/// Carries out one action; returns what came of it.
async fn carry_out(
    calls: &Calls,
    store: &Arc<Store>,
    pool: &WorkerPool,
    date: &mut LeaderDate,
    action: WorkerAction,
) -> Option<WorkerEvent> {
    let start = Instant::now();
    match action {
        WorkerAction::Dequeue => {
            let delivered = dequeue(calls, pool, date).await;
            if let WorkerEvent::Delivered(Some(delivery)) = &delivered {
                metrics::time("nomad.nomad.worker.dequeue_eval", start);
                tracing::debug!(eval = %delivery.eval.id, job = %delivery.eval.job, "evaluation taken");
            }
            Some(delivered)
        }
        WorkerAction::AwaitIndex { index, deadline } => {
            let reached = await_index(store, index, date.until(deadline)).await;
            metrics::time("nomad.nomad.worker.wait_for_index", start);
            Some(reached)
        }
        WorkerAction::Schedule { eval } => {
            let (id, kind) = (eval.id, eval.kind);
            let scheduled = schedule(store, pool, *date, eval).await;
            metrics::time(scheduler_metric(kind), start);
            tracing::debug!(eval = %id, took = ?start.elapsed(), "evaluation scheduled");
            Some(scheduled)
        }
        WorkerAction::Submit { token, outcome } => {
            let _reservation = Reservation { pool, handle: pool.reserve(store, &outcome.plan) };
            let answer = calls.leader(PeerRequest::Submit { token, outcome }).await;
            metrics::time_all(&["nomad.nomad.worker.submit_plan", "nomad.nomad.plan.submit"], start);
            Some(WorkerEvent::Answered(match answer {
                Ok(PeerResponse::Plan(result)) => Ok(result),
                Ok(PeerResponse::Busy) => Err(PlanError::QueueFull),
                Ok(other) => {
                    tracing::debug!(?other, "a plan was not taken");
                    Err(PlanError::NotCommitted)
                }
                Err(error) => {
                    tracing::debug!(error, "a plan could not be submitted");
                    Err(PlanError::NotLeader)
                }
            }))
        }
        WorkerAction::Ack { eval, token } => {
            tell(calls, PeerRequest::Ack { eval, token }).await;
            metrics::time("nomad.nomad.worker.send_ack", start);
            None
        }
        WorkerAction::Nack { eval, token, panic } => {
            tell(calls, PeerRequest::Nack { eval, token, panic }).await;
            metrics::time("nomad.nomad.worker.send_nack", start);
            None
        }
        WorkerAction::WakeAt(at) => {
            tokio::time::sleep(date.until(at)).await;
            Some(WorkerEvent::Start)
        }
    }
}

const fn scheduler_metric(kind: JobKind) -> &'static str {
    match kind {
        JobKind::Service => "nomad.nomad.worker.invoke_scheduler.service",
        JobKind::Batch => "nomad.nomad.worker.invoke_scheduler.batch",
        JobKind::System => "nomad.nomad.worker.invoke_scheduler.system",
        JobKind::Sysbatch => "nomad.nomad.worker.invoke_scheduler.sysbatch",
    }
}

async fn tell(calls: &Calls, request: PeerRequest) {
    if let Err(error) = calls.leader(request).await {
        tracing::debug!(error, "the leader will notice by its own clock");
    }
}

async fn dequeue(calls: &Calls, pool: &WorkerPool, date: &mut LeaderDate) -> WorkerEvent {
    let settings_changed = pool.settings_changed.notified();
    let WorkerSettings { seats, kinds } = pool.settings.lock().clone();
    if seats == 0 || kinds.is_empty() {
        settings_changed.await;
        return WorkerEvent::Delivered(None);
    }
    let request = PeerRequest::Dequeue { kinds, wait: DEQUEUE_WAIT };
    match calls.leader(request).await {
        Ok(PeerResponse::Delivery(None)) => WorkerEvent::Delivered(None),
        Ok(PeerResponse::Delivery(Some(delivery))) => {
            let own = clocks();
            *date = LeaderDate(Now { date: delivery.date.unwrap_or(own.date), ..own });
            WorkerEvent::Delivered(Some(Delivery {
                eval: Arc::new(delivery.eval),
                token: delivery.token,
                wait_index: delivery.wait_index,
            }))
        }
        Ok(_) | Err(_) => WorkerEvent::DequeueFailed,
    }
}

async fn await_index(store: &Store, index: u64, timeout: Duration) -> WorkerEvent {
    let mut newest = store.watch_index();
    let reached = newest.wait_for(|newest| *newest >= index);
    match tokio::time::timeout(timeout, reached).await {
        Ok(Ok(_)) => WorkerEvent::CaughtUp,
        Ok(Err(_)) | Err(_) => WorkerEvent::Lagging,
    }
}

/// Runs the scheduler where it holds up nobody; a panic fails only this evaluation.
async fn schedule(store: &Store, pool: &WorkerPool, date: LeaderDate, eval: Arc<Eval>) -> WorkerEvent {
    let Ok(_seat) = pool.free.acquire().await else { return WorkerEvent::Lagging };
    // In this order: a committed plan that has left the list is in the snapshot.
    let in_flight = Arc::clone(&pool.in_flight.lock());
    let snapshot = store.snapshot();
    let is_small = small_evals::is_small(&snapshot, &eval);
    let (event, took) = if is_small && pool.latency.is_quick() {
        schedule_here(date.now(), &snapshot, &eval, &in_flight)
    } else {
        let (answer, result) = oneshot::channel();
        rayon::spawn(move || {
            // The worker waits unless the server stops.
            let _ = answer.send(schedule_here(date.now(), &snapshot, &eval, &in_flight));
        });
        let Ok(scheduled) = result.await else { return WorkerEvent::Lagging };
        scheduled
    };
    if is_small {
        pool.latency.note(took);
    }
    event
}

/// Runs the scheduler on this thread; returns what came of it, and how long it took.
fn schedule_here(
    now: Timestamp,
    snapshot: &Snapshot,
    eval: &Eval,
    in_flight: &InFlightPlans,
) -> (WorkerEvent, Duration) {
    let options =
        scheduler::Options { now, annotate: true, in_flight: Some(in_flight), ..Default::default() };
    let start = Instant::now();
    let mut event = guarded(eval, || scheduler::schedule(snapshot, eval, &options));
    let took = start.elapsed();
    if let WorkerEvent::Scheduled(outcome) = &mut event {
        share_time(&mut outcome.plan, took);
    }
    (event, took)
}

/// Notes in a plan how long each placement took, on average.
fn share_time(plan: &mut Plan, took: Duration) {
    let placements: usize = plan.placements.iter().map(|run| run.placements.len()).sum();
    let each = took.as_nanos() / placements.max(1) as u128;
    for run in &mut plan.placements {
        run.pass.allocation_time = u64::try_from(each).unwrap_or(u64::MAX);
    }
}

/// Runs the scheduler and says what came of it, a panic included.
fn guarded(eval: &Eval, schedule: impl FnOnce() -> Result<Outcome, ScheduleError>) -> WorkerEvent {
    match catch_unwind(AssertUnwindSafe(schedule)) {
        Ok(Ok(outcome)) => WorkerEvent::Scheduled(Box::new(outcome)),
        Ok(Err(error)) => {
            tracing::error!(eval = %eval.id, %error, "the scheduler refused an evaluation");
            WorkerEvent::NotScheduled(error)
        }
        Err(payload) => {
            let text = panic_text(&*payload);
            tracing::error!(eval = %eval.id, job = %eval.job, panic = %text, "the scheduler panicked");
            WorkerEvent::Panicked(text)
        }
    }
}

/// The words of a panic, cut to what an evaluation may keep of them.
fn panic_text(payload: &(dyn Any + Send)) -> Name {
    let text = payload.downcast_ref::<&str>().copied();
    let text = text.or_else(|| payload.downcast_ref::<String>().map(String::as_str));
    text.unwrap_or("no text").chars().take(MAX_PANIC).collect::<String>().into()
}

#[cfg(test)]
mod tests {
    use model::{EvalId, EvalTrigger, JobKey};

    use super::*;

    /// Returns the event that a worker gets when the scheduler behaves like `schedule`.
    fn told(schedule: impl FnOnce() -> Result<Outcome, ScheduleError>) -> WorkerEvent {
        let job = JobKey::new("default", "web");
        guarded(&Eval::new(EvalId(1), job, JobKind::Service, 50, EvalTrigger::JobRegister), schedule)
    }

    #[test]
    fn a_panic_fails_the_evaluation_that_met_it_and_says_why() {
        let long = "x".repeat(10 * MAX_PANIC);
        let planted = told(|| panic!("a planted panic in row {}", 7));
        assert!(matches!(planted, WorkerEvent::Panicked(text) if &*text == "a planted panic in row 7"));
        let endless = told(move || panic!("{long}"));
        assert!(matches!(endless, WorkerEvent::Panicked(text) if text.len() == MAX_PANIC));
        let strange = told(|| std::panic::panic_any(7));
        assert!(matches!(strange, WorkerEvent::Panicked(text) if &*text == "no text"));
    }

    #[test]
    fn a_panic_in_a_thread_of_the_pool_is_met_as_well() {
        let planted = told(|| {
            rayon::join(|| (), || panic!("deep down"));
            Err(ScheduleError::Over(EvalId(1), model::EvalStatus::Complete))
        });
        assert!(matches!(planted, WorkerEvent::Panicked(text) if &*text == "deep down"));
    }
}
