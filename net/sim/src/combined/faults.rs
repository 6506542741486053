//! Faults of tasks and hosts. Each returns none if it found nothing to hit.

use std::ops::Range;
use std::sync::Arc;

use model::{Nanos, Timestamp};
use state::State;

use super::Event;
use super::clock::Clock;
use super::host::{Absence, Status};
use super::world::{Hit, World};

/// The deadline of `drain_on_shutdown`.
const SHUTDOWN_DEADLINE: Nanos = Nanos::from_secs(90);
/// The time that tasks get to end after that.
const KILL_TIME: Nanos = Nanos::from_secs(30);
/// The time for which an instance with an even number stops answering.
const STALL: Nanos = Nanos::from_secs(25);
/// The others outlast all faults.
const HANG: Nanos = Nanos::from_mins(24 * 60);

impl World {
    pub(super) fn break_task(&mut self, event: Event) -> Option<Hit> {
        let process =
            self.random.choose(self.hosts.iter_mut().flat_map(|host| host.processes.values_mut()))?;
        if event == Event::Hang {
            process.answers_from = self.now + if process.index.is_multiple_of(2) { STALL } else { HANG };
        } else {
            process.exit_at(self.now, 1);
        }
        Some(Hit::Job(Arc::clone(&process.job)))
    }

    /// Has no task answer for some seconds, as when a database that they share is slow.
    pub(super) fn stall_all_tasks(&mut self) {
        let until = self.within(2..12);
        for process in self.hosts.iter_mut().flat_map(|host| host.processes.values_mut()) {
            process.answers_from = process.answers_from.max(until);
        }
    }

    pub(super) fn spoil_setting(&mut self, state: &State) -> Option<Hit> {
        let (job, until) = (self.random.choose(state.jobs())?, self.within(20..200));
        self.bad_settings.insert(job.id.clone(), until);
        Some(Hit::Job(Arc::clone(job)))
    }

    pub(super) fn spoil_handover(&mut self) -> Option<Hit> {
        let host = self.working_host()?;
        self.hosts[host].fails_handover = true;
        Some(Hit::Host(host))
    }

    pub(super) fn cut_off(&mut self, absence: Absence, seconds: Range<u64>) -> Option<Hit> {
        let (host, until) = (self.working_host()?, self.within(seconds));
        self.hosts[host].go_away(absence, until);
        Some(Hit::Host(host))
    }

    pub(super) fn shut_down(&mut self, state: &State) -> Option<Hit> {
        let host = self.working_host()?;
        self.hosts[host].status = Status::Leaving(self.now + SHUTDOWN_DEADLINE + KILL_TIME);
        self.set_drain(state, host, Some((SHUTDOWN_DEADLINE, false)))
    }

    /// Hosts that are away come back by themselves.
    pub(super) fn end_faults(&mut self) {
        self.bad_settings.clear();
        self.servers.clock = Clock::default();
        for host in &mut self.hosts {
            host.clock = Clock::default();
            host.fails_handover = false;
            host.processes.values_mut().for_each(|process| process.answers_from = self.now);
        }
    }

    fn working_host(&mut self) -> Option<usize> {
        self.random.choose((0..self.hosts.len()).filter(|host| self.hosts[*host].status == Status::Up))
    }

    fn within(&mut self, seconds: Range<u64>) -> Timestamp {
        self.now + Nanos::from_secs(self.random.pick(seconds).cast_signed())
    }
}
