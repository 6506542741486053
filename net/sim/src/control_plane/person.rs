//! Somebody who registers jobs, changes, scales, dispatches and stops them, through any server.
//!
//! Limits: one request at a time; a request whose outcome is unknown is not repeated.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use control::request::{DeregisterJob, DispatchJob, Operation, RegisterJob, ScaleJob, admit};
use model::{EvalId, Job, JobKey};
use openraft::AsyncRuntime;
use openraft_rt_sim::SimRuntime;

use super::call::{Ask, LeaderAnswer, LeaderClient};
use super::job;
use super::ledger::DesiredJob;
use super::machine::ControlPlane;
use super::start::seed;
use crate::subject::Site;
use crate::{Plant, Random};

/// Versions of a job's task.
const VERSIONS: u64 = 3;
/// Time between two requests, in microseconds.
const PAUSE: std::ops::Range<u64> = 100_000..3_000_000;

/// One person.
pub(super) struct Person {
    site: Arc<Site<ControlPlane>>,
    number: u64,
}

impl Person {
    pub(super) const fn new(site: Arc<Site<ControlPlane>>, number: u64) -> Self {
        Self { site, number }
    }

    /// Works until the virtual time `until`.
    pub(super) async fn run(self, until: Duration) {
        let mut request = 0;
        while self.site.stage.now() < until && !self.site.stage.oracle().failed() {
            let server = self.site.stage.random(|random| random.pick(0..self.site.hosts.len() as u64));
            if let Some(leader) = LeaderClient::to(&self.site, server as usize) {
                request += 1;
                self.request(&leader, request).await;
            }
            let pause = self.site.stage.random(|random| random.micros(PAUSE));
            SimRuntime::sleep(pause).await;
        }
    }

    async fn request(&self, leader: &LeaderClient, request: u64) {
        let (job, count, version, what) = self.site.stage.random(|random| {
            let (job, count) = (random.pick(0..job::JOBS), random.pick(1..job::MAX_COUNT + 1));
            (job, count, random.pick(0..VERSIONS), random.pick(0..8))
        });
        let key = job::key(self.number, job);
        let before = self.site.ledger.promise(&key);
        let settled = before.acknowledged.filter(|desired| before.open.is_empty() && !desired.stopped);
        let count = i64::try_from(count).expect("a small number");
        // A job that is stopped or scaled keeps the number of the request that registered it.
        let (desired, ask) = match (settled, what) {
            (Some(desired), 0) => (DesiredJob { stopped: true, ..desired }, self.stop(&key)),
            (Some(_), 1..=4) if job::is_dispatched(&key) => return self.dispatch(leader, key).await,
            (Some(desired), 1..=2) if job::has_count(&key) => {
                (DesiredJob { count: Some(count), ..desired }, self.scale(&key, count))
            }
            _ => {
                let desired = DesiredJob {
                    number: request,
                    count: job::has_count(&key).then_some(count),
                    stopped: false,
                };
                (desired, self.register(job::job(&key, request, count, version)))
            }
        };
        self.site.ledger.sent(&key, desired);
        // A deployment may be under way, and what was done may have been forgotten.
        let refusable = matches!(ask, Ask::ScaleJob(_)) || (desired.stopped && job::ends(&key));
        let begun = self.site.stage.oracle().begin();
        match leader.ask(ask).await {
            LeaderAnswer::Committed { index, command } => {
                let about = [self.number, job, desired.number, index, command];
                self.site.stage.trace("job acknowledged", &about);
                self.site.stage.oracle().acknowledge(begun, index, command);
                self.site.ledger.acknowledge(&key, desired);
            }
            // Only a leader with a planted bug says so.
            LeaderAnswer::Done => self.site.ledger.acknowledge(&key, desired),
            LeaderAnswer::NotLeader | LeaderAnswer::CountRefused => self.site.ledger.refused(&key, desired),
            LeaderAnswer::Unknown if self.site.plant == Plant::UnknownIsNo => {
                self.site.ledger.refused(&key, desired)
            }
            LeaderAnswer::Refused(_) if refusable => self.site.ledger.refused(&key, desired),
            LeaderAnswer::Refused(reason) => {
                self.site.stage.oracle().violation(format!("job {key} is refused: {reason}"));
            }
            LeaderAnswer::Unknown | LeaderAnswer::Delivery(_) | LeaderAnswer::Plan(_) => {
                self.site.stage.count(|report| report.unknown += 1);
            }
        }
    }

    fn eval(&self) -> EvalId {
        EvalId(seed(&self.site.stage))
    }

    fn register(&self, job: Job) -> Ask {
        let job = admit(&state::State::new(), job, Operation::Simulate { region: "global" });
        Ask::RegisterJob(Box::new(RegisterJob {
            job: job.expect("the default namespace has no rules"),
            submission: None,
            enforce_index: None,
            preserve_counts: false,
            preserve_resources: false,
            eval_priority: None,
            eval: self.eval(),
        }))
    }

    fn stop(&self, key: &JobKey) -> Ask {
        Ask::DeregisterJob(Box::new(DeregisterJob {
            key: key.clone(),
            purge: false,
            no_shutdown_delay: false,
            enforce_index: None,
            eval_priority: None,
            eval: self.eval(),
        }))
    }

    fn scale(&self, key: &JobKey, count: i64) -> Ask {
        Ask::ScaleJob(Box::new(ScaleJob {
            key: key.clone(),
            group: job::GROUP.to_owned(),
            count: Some(count),
            message: String::new(),
            error: false,
            meta: None,
            enforce_index: None,
            max_count: i64::MAX,
            management: false,
            eval: self.eval(),
        }))
    }

    /// Has a child made of a job; the child is promised to nobody, but has to come to its end.
    async fn dispatch(&self, leader: &LeaderClient, key: JobKey) {
        let ask = Ask::DispatchJob(Box::new(DispatchJob {
            key,
            payload_bytes: 0,
            payload: None,
            meta: BTreeMap::new(),
            id_prefix: String::new(),
            priority: None,
            max_priority: 100,
            idempotency_token: String::new(),
            management: false,
            random: self.site.stage.random(Random::number) as u32,
            eval: self.eval(),
        }));
        let begun = self.site.stage.oracle().begin();
        if let LeaderAnswer::Committed { index, command } = leader.ask(ask).await {
            self.site.stage.oracle().acknowledge(begun, index, command);
        }
    }
}
