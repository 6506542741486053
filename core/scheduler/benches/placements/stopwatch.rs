//! Wall-clock time of one evaluation.

use std::time::Duration;

use model::{Job, Outcome};
use state::Snapshot;

use crate::cluster::register;

/// Schedules a job and measures how long that takes.
#[expect(clippy::disallowed_methods, clippy::disallowed_types, reason = "a bench measures time")]
pub(crate) fn timed(snapshot: &Snapshot, job: &Job) -> (Outcome, Duration) {
    let start = std::time::Instant::now();
    let outcome = register(snapshot, job);
    (outcome, start.elapsed())
}
