//! A job that was acknowledged is there as its owner last wanted it, or as a request of unknown outcome did later.
//! One that was stopped, or ended by itself, may be forgotten.

use state::State;

use crate::control_plane::job::{ends, has_count, request_of};
use crate::control_plane::{DesiredJob, Ledger};

/// Returns the promises that are not kept.
pub(crate) fn violations(state: &State, ledger: &Ledger) -> Vec<String> {
    let promises = ledger.promises().into_iter();
    promises
        .filter_map(|(key, promise)| {
            let job = state.job(&key);
            let there = job.and_then(|job| {
                let count = job.task_groups.first().filter(|_| has_count(&key)).map(|group| group.count);
                Some(DesiredJob { number: request_of(job)?, count, stopped: job.stopped() })
            });
            let kept = match there {
                Some(desired) => promise.acknowledged == Some(desired) || promise.open.contains(&desired),
                None => {
                    let stopped =
                        promise.open.iter().chain(&promise.acknowledged).any(|desired| desired.stopped);
                    job.is_none() && (promise.acknowledged.is_none() || stopped || ends(&key))
                }
            };
            (!kept).then(|| format!("job {key} is {there:?}, but its owner was promised {promise:?}"))
        })
        .collect()
}
