//! Reports about stopped batch work from clients before 0.4.

use std::sync::Arc;

use control::older_reports::amend;
use model::{Alloc, AllocUpdate, ClientStatus, Job, Nanos, TaskEvent, TaskEventKind, TaskState};

use crate::late_results::{clean_exit, fenced_batch, kill, plain_batch};
use crate::returns::{BOTH, play, start};
use crate::twins::Twins;

const DELAY: Nanos = Nanos::from_secs(20);

/// An exit with 0, in seconds since the start of a stop that is over after 25.
#[derive(Clone, Copy, Debug)]
enum Exit {
    /// The agent that began the stop has recorded it.
    Stopping { at: i64 },
    /// An agent that has been connected since its restart has recorded it.
    Restarted { since: i64, at: i64 },
}

#[test]
fn work_counts_if_it_cannot_have_been_signalled_and_otherwise_runs_again() {
    for (exit, counts) in [
        (Exit::Stopping { at: 10 }, true),
        (Exit::Stopping { at: 21 }, false),
        (Exit::Stopping { at: 60 }, false),
        (Exit::Restarted { since: 10, at: 10 }, true),
        (Exit::Restarted { since: 5, at: 22 }, true),
        (Exit::Restarted { since: 21, at: 24 }, false),
        (Exit::Restarted { since: 21, at: 60 }, true),
        (Exit::Restarted { since: 60, at: 60 }, false),
    ] {
        let (mut twins, original) = start_with_delay(fenced_batch(1));
        report(&mut twins, &original, exit);
        play(&mut twins, &BOTH, 60);
        let has_finished = stored(&twins, &original).tasks.values().all(TaskState::has_finished_by_itself);
        assert_eq!((has_finished, twins.live().is_empty()), (counts, counts), "{exit:?}");
    }
}

#[test]
fn the_next_agents_report_does_not_change_the_outcome() {
    for (exit, status) in [
        (Exit::Restarted { since: 21, at: 60 }, ClientStatus::Complete),
        (Exit::Stopping { at: 21 }, ClientStatus::Failed),
    ] {
        let (mut twins, original) = start_with_delay(fenced_batch(1));
        let mut repeated = report(&mut twins, &original, exit);
        play(&mut twins, &BOTH, 60);
        amend(&twins.cluster.state, Nanos::ZERO, &mut repeated);
        assert_eq!(
            (repeated.status, &repeated.tasks),
            (status, &stored(&twins, &original).tasks),
            "{exit:?}"
        );
    }
}

#[test]
fn work_that_its_client_cannot_have_stopped_by_itself_does_not_fail() {
    let (mut twins, original) = start_with_delay(plain_batch());
    report(&mut twins, &original, Exit::Stopping { at: 21 });
    assert_eq!(stored(&twins, &original).client, ClientStatus::Complete);

    let (mut twins, original) = start_with_delay(fenced_batch(1));
    crate::servers::stop(&mut twins.cluster, "db", 1_000);
    report(&mut twins, &original, Exit::Stopping { at: 21 });
    assert_eq!(stored(&twins, &original).client, ClientStatus::Complete);
}

fn start_with_delay(mut job: Job) -> (Twins, Arc<Alloc>) {
    let task = &mut job.task_groups[0].tasks[0];
    (task.shutdown_delay, task.kill_timeout) = (DELAY, Nanos::from_secs(5));
    let (twins, mut originals) = start(job);
    (twins, originals.remove(0))
}

fn stored<'a>(twins: &'a Twins, alloc: &Alloc) -> &'a Alloc {
    twins.cluster.state.alloc(alloc.id).expect("a known allocation")
}

/// Stores an amended report of such an exit, and returns it as the client has sent it.
fn report(twins: &mut Twins, alloc: &Alloc, exit: Exit) -> AllocUpdate {
    let mut kinds = vec![(0, kill("")), (0, TaskEventKind::WaitingShutdownDelay { delay: DELAY })];
    let (since, at) = match exit {
        Exit::Stopping { at } => (0, at),
        Exit::Restarted { since, at } => (since, at),
    };
    kinds.push((at, clean_exit()));
    if matches!(exit, Exit::Stopping { .. }) {
        kinds.push((at, TaskEventKind::Killed { error: "".into() }));
    }

    let now = twins.cluster.now;
    let event = |(second, kind)| TaskEvent { time: now - Nanos::from_secs(at - second), kind };
    let events: Vec<TaskEvent> = kinds.into_iter().map(event).collect();
    let mut tasks = testkit::finished(alloc.clone(), false, now).tasks;
    Arc::make_mut(&mut tasks).values_mut().for_each(|task| task.events.clone_from(&events));

    let sent = AllocUpdate { tasks, ..testkit::update(alloc.id, ClientStatus::Complete) };
    let mut amended = sent.clone();
    amend(&twins.cluster.state, Nanos::from_secs(at - since), &mut amended);
    twins.report(alloc, amended);
    sent
}
