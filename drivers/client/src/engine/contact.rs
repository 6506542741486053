//! The engine's view of whether the client has servers, by which allocations count `stop_on_client_after`.

use lifecycle::alloc::Event;
use model::link::AllocPush;
use model::{AllocId, Nanos, Now, Uptime};

use super::run::Engine;
use super::runner::Runner;
use crate::{clock, epoch};

/// An older record of a missed contact says nothing about now.
const RECENT: Nanos = Nanos::from_mins(10);

impl Engine {
    /// Returns when an earlier agent last had servers. A date is recorded anew by this boot's clock.
    pub(super) fn restore_contact(&self) -> Option<Uptime> {
        let date = match self.shared.db.contact() {
            Some(contact) if !self.shared.rebooted => return Some(contact.uptime),
            Some(contact) => contact.date,
            // Releases before 0.4 record none, but a stop that one began by itself shows it.
            None => self.runners.values().filter_map(|runner| runner.machine.start_of_absence()).min()?,
        };
        let uptime = clock::both().uptime_at(date);
        self.shared.db.put_contact(Some(Now { date, uptime }));
        Some(uptime)
    }

    /// Counts as disconnected from the start if the agent before has just failed to reach a leader too. Otherwise it may try the
    /// servers first. If every agent might, restarts could postpone a stop for ever.
    pub(crate) fn resume_absence(&mut self) {
        let now = clock::both();
        if self.shared.db.missed_contact().is_some_and(|date| date.distance(now.date) < RECENT) {
            self.connected = false;
            self.tell_absence(&Event::PresumedAbsence(self.absence()));
        }
        self.shared.db.put_missed_contact(now);
    }

    /// Records a push as the last contact if it may bring `stop_on_client_after`: the agent may end before the session's next record.
    pub(super) fn record_push(&self, push: &AllocPush) {
        let mut groups = push.jobs.iter().flat_map(|job| &job.task_groups);
        if groups.any(|group| group.stop_on_client_after().is_some()) {
            self.shared.db.put_contact(Some(clock::both()));
        }
    }

    pub(super) fn set_connected(&mut self, connected: bool) {
        if !connected && self.cut_off_at.is_none() {
            let now = clock::both();
            let uptime = now.uptime - Nanos::from(self.shared.contact.overdue());
            self.cut_off_at = Some(uptime);
            // The next agent counts from the same moment.
            self.shared.db.put_contact(Some(Now { date: now.date_at(uptime), uptime }));
            self.shared.db.put_missed_contact(now);
        }
        // A failure also confirms an absence that was only presumed.
        if !self.connected || !connected {
            self.connected = connected;
            self.tell_connection();
        }
        if !connected && !epoch::is_outdated(&self.shared) {
            self.resume_restarts();
            self.restart_moved();
        }
    }

    /// Returns for how long this agent and earlier ones have been without a leader.
    pub(super) fn absence(&self) -> Nanos {
        self.cut_off_at.map_or(Nanos::ZERO, |at| clock::uptime().since(at))
    }

    /// Tells every allocation whether its servers can be reached.
    pub(super) fn tell_connection(&mut self) {
        self.tell_absence(&Event::Disconnected(Some(self.absence())));
    }

    /// Sends `event` to the allocations without servers, and tells the others that they have some. Without them, a wait of unknown
    /// length counts as over.
    fn tell_absence(&mut self, event: &Event) {
        let lost = |runner: &Runner| !self.connected || runner.foreign;
        let all: Vec<(AllocId, bool)> = self.runners.iter().map(|(id, runner)| (*id, lost(runner))).collect();
        if !self.connected {
            for id in std::mem::take(&mut self.lost_before) {
                self.tell(id, Event::AwaitedFor(Nanos::ZERO));
            }
        }
        for (id, lost) in all {
            self.tell(id, if lost { event.clone() } else { Event::Disconnected(None) });
        }
    }
}
