//! Batch work as clients before 0.4 get it.

use control::alloc_watch::{AllocWatch, Dirty};
use control::older_pushes::delay_signals;
use model::link::AllocPush;
use model::{Job, Nanos, SIGNAL_DELAY};

use crate::cut_off::fenced;
use crate::late_results::plain_batch;
use crate::returns::start;

#[test]
fn batch_work_gets_a_delay_and_differs_from_what_older_servers_sent() {
    for delay in [Nanos::ZERO, Nanos::from_millis(10)] {
        let (real, amended) = pushes(with_delay(plain_batch(), delay));
        assert_eq!(amended.jobs[0].task_groups[0].tasks[0].shutdown_delay, SIGNAL_DELAY);
        assert_ne!(amended.jobs[0].create_index, real.jobs[0].create_index);
        assert_ne!(amended.allocs[0].alloc_modify_index, real.allocs[0].alloc_modify_index);
    }
}

#[test]
fn services_and_work_with_a_longer_delay_are_sent_as_they_are() {
    for job in [fenced(1), with_delay(plain_batch(), Nanos::from_secs(1))] {
        let (real, amended) = pushes(job);
        assert_eq!(amended, real);
    }
}

fn with_delay(mut job: Job, delay: Nanos) -> Job {
    job.task_groups[0].tasks[0].shutdown_delay = delay;
    job
}

/// Returns the first push for a running job, and the same for an older client.
fn pushes(job: Job) -> (AllocPush, AllocPush) {
    let (twins, allocs) = start(job);
    let real =
        AllocWatch::default().next(&twins.cluster.state, allocs[0].node, &Dirty::Anything).expect("a push");
    let mut amended = real.clone();
    delay_signals(&mut amended);
    (real, amended)
}
