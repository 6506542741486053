//! Rolling restarts: whose turn it is, and what ends them.

use model::{AllocId, AllocRestart, AllocUpdate, ClientStatus, JobKey};
use state::apply::RestartCommand;
use state::tables::RestartStatus;
use state::{ApplyError, Command};

use crate::world::{World, update};

/// A job of three running allocations whose restart has begun.
struct Restart {
    world: World,
    key: JobKey,
    allocs: Vec<AllocId>,
}

impl Restart {
    fn begin(batch_size: usize) -> Self {
        let (mut world, job) = (World::with_nodes(3), testkit::job("web"));
        let key = job.key();
        let allocs = world.run(job, &[0, 1, 2].map(testkit::node_id));
        world.report(&allocs, ClientStatus::Running);

        let mut restart = Self { world, key, allocs };
        restart.world.done(restart.request(batch_size));
        restart
    }

    fn request(&self, batch_size: usize) -> Command {
        Command::Restart(RestartCommand::Begin {
            key: self.key.clone(),
            allocs: self.allocs.clone(),
            batch_size,
        })
    }

    fn request_index(&self) -> u64 {
        self.world.state.rolling_restart(&self.key).unwrap().create_index
    }

    fn report(&mut self, number: usize, request: u64, healthy: bool) {
        let restart = Some(AllocRestart { request, healthy: Some(healthy) });
        let updates = vec![AllocUpdate { restart, ..update(self.allocs[number], ClientStatus::Running) }];
        self.world.done(Command::UpdateAllocs { updates, evals: Vec::new() });
    }

    fn judge(&mut self, number: usize, healthy: bool) {
        self.report(number, self.request_index(), healthy);
    }

    /// The status, the number of allocations that are done, and those whose turn it is.
    fn progress(&self) -> (RestartStatus, usize, Vec<usize>) {
        let restart = self.world.state.rolling_restart(&self.key).unwrap();
        let turns =
            (0..self.allocs.len()).filter(|at| self.world.alloc(self.allocs[*at]).restart().is_some());
        (restart.status, restart.restarted, turns.collect())
    }
}

#[test]
fn a_batch_follows_when_all_of_the_last_are_healthy() {
    let mut restart = Restart::begin(2);
    assert_eq!(restart.progress(), (RestartStatus::Running, 0, vec![0, 1]));
    restart.judge(1, true);
    assert_eq!(restart.progress(), (RestartStatus::Running, 0, vec![0, 1]));
    restart.judge(0, true);
    assert_eq!(restart.progress(), (RestartStatus::Running, 2, vec![2]));
    restart.judge(2, true);
    assert_eq!(restart.progress(), (RestartStatus::Successful, 3, vec![]));
}

#[test]
fn the_first_unhealthy_or_silent_allocation_spares_the_rest() {
    let mut unhealthy = Restart::begin(1);
    unhealthy.judge(0, false);
    assert_eq!(unhealthy.progress(), (RestartStatus::Failed, 0, vec![]));

    for status in [ClientStatus::Failed, ClientStatus::Lost] {
        let mut restart = Restart::begin(1);
        restart.world.report(&restart.allocs[..1], status);
        assert_eq!(restart.progress(), (RestartStatus::Failed, 0, vec![]), "{status}");
    }
}

#[test]
fn an_allocation_that_ended_before_its_turn_is_skipped() {
    let mut restart = Restart::begin(1);
    restart.world.report(&restart.allocs[1..2], ClientStatus::Failed);
    restart.judge(0, true);
    assert_eq!(restart.progress(), (RestartStatus::Running, 1, vec![2]));
}

#[test]
fn a_verdict_on_a_cancelled_restart_does_not_count_for_the_next() {
    let mut restart = Restart::begin(1);
    let (first, key) = (restart.request_index(), restart.key.clone());
    assert_eq!(restart.world.refused(restart.request(1)), ApplyError::RestartInProgress(key.clone()));
    restart.world.done(Command::Restart(RestartCommand::Cancel(key)));
    assert_eq!(restart.progress(), (RestartStatus::Cancelled, 0, vec![]));

    restart.world.done(restart.request(1));
    restart.report(0, first, true);
    assert_eq!(restart.progress(), (RestartStatus::Running, 0, vec![0]));
}
