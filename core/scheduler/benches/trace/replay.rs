//! One replay: tasks arrive in random order and never end, until they have requested as many GPUs as the cluster has.

use std::sync::Arc;
use std::time::Duration;

use model::{Job, Node, Timestamp};
use state::apply::{JobRegistration, RegisteredBy};
use state::{Command, Entry, Snapshot, State};

use crate::cluster::{Random, cluster_of, committed, placed};
use crate::input::WithGpus;
use crate::stopwatch::timed;

/// The results of one or more replays.
#[derive(Default)]
pub(crate) struct Results {
    /// The placed GPU demand of each replay, in percent of the capacity.
    pub(crate) utilisation: Vec<f64>,
    /// The durations of evaluations that placed their task.
    pub(crate) placed: Vec<Duration>,
    /// The durations of evaluations whose task fitted nowhere.
    pub(crate) dropped: Vec<Duration>,
}

impl Results {
    /// Runs one replay and adds its results.
    #[expect(clippy::cast_precision_loss, reason = "figures for people")]
    pub(crate) fn replay(
        &mut self,
        nodes: &[WithGpus<Node>],
        tasks: &[WithGpus<Job>],
        algorithm: &str,
        seed: u64,
    ) {
        let capacity: u64 = nodes.iter().map(|node| u64::from(node.milli_gpus)).sum();
        let mut snapshot = cluster_of(nodes.iter().map(|node| node.item.clone()), algorithm);
        let (mut submitted, mut allocated) = (0, 0);

        for (number, task) in arrivals(tasks, seed).enumerate() {
            if submitted >= capacity {
                break;
            }
            submitted += u64::from(task.milli_gpus);

            let job = Job { id: format!("task-{number}"), ..task.item.clone() };
            let key = job.key();
            let with_job = registered(&snapshot, job);
            let (outcome, duration) = timed(&with_job, with_job.job(&key).unwrap());

            if placed(&outcome) == 0 {
                self.dropped.push(duration);
            } else {
                self.placed.push(duration);
                allocated += u64::from(task.milli_gpus);
                snapshot = committed(&with_job, outcome);
            }
        }

        assert_eq!(snapshot.over_committed(), []);
        self.utilisation.push(100.0 * allocated as f64 / capacity as f64);
    }
}

/// Yields all tasks in shuffled order, and then random ones without end.
fn arrivals<T>(tasks: &[T], seed: u64) -> impl Iterator<Item = &T> {
    let mut random = Random::new(seed);
    let mut shuffled: Vec<&T> = tasks.iter().collect();
    shuffled.sort_by_cached_key(|_| random.below(u32::MAX));
    shuffled.into_iter().chain(std::iter::repeat_with(move || random.choose(tasks)))
}

fn registered(snapshot: &Snapshot, job: Job) -> Snapshot {
    let registration =
        JobRegistration { job, submission: None, enforce_index: None, eval: None, by: RegisteredBy::Caller };
    let entry = Entry::new(Timestamp(5), Command::RegisterJob(Box::new(registration)));

    let mut state = State::clone(snapshot);
    state.apply(snapshot.index + 1, &entry).reply.unwrap();
    Arc::new(state)
}
