//! A worker: interprets [`control::Worker`] and runs the production scheduler on its server's state.
//!
//! Limits: looking whether the state is new enough is done every [`LOOK`].

use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::time::Duration;

use control::{LeaderCall, PlanError, Worker, WorkerAction, WorkerEvent};
use model::{Eval, EvalStatus, JobKind, Nanos, PlanResult, Timestamp};
use openraft::AsyncRuntime;
use openraft_rt_sim::SimRuntime;

use super::call::{Ask, LeaderAnswer, LeaderClient};
use super::machine::ControlPlane;
use super::start::clock;
use crate::Plant;
use crate::subject::Boot;

const DEQUEUE_WAIT: Nanos = Nanos::from_millis(2_000);
const LOOK: Duration = Duration::from_millis(2);
/// The scheduler's run time, in microseconds.
const THINKING: std::ops::Range<u64> = 200..20_000;

/// Works until the server is switched off.
pub(super) async fn run(boot: Boot<ControlPlane>, number: u64) {
    let leader = LeaderClient { site: Arc::clone(&boot.site), server: boot.server, boot: boot.number };
    let crew = Crew { boot, leader, number };
    let mut machine = Worker::default();
    let mut event = WorkerEvent::Start;
    while crew.boot.is_on() {
        crew.boot.site.stage.awake(crew.boot.server).await;
        let mut next = None;
        for action in machine.handle(crew.now(), event) {
            next = crew.carry_out(action).await.or(next);
        }
        event = next.unwrap_or(WorkerEvent::Start);
    }
}

struct Crew {
    boot: Boot<ControlPlane>,
    leader: LeaderClient,
    number: u64,
}

impl Crew {
    fn now(&self) -> Timestamp {
        clock(&self.boot.site.stage, self.boot.server)
    }

    async fn carry_out(&self, action: WorkerAction) -> Option<WorkerEvent> {
        match action {
            WorkerAction::Dequeue => Some(self.dequeue().await),
            WorkerAction::AwaitIndex { index, deadline } => Some(self.await_index(index, deadline).await),
            WorkerAction::Schedule { eval } => Some(self.schedule(&eval).await),
            WorkerAction::Submit { token, outcome } => {
                if self.boot.site.plant == Plant::EarlyAcks {
                    self.leader.ask(Ask::Call(LeaderCall::Ack { eval: outcome.eval.id, token })).await;
                }
                let told = self.leader.ask(Ask::Call(LeaderCall::SubmitPlan { token, outcome })).await;
                Some(WorkerEvent::Answered(match told {
                    LeaderAnswer::Plan(Ok(result)) if self.boot.site.plant == Plant::PartIsWhole => {
                        Ok(PlanResult { rejected: BTreeMap::new(), refresh_index: 0, ..result })
                    }
                    LeaderAnswer::Plan(result) => result,
                    LeaderAnswer::NotLeader => Err(PlanError::NotLeader),
                    LeaderAnswer::Unknown
                    | LeaderAnswer::Refused(_)
                    | LeaderAnswer::CountRefused
                    | LeaderAnswer::Done
                    | LeaderAnswer::Committed { .. }
                    | LeaderAnswer::Delivery(_) => Err(PlanError::NotCommitted),
                }))
            }
            WorkerAction::Ack { eval, token } => {
                self.leader.ask(Ask::Call(LeaderCall::Ack { eval, token })).await;
                None
            }
            WorkerAction::Nack { eval, token, panic } => {
                self.leader.ask(Ask::Call(LeaderCall::Nack { eval, token, panic })).await;
                None
            }
            WorkerAction::WakeAt(at) => {
                SimRuntime::sleep(at.since(self.now()).to_duration()).await;
                Some(WorkerEvent::Start)
            }
        }
    }

    async fn dequeue(&self) -> WorkerEvent {
        let until = self.now() + DEQUEUE_WAIT;
        // Whether the worker is local is for the server that takes the call to say.
        let call = LeaderCall::Dequeue { kinds: JobKind::ALL.to_vec(), local: false, until };
        match self.leader.ask(Ask::Call(call)).await {
            LeaderAnswer::Delivery(delivery) => WorkerEvent::Delivered(delivery),
            LeaderAnswer::NotLeader
            | LeaderAnswer::Unknown
            | LeaderAnswer::Refused(_)
            | LeaderAnswer::CountRefused
            | LeaderAnswer::Done
            | LeaderAnswer::Committed { .. }
            | LeaderAnswer::Plan(_) => WorkerEvent::DequeueFailed,
        }
    }

    async fn await_index(&self, index: u64, deadline: Timestamp) -> WorkerEvent {
        while self.boot.machine.subject().snapshot().index < index {
            if self.now() >= deadline || !self.boot.is_on() {
                return WorkerEvent::Lagging;
            }
            SimRuntime::sleep(LOOK).await;
        }
        WorkerEvent::CaughtUp
    }

    /// Schedules on the state as it is now; the outcome is there after a while, when the state has gone on.
    async fn schedule(&self, eval: &Arc<Eval>) -> WorkerEvent {
        let snapshot = self.boot.machine.subject().snapshot();
        let stage = &self.boot.site.stage;
        let options = scheduler::Options { now: self.now(), annotate: true, ..scheduler::Options::default() };
        let jumps = self.boot.site.plant == Plant::JumpedQueue && eval.status != EvalStatus::Blocked;
        let planned = Eval { priority: if jumps { 200 } else { eval.priority }, ..Eval::clone(eval) };
        let outcome = catch_unwind(AssertUnwindSafe(|| scheduler::schedule(&snapshot, &planned, &options)));
        let about = [self.boot.server as u64, self.number, snapshot.index, eval.id.0 as u64];
        stage.trace("schedule", &about);
        let thinking = stage.random(|random| random.micros(THINKING));
        SimRuntime::sleep(thinking).await;
        match outcome {
            Ok(Ok(mut outcome)) => {
                if self.boot.site.plant == Plant::ShortGangs && outcome.plan.all_at_once {
                    outcome.plan.placements.pop();
                }
                WorkerEvent::Scheduled(Box::new(outcome))
            }
            // An evaluation that was given up meanwhile is over on a newer state; the leader refuses it as well.
            Ok(Err(error)) => WorkerEvent::NotScheduled(error),
            Err(_) => {
                let text = format!("the scheduler panicked on evaluation {} of job {}", eval.id, eval.job);
                stage.oracle().violation(text.clone());
                WorkerEvent::Panicked(text.into())
            }
        }
    }
}
