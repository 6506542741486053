//! Pushes for clients before 0.4, amended so that [`older_reports`](crate::older_reports) can judge their batch work.

use std::sync::Arc;

use model::AMENDED_INDEX;
use model::link::AllocPush;

/// Gives the batch work in a push its [signal delay](model::Job::with_signal_delay), also if the client has it from older servers.
/// After its upgrade the client gets the real job back, since the indexes differ again.
pub fn delay_signals(push: &mut AllocPush) {
    let mut is_amended = vec![false; push.jobs.len()];
    for (job, is_amended) in push.jobs.iter_mut().zip(&mut is_amended) {
        if job.needs_signal_delay() {
            (*job, *is_amended) = (Arc::new(job.with_signal_delay()), true);
        }
    }
    for assignment in &mut push.allocs {
        if is_amended.get(assignment.job as usize) == Some(&true) {
            assignment.alloc_modify_index |= AMENDED_INDEX;
        }
    }
}
