//! Defaults of policies that depend on the type of the job.
//!
//! Limits: the type of the job is optional, because a draft may hold one that does not exist.

use crate::document::Choice;
use crate::{DelayFunction, JobKind, Nanos, RescheduleDraft, RestartDraft, Update, UpdateDraft};

const DAY: Nanos = Nanos::from_secs(86_400);

impl UpdateDraft {
    /// Whether it says nothing once it is filled: zeros only, as servers show the block of a batch job that has none.
    pub(super) fn is_nothing(&self) -> bool {
        self.clone().resolve() == Update::default()
    }
}

impl RestartDraft {
    /// The policy of groups of a type of job.
    pub(super) fn of_type(job_type: Option<JobKind>) -> RestartDraft {
        let long_running = matches!(job_type, Some(JobKind::Service | JobKind::System));
        RestartDraft {
            attempts: Some(if long_running { 2 } else { 3 }),
            interval: Some(if long_running { Nanos::from_mins(30) } else { DAY }),
            ..RestartDraft::default()
        }
    }
}

impl RescheduleDraft {
    /// The policy of groups of a type of job. System jobs have none; one that is written for them all the same is
    /// filled with zeros, for validation to refuse.
    pub(super) fn of_type(job_type: Option<JobKind>) -> RescheduleDraft {
        let (attempts, interval, delay, function, max_delay, unlimited) = match job_type {
            Some(JobKind::Service) => (
                0,
                Nanos::ZERO,
                Nanos::from_secs(30),
                DelayFunction::Exponential.into(),
                Nanos::from_mins(60),
                true,
            ),
            Some(JobKind::Batch) => {
                (1, DAY, Nanos::from_secs(5), DelayFunction::Constant.into(), Nanos::ZERO, false)
            }
            Some(JobKind::System | JobKind::Sysbatch) | None => {
                (0, Nanos::ZERO, Nanos::ZERO, Choice::default(), Nanos::ZERO, false)
            }
        };
        RescheduleDraft {
            attempts: Some(attempts),
            interval: Some(interval),
            delay: Some(delay),
            delay_function: Some(function),
            max_delay: Some(max_delay),
            unlimited: Some(unlimited),
        }
    }
}
