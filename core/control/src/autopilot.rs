//! Looking after the servers' own group: who is healthy, who gets a vote, who is taken out.
//!
//! ```text
//!  joined, no vote ──(healthy for the stabilisation time)──▶ voter ──(silent for [`DEAD_AFTER`])──▶ taken out
//! ```
//! A dead server is taken out only while those that answer are a majority of the voters, and never below the
//! configured number of voters: taking servers out must not be what costs the group its quorum. A server that was
//! rebuilt at the same address has its predecessor taken out as soon as it is ready to vote, or the host would count twice.
//!
//! Contact is not progress: a server gets a vote only once it has the log as it was when it became healthy, and one that
//! lacks an entry for [`STALLED_AFTER`] is unhealthy, however few it lacks.
//!
//! A voter whose log went back is unhealthy until it has caught up, and loses its vote meanwhile if the others can decide without it.
//! Silence counts only while a majority answers: an outage gives everybody a full time again.
//!
//! Limits: one action a look; only the leader looks, and a new leader begins with nothing, so that everybody has a
//! full time to be heard of.

use std::collections::BTreeMap;

use model::{AutopilotConfig, Name, Nanos, Timestamp};

/// A server that was silent for longer does not answer.
const ANSWERS_WITHIN: Nanos = Nanos::from_secs(3);
/// A server that was silent for longer is dead.
const DEAD_AFTER: Nanos = Nanos::from_secs(30);
/// A server that lacks an entry for longer does not keep up.
const STALLED_AFTER: Nanos = Nanos::from_secs(5);

/// The leader's view of a server.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ServerReport {
    /// Its id in consensus.
    pub id: u64,
    /// Its name.
    pub name: Name,
    /// The address at which the leader reaches it.
    pub address: Name,
    /// Whether it votes.
    pub voter: bool,
    /// Whether it is the leader itself.
    pub leads: bool,
    /// The time since it last answered; none if it never did.
    pub silent: Option<Nanos>,
    /// The number of entries by which its log trails.
    pub trailing: u64,
    /// Whether it has lost entries that it had acknowledged, and has not caught up yet.
    pub log_reverted: bool,
    /// The last entry that it is known to have: its term and index.
    pub last: (u64, u64),
}

/// A change to the group of servers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AutopilotAction {
    /// Give the server a vote.
    Promote(u64),
    /// Take the server's vote away.
    Demote(u64),
    /// Take the server out.
    Remove(u64),
    /// Take a server out whose address another one has now.
    Replace {
        /// The former server.
        old: u64,
    },
}

/// The health of a server.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ServerHealth {
    /// The leader's report on it.
    pub report: ServerReport,
    /// Whether it answers.
    pub answers: bool,
    /// Whether it answers soon enough and its log is near enough to the leader's.
    pub healthy: bool,
    /// The time at which that last changed.
    pub stable_since: Timestamp,
}

/// The health of all servers.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct GroupHealth {
    /// Every server, in the order of ids.
    pub servers: Vec<ServerHealth>,
    /// Whether all are healthy.
    pub healthy: bool,
    /// The number of voters that may fail without losing the majority.
    pub failure_tolerance: usize,
}

/// The state kept for a server between checks.
#[derive(Debug, Clone, Copy)]
struct ServerRecord {
    /// The time from which its silence counts.
    watched_since: Timestamp,
    healthy: bool,
    since: Timestamp,
    /// The leader's last index when the server's health last changed.
    index_to_vote: u64,
    /// The leader's last index at `awaited_since`; both move on when the server has reached it.
    awaited_index: u64,
    awaited_since: Timestamp,
}

/// Looks after the group of servers.
#[derive(Debug, Clone, Default)]
pub struct AutopilotMachine {
    known: BTreeMap<u64, ServerRecord>,
    health: GroupHealth,
}

impl AutopilotMachine {
    /// Returns the health of the servers at the last check.
    #[must_use]
    pub const fn health(&self) -> &GroupHealth {
        &self.health
    }

    /// Takes a look and says what to do, if anything.
    #[must_use]
    pub fn look(
        &mut self,
        now: Timestamp,
        config: &AutopilotConfig,
        reports: &[ServerReport],
    ) -> Option<AutopilotAction> {
        self.known.retain(|id, _| reports.iter().any(|report| report.id == *id));
        let servers: Vec<ServerHealth> =
            reports.iter().map(|report| self.judge(now, config, report)).collect();
        let voters = servers.iter().filter(|one| one.report.voter).count();
        let healthy = servers.iter().filter(|one| one.report.voter && one.healthy).count();
        self.health = GroupHealth {
            healthy: servers.iter().all(|one| one.healthy),
            failure_tolerance: healthy.saturating_sub(majority(voters)),
            servers,
        };

        if !self.has_majority() {
            self.known.values_mut().for_each(|known| known.watched_since = now);
            return None;
        }
        self.demotion()
            .or_else(|| self.replacement(now, config))
            .or_else(|| self.promotion(now, config))
            .or_else(|| self.removal(now, config))
    }

    /// Forgets a server that was taken out. It may join again before the next look, and then has a full time.
    pub fn removed(&mut self, id: u64) {
        self.known.remove(&id);
    }

    fn judge(&mut self, now: Timestamp, config: &AutopilotConfig, report: &ServerReport) -> ServerHealth {
        let silent = if report.leads { Some(Nanos::ZERO) } else { report.silent };
        let answers = silent.is_some_and(|silent| silent <= ANSWERS_WITHIN);
        let leader_index = report.last.1.saturating_add(report.trailing);
        let known = self.known.entry(report.id).or_insert(ServerRecord {
            watched_since: now,
            healthy: false,
            since: now,
            index_to_vote: leader_index,
            awaited_index: leader_index,
            awaited_since: now,
        });
        if report.last.1 >= known.awaited_index {
            (known.awaited_index, known.awaited_since) = (leader_index, now);
        }

        let healthy = silent.is_some_and(|silent| silent <= config.last_contact_threshold)
            && report.trailing <= config.max_trailing_logs
            && now.since(known.awaited_since) <= STALLED_AFTER
            && !report.log_reverted;
        if known.healthy != healthy {
            known.healthy = healthy;
            known.since = now;
            known.index_to_vote = leader_index;
        }
        ServerHealth { report: report.clone(), answers, healthy, stable_since: known.since }
    }

    fn voters(&self) -> impl Iterator<Item = &ServerHealth> {
        self.health.servers.iter().filter(|server| server.report.voter)
    }

    fn has_majority(&self) -> bool {
        self.voters().filter(|voter| voter.answers).count() >= majority(self.voters().count())
    }

    /// A voter whose log went back. If the healthy ones are no majority, the group needs it as soon as it has caught up.
    fn demotion(&self) -> Option<AutopilotAction> {
        let reverted = self.voters().find(|voter| voter.report.log_reverted)?;
        let healthy = self.voters().filter(|voter| voter.healthy).count();
        (healthy >= majority(self.voters().count())).then_some(AutopilotAction::Demote(reverted.report.id))
    }

    /// The first server without a vote that was healthy for long enough.
    fn promotion(&self, now: Timestamp, config: &AutopilotConfig) -> Option<AutopilotAction> {
        let found = self
            .health
            .servers
            .iter()
            .find(|server| !server.report.voter && self.is_steady(now, config, server))?;
        Some(AutopilotAction::Promote(found.report.id))
    }

    /// A silent server at whose address a steady one answers, if the group can do without it.
    fn replacement(&self, now: Timestamp, config: &AutopilotConfig) -> Option<AutopilotAction> {
        let servers = &self.health.servers;
        let has_successor = |old: &ServerHealth| {
            servers
                .iter()
                .any(|new| new.report.address == old.report.address && self.is_steady(now, config, new))
        };
        let found = servers.iter().find(|old| !old.answers && !old.healthy && has_successor(old))?;
        self.may_remove(config, found).then_some(AutopilotAction::Replace { old: found.report.id })
    }

    /// A server that is dead, those without a vote first, if the group can do without it.
    fn removal(&self, now: Timestamp, config: &AutopilotConfig) -> Option<AutopilotAction> {
        let dead = |one: &&ServerHealth| {
            let seen = self.known.get(&one.report.id).map_or(now, |known| known.watched_since);
            let silent = one.report.silent.unwrap_or_else(|| now.since(seen));
            // A new leader gives everybody a full time, whatever it was told before.
            !one.report.leads && silent.min(now.since(seen)) > DEAD_AFTER
        };
        let servers = &self.health.servers;
        let found = servers.iter().filter(dead).min_by_key(|one| (one.report.voter, one.report.id))?;
        self.may_remove(config, found).then_some(AutopilotAction::Remove(found.report.id))
    }

    /// Whether the configuration allows taking a server out.
    fn may_remove(&self, config: &AutopilotConfig, server: &ServerHealth) -> bool {
        let wanted = usize::try_from(config.min_quorum).unwrap_or(usize::MAX);
        config.cleanup_dead_servers && (!server.report.voter || self.voters().count() > wanted)
    }

    /// Whether a server has caught up, and has been healthy for the stabilisation time.
    fn is_steady(&self, now: Timestamp, config: &AutopilotConfig, server: &ServerHealth) -> bool {
        let report = &server.report;
        let caught_up = self.known.get(&report.id).is_some_and(|known| report.last.1 >= known.index_to_vote);
        caught_up && server.healthy && now.since(server.stable_since) >= config.server_stabilization_time
    }
}

const fn majority(voters: usize) -> usize {
    voters / 2 + 1
}
