//! The processes of a host. They outlive its agent, as executors do.

use std::collections::BTreeMap;
use std::sync::Arc;

use model::{AllocId, Job, Name, Nanos, Timestamp};

use super::job_file::MAIN;
use crate::Random;

#[derive(Debug)]
pub(super) struct Process {
    pub(super) job: Arc<Job>,
    /// The number of its instance.
    pub(super) index: u32,
    pub(super) started: Timestamp,
    /// The time from which it answers its check.
    pub(super) answers_from: Timestamp,
    /// Whether it was asked to stop.
    pub(super) signalled: bool,
    /// The time and code of its exit, if one is coming.
    end: Option<(Timestamp, i32)>,
}

impl Process {
    pub(super) fn start(now: Timestamp, job: &Arc<Job>, index: u32, task: &str, random: &mut Random) -> Self {
        let seconds = match task {
            MAIN => job.kind().is_batch().then(|| random.pick(5..150)),
            "sidecar" => None,
            _ => Some(random.pick(1..4)),
        };
        let end = seconds.map(|seconds| (now + Nanos::from_secs(seconds.cast_signed()), 0));
        Self { job: Arc::clone(job), index, started: now, answers_from: now, signalled: false, end }
    }

    pub(super) fn hangs(&self, now: Timestamp) -> bool {
        now < self.answers_from
    }

    /// Has it take longer than the servers wait for a silent client.
    pub(super) fn linger(&mut self, now: Timestamp) {
        self.end = Some((now + Nanos::from_mins(2), 0));
    }

    /// Has it exit at that time, unless it does so earlier.
    pub(super) fn exit_at(&mut self, at: Timestamp, code: i32) {
        self.end = Some(self.end.map_or((at, code), |end| end.min((at, code))));
    }

    /// Its exit code, once it has ended.
    pub(super) fn exit_code(&self, now: Timestamp) -> Option<i32> {
        self.end.filter(|(at, _)| *at <= now).map(|(_, code)| code)
    }
}

/// By allocation and task, until the agent has seen the exit.
pub(super) type Processes = BTreeMap<(AllocId, Name), Process>;
