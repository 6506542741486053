//! Reports about stopped batch work from clients before 0.4.

use std::sync::Arc;

use control::older_reports::note_given_up_stops;
use model::{Alloc, AllocUpdate, ClientStatus, Job, Nanos, TaskEvent, TaskEventKind, TaskState};
use state::Command;

use crate::late_results::{clean_exit, fenced_batch, kill, plain_batch};
use crate::returns::{BOTH, play, start};
use crate::twins::Twins;

const DELAY: Nanos = Nanos::from_secs(20);

/// An exit with 0, in seconds since the start of a stop that is over after 25.
#[derive(Clone, Copy, Debug)]
enum Exit {
    /// The agent that began the stop has recorded it.
    Stopping(i64),
    /// The stop was given up, and the agent that began another so many seconds later has recorded it.
    StoppingAgain { after: i64, at: i64 },
    /// A restarted agent has found it at its start.
    Found(i64),
    /// An agent that has been connected since its restart has seen it happen.
    Seen { since: i64, at: i64 },
}

#[test]
fn work_counts_if_it_cannot_have_been_signalled_and_otherwise_runs_again() {
    for (exit, counts) in [
        (Exit::Stopping(10), true),
        (Exit::Stopping(21), false),
        (Exit::Stopping(60), false),
        (Exit::StoppingAgain { after: 100, at: 110 }, true),
        (Exit::StoppingAgain { after: 100, at: 100 }, false),
        (Exit::StoppingAgain { after: 21, at: 24 }, false),
        (Exit::Found(10), true),
        (Exit::Found(60), false),
        (Exit::Seen { since: 5, at: 24 }, true),
        (Exit::Seen { since: 21, at: 24 }, false),
        (Exit::Seen { since: 21, at: 60 }, true),
    ] {
        let (mut twins, original) = start_with_delay(fenced_batch(1));
        let sent = report(&mut twins, &original, exit);
        // The next agent repeats it, also after an upgrade.
        twins.report(&original, sent);
        play(&mut twins, &BOTH, 60);
        let has_finished = stored(&twins, &original).tasks.values().all(TaskState::has_finished_by_itself);
        assert_eq!((has_finished, twins.live().is_empty()), (counts, counts), "{exit:?}");
    }
}

#[test]
fn an_exit_that_an_agent_has_found_gains_no_proof_from_a_later_report() {
    let (mut twins, original) = start_with_delay(fenced_batch(1));
    let last = update(&twins, &original, Exit::Found(60));
    twins.report(&original, AllocUpdate { status: ClientStatus::Running, ..last.clone() });

    let mut received = last.clone();
    note_given_up_stops(&twins.cluster.state, Nanos::from_mins(1), &mut received);
    assert_eq!(received, last);
}

#[test]
fn work_that_older_servers_have_stored_as_complete_stays_so() {
    let (mut twins, original) = start_with_delay(fenced_batch(1));
    let sent = update(&twins, &original, Exit::Stopping(21));
    twins.cluster.commit(Command::UpdateAllocs { updates: vec![sent.clone()], evals: Vec::new() });
    twins.report(&original, sent);
    assert_eq!(stored(&twins, &original).client, ClientStatus::Complete);
}

#[test]
fn work_that_has_been_replaced_stays_failed() {
    let (mut twins, original) = start_with_delay(fenced_batch(1));
    let sent = report(&mut twins, &original, Exit::Stopping(21));
    play(&mut twins, &BOTH, 60);
    twins.report(&original, sent);
    assert_eq!(stored(&twins, &original).client, ClientStatus::Failed);
}

#[test]
fn work_that_its_client_cannot_have_stopped_by_itself_does_not_fail() {
    let (mut twins, original) = start_with_delay(plain_batch());
    report(&mut twins, &original, Exit::Stopping(21));
    assert_eq!(stored(&twins, &original).client, ClientStatus::Complete);

    let (mut twins, original) = start_with_delay(fenced_batch(1));
    crate::servers::stop(&mut twins.cluster, "db", 1_000);
    report(&mut twins, &original, Exit::Stopping(21));
    assert_eq!(stored(&twins, &original).client, ClientStatus::Complete);
}

#[test]
fn work_that_had_finished_before_the_signal_for_its_time_limit_has_not_expired() {
    for (exit, description) in [
        (Exit::Stopping(0), ClientStatus::COMPLETED_TASKS),
        (Exit::Stopping(10), TaskEventKind::EXPIRED),
        (Exit::Stopping(21), TaskEventKind::EXPIRED),
    ] {
        let (mut twins, original) = start_with_delay(plain_batch());
        let sent =
            AllocUpdate { description: TaskEventKind::EXPIRED.into(), ..update(&twins, &original, exit) };
        for _ in 0..2 {
            twins.report(&original, sent.clone());
            assert_eq!(&*stored(&twins, &original).client_description, description);
        }
    }
}

#[test]
fn a_task_that_is_stopped_for_the_time_limit_expires_the_work_unless_its_leader_had_finished() {
    for (leader, description) in [(true, ClientStatus::COMPLETED_TASKS), (false, TaskEventKind::EXPIRED)] {
        let mut job = plain_batch();
        let tasks = &mut job.task_groups[0].tasks;
        tasks[0].leader = leader;
        tasks.push(testkit::task("other"));
        let (mut twins, original) = start_with_delay(job);

        let mut sent = update(&twins, &original, Exit::Stopping(0));
        let signalled =
            update(&twins, &original, Exit::Stopping(21)).tasks.get("other").cloned().expect("a task");
        Arc::make_mut(&mut sent.tasks).insert("other".into(), signalled);
        twins.report(&original, AllocUpdate { description: TaskEventKind::EXPIRED.into(), ..sent });
        assert_eq!(&*stored(&twins, &original).client_description, description);
    }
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

/// Returns a client's report of such an exit.
fn update(twins: &Twins, alloc: &Alloc, exit: Exit) -> AllocUpdate {
    let stop = |at| [(at, kill("")), (at, TaskEventKind::WaitingShutdownDelay { delay: DELAY })];
    let killed = |at| [(at, clean_exit()), (at, TaskEventKind::Killed { error: "".into() })];
    let (rest, end) = match exit {
        Exit::Stopping(at) => (killed(at).to_vec(), at),
        Exit::StoppingAgain { after, at } => ([stop(after), killed(at)].concat(), at),
        Exit::Found(at) | Exit::Seen { at, .. } => (vec![(at, clean_exit())], at),
    };

    let now = twins.cluster.now;
    let event = |(second, kind)| TaskEvent { time: now - Nanos::from_secs(end - second), kind };
    let events: Vec<TaskEvent> = stop(0).into_iter().chain(rest).map(event).collect();
    let mut tasks = testkit::finished(alloc.clone(), false, now).tasks;
    Arc::make_mut(&mut tasks).values_mut().for_each(|task| task.events.clone_from(&events));

    AllocUpdate { tasks, ..testkit::update(alloc.id, ClientStatus::Complete) }
}

/// Has a server take that report, and returns it as the client has sent it.
fn report(twins: &mut Twins, alloc: &Alloc, exit: Exit) -> AllocUpdate {
    let sent = update(twins, alloc, exit);
    let mut received = sent.clone();
    let observed = match exit {
        Exit::Stopping(at) | Exit::StoppingAgain { at, .. } => Some(at),
        Exit::Seen { since, at } => Some(at - since),
        Exit::Found(_) => None,
    };
    if let Some(observed) = observed {
        note_given_up_stops(&twins.cluster.state, Nanos::from_secs(observed), &mut received);
    }
    twins.report(alloc, received);
    sent
}
