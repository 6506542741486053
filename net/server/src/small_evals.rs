//! Small evaluations: those that take less time than handing them to another thread and back.
//!
//! A thread of rayon has to be woken for each, and yields some dozens of times before it sleeps again; on a busy host its next
//! job waits for all who were let in meanwhile. So a worker schedules these where it is.
//!
//! Limits: one group of [`FEW`] tasks and allocations, on at most [`MAX_NODES`] nodes, of a job that
//! [`scheduler::is_plain`]; and only while the last one took less than [`QUICK`].

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use model::{Eval, Job};
use state::State;

/// Tasks of a small job, allocations that it wants, and allocations that it has.
const FEW: u8 = 8;
/// The first evaluation after a change of any node looks at all of them, which takes milliseconds for so many.
const MAX_NODES: usize = 20_000;
/// The time for which an evaluation may hold up the other tasks of its thread.
const QUICK: Duration = Duration::from_millis(1);

/// Whether small evaluations are quick at present. They are not while nodes keep changing.
#[derive(Debug, Default)]
pub(crate) struct RecentLatency(AtomicBool);

impl RecentLatency {
    /// Notes how long a small evaluation took, on whichever thread.
    pub(crate) fn note(&self, took: Duration) {
        self.0.store(took < QUICK, Ordering::Relaxed);
    }

    /// Whether the last one was quick.
    pub(crate) fn is_quick(&self) -> bool {
        self.0.load(Ordering::Relaxed)
    }
}

/// Whether an evaluation is small.
pub(crate) fn is_small(state: &State, eval: &Eval) -> bool {
    state.node_count() <= MAX_NODES
        && eval.role != Some(model::QueueRole::Head)
        && state
            .job(&eval.job)
            .is_some_and(|job| asks_for_few(job) && scheduler::is_plain(state, eval.kind, job))
        && state.allocs_of_job(&eval.job).nth(usize::from(FEW)).is_none()
}

fn asks_for_few(job: &Job) -> bool {
    let [group] = job.task_groups.as_slice() else { return false };
    group.count <= i64::from(FEW) && group.tasks.len() <= usize::from(FEW)
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use model::{Constraint, SchedulerConfig};
    use state::Builder;

    use super::*;

    /// Whether the evaluation of a job is small after a change of that job, which has so many allocations.
    fn is_small_with(builder: Builder, allocs: u32, change: fn(&mut Job)) -> bool {
        let mut job = testkit::job("web");
        change(&mut job);
        let (job, node) = (Arc::new(job), testkit::node(1));
        let allocs: Vec<_> = (0..allocs).map(|index| testkit::alloc(&job, index, &node)).collect();
        let state = builder.node(node).job(Arc::clone(&job)).allocs(allocs).build();
        is_small(&state, &testkit::eval(1, &job))
    }

    #[test]
    fn only_a_few_allocations_without_rules_are_small() {
        assert!(is_small_with(Builder::new(), 8, |_| {}));
        assert!(!is_small_with(Builder::new(), 9, |_| {}));
        assert!(!is_small_with(Builder::new(), 0, |job| job.task_groups[0].count = 9));
        assert!(!is_small_with(Builder::new(), 0, |job| job.constraints.push(Constraint::default())));
        assert!(!is_small_with(Builder::new(), 0, |job| job.job_type = "system".into()));
    }

    #[test]
    fn what_may_preempt_is_not_small() {
        let mut config = SchedulerConfig::initial();
        config.preemption.service = true;
        assert!(!is_small_with(Builder::new().config(config), 0, |_| {}));
    }

    #[test]
    fn a_slow_evaluation_sends_the_next_ones_away_until_one_is_quick() {
        let latency = RecentLatency::default();
        assert!(!latency.is_quick(), "the first one finds nothing prepared");
        for (took, is_quick) in [(QUICK / 10, true), (QUICK * 3, false), (QUICK / 2, true)] {
            latency.note(took);
            assert_eq!(latency.is_quick(), is_quick);
        }
    }
}
