//! A host: its processes, its agent, and the agent's link to the servers.

use control::alloc_watch::{AllocWatch, Dirty};
use control::{EvalIds, Event, request};
use model::{AllocId, Nanos, Node, Timestamp};

use super::agent::Agent;
use super::clock::Clock;
use super::job_file::MAIN;
use super::processes::{Process, Processes};
use super::servers::Servers;

/// The time for which a host stays off after it has shut down.
const OFF_FOR: Nanos = Nanos::from_secs(40);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Status {
    Up,
    /// It leaves once it is empty, or at this time.
    Leaving(Timestamp),
    /// The servers do not hear from it until this time.
    Away(Absence, Timestamp),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Absence {
    Partition,
    AgentRestart,
    PowerCut,
    /// It has left because its agent found that nothing needed it any more.
    Shutdown,
}

pub(super) struct Host {
    pub(super) node: Node,
    pub(super) status: Status,
    pub(super) clock: Clock,
    /// Whether its tasks are being ended for a reboot.
    pub(super) reboots: bool,
    pub(super) agent: Agent,
    pub(super) processes: Processes,
    pub(super) fails_handover: bool,
    /// The servers' side of its connection.
    pub(super) link: Option<(AllocWatch, Dirty)>,
}

impl Host {
    pub(super) fn new(node: Node) -> Self {
        Self {
            node,
            status: Status::Up,
            clock: Clock::default(),
            reboots: false,
            agent: Agent::default(),
            processes: Processes::new(),
            fails_handover: false,
            link: None,
        }
    }

    pub(super) const fn is_reachable(&self) -> bool {
        !matches!(self.status, Status::Away(..))
    }

    pub(super) const fn has_agent(&self) -> bool {
        self.is_reachable() || matches!(self.status, Status::Away(Absence::Partition, _))
    }

    /// The main tasks that run.
    pub(super) fn running(&self, now: Timestamp) -> impl Iterator<Item = (AllocId, &Process)> {
        let main = self.processes.iter().filter(|((_, task), _)| **task == *MAIN);
        main.filter(move |(_, process)| process.exit_code(now).is_none())
            .map(|((id, _), process)| (*id, process))
    }

    pub(super) fn go_away(&mut self, absence: Absence, until: Timestamp) {
        (self.status, self.link) = (Status::Away(absence, until), None);
        if matches!(absence, Absence::PowerCut | Absence::Shutdown) {
            self.processes.clear();
        }
    }

    /// Comes back if it is time, and hears what the servers want.
    pub(super) fn listen(&mut self, now: Timestamp, servers: &mut Servers, ids: &mut EvalIds) {
        if let Status::Away(absence, until) = self.status {
            if absence == Absence::Partition {
                self.agent.note_absence(self.clock.read(now), (now < until).then_some(Nanos::ZERO));
            }
            if now < until {
                return;
            }
            self.status = Status::Up;
            if absence != Absence::Partition {
                self.agent.restart(self.clock.read(now), &self.processes, absence != Absence::AgentRestart);
            }
        }

        let is_new = self.link.is_none() || servers.state.node(self.node.id).is_none();
        if is_new && !request::is_registered(&servers.state, &self.node) {
            let registration =
                request::register_node(&servers.state, servers.clock.read(now).date, ids, self.node.clone());
            servers.propose(registration.expect("a node keeps its secret"));
        }
        let (watch, dirty) = self.link.get_or_insert_with(|| (AllocWatch::default(), Dirty::Anything));
        if let Some(push) = watch.next(&servers.state, self.node.id, &dirty.take()) {
            self.agent.push(self.clock.read(now), &push);
        }
    }

    /// Sends its reports, and leaves if it is time.
    pub(super) fn talk(&mut self, now: Timestamp, servers: &mut Servers) {
        if self.is_reachable() && !self.agent.reports.is_empty() {
            servers.report(self.node.id, std::mem::take(&mut self.agent.reports).into_values().collect());
        }

        if self.reboots {
            self.agent.pause_all(self.clock.read(now), lifecycle::alloc::Pause::HostShutdown);
            if self.processes.is_empty() {
                self.reboots = false;
                self.go_away(Absence::PowerCut, now + OFF_FOR);
            }
        }

        let Status::Leaving(deadline) = self.status else { return };
        let is_closed = servers.state.node(self.node.id).is_some_and(|node| !node.is_ready());
        let is_empty = is_closed && self.agent.live().chain(self.agent.disks.unfetched()).next().is_none();
        if is_empty || deadline <= now {
            servers.send(Event::Leaving { node: self.node.id, back_in: Nanos::ZERO });
            self.go_away(if is_empty { Absence::Shutdown } else { Absence::PowerCut }, now + OFF_FOR);
        }
    }
}
