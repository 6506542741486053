//! Status of a server and its group.
//!
//! Limits: a moment's picture; only the leader knows how far the others are.

use std::time::Duration;

use openraft::async_runtime::{Instant, WatchReceiver};
use openraft::{AsyncRuntime, ServerState};

use super::node::Node;
use crate::{Member, ServerId};

/// A server that gave no sign of life for this long does not answer.
const ANSWERS_WITHIN: Duration = Duration::from_secs(3);

/// The role of a server in the group.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// Gets the log, has no vote.
    Learner,
    /// Has a vote and follows.
    Follower,
    /// Stands for election.
    Candidate,
    /// Leads.
    Leader,
    /// Has stopped.
    Stopped,
}

/// A picture of one server.
#[derive(Clone, Debug)]
pub struct Status {
    /// Its id.
    pub id: ServerId,
    /// Its role in the group.
    pub role: Role,
    /// The term it is in.
    pub term: u64,
    /// The leader, if one is known.
    pub leader: Option<Member>,
    /// The index of the last entry in its log.
    pub last_log: Option<u64>,
    /// The index up to which it knows entries to be committed.
    pub committed: Option<u64>,
    /// The index up to which it has applied.
    pub applied: Option<u64>,
    /// The index that its snapshot covers.
    pub snapshot: Option<u64>,
    /// The time since a quorum last confirmed it as leader; only a leader knows it.
    pub quorum_acked: Option<Duration>,
    /// The time since the last contact with a leader, or with a quorum while it led; none on a leader, and before the first contact.
    pub leader_heard: Option<Duration>,
    /// Whether a change of the group is under way; until it ends, the old and the new majority are both needed.
    pub changing: bool,
    /// The number of times that the group was recovered after losing most of its servers.
    pub generation: u64,
    /// All servers of the group.
    pub members: Vec<MemberStatus>,
}

/// The number of voters that answer this server, itself included.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Voters {
    /// Those that answer.
    pub answering: usize,
    /// All.
    pub all: usize,
}

impl Voters {
    /// Returns how many have to answer for anything to be decided.
    #[must_use]
    pub fn needed(&self) -> usize {
        self.all / 2 + 1
    }
}

impl Status {
    /// Returns how many voters answer this server.
    #[must_use]
    pub fn voters(&self) -> Voters {
        let voters = || self.members.iter().filter(|one| one.voter);
        Voters { answering: voters().filter(|one| one.answers).count(), all: voters().count() }
    }

    /// Returns the time since the last sign of a working leader: its message or, on the leader, the answer of a quorum.
    #[must_use]
    pub fn leader_contact(&self) -> Option<Duration> {
        match self.role {
            Role::Leader if self.voters().all <= 1 => Some(Duration::ZERO),
            Role::Leader => self.quorum_acked,
            Role::Learner | Role::Follower | Role::Candidate | Role::Stopped => self.leader_heard,
        }
    }

    /// Returns the age of the newest message of this leader that a majority has answered; none on other servers.
    #[must_use]
    pub fn majority_contact(&self) -> Option<Duration> {
        self.leader_contact().filter(|_| self.role == Role::Leader)
    }

    /// Returns the leader, unless there was no sign of it for `patience`. Consensus itself names a lost one until there is
    /// another, which without a quorum is for ever.
    #[must_use]
    pub fn live_leader(&self, patience: Duration) -> Option<&Member> {
        // After a restart a follower names the leader of its last vote, without having heard from it.
        let is_live = self.leader_contact().map_or(self.role == Role::Leader, |ago| ago < patience);
        self.leader.as_ref().filter(|_| is_live)
    }
}

/// A picture of one server of the group.
#[derive(Clone, Debug)]
pub struct MemberStatus {
    /// The server's id, name and addresses.
    pub member: Member,
    /// Whether it has a vote.
    pub voter: bool,
    /// The index up to which its log equals the leader's; only the leader knows.
    pub matched: Option<u64>,
    /// The term of that entry.
    pub matched_term: Option<u64>,
    /// Whether it has lost entries that it had acknowledged, and has not caught up yet; only the leader knows.
    pub log_reverted: bool,
    /// The time since its last answer; only the leader knows it.
    pub last_contact: Option<Duration>,
    /// Whether it gave this server a sign of life lately; voters that have no leader ask each other all the time.
    pub answers: bool,
}

impl<Rt: AsyncRuntime> Node<Rt> {
    /// Returns the time since the last sign of a working leader. A quorum's answer to this server is kept as one, since
    /// openraft forgets it with the leadership.
    fn last_heard(&self, quorum_acked: Option<Rt::Instant>) -> Option<Duration> {
        let mut heard = self.heard.lock();
        *heard = (*heard).max(quorum_acked);
        heard.map(|at| at.elapsed())
    }

    pub(super) fn present_status(&self) -> Status {
        let receiver = self.raft.metrics();
        // The guard blocks consensus: it must not live longer than the clone.
        let metrics = receiver.borrow_watched().clone();
        let membership = metrics.membership_config.membership();
        let voters: Vec<ServerId> = membership.voter_ids().collect();
        let replication = metrics.replication.unwrap_or_default();
        let heartbeat = metrics.heartbeat.unwrap_or_default();
        let lately = ANSWERS_WITHIN.max(self.config.timing.election_max * 4);
        let members = membership.nodes().map(|(id, node)| MemberStatus {
            member: Member { id: *id, info: node.info() },
            answers: *id == self.id || self.network.last_heard(*id).is_some_and(|ago| ago < lately),
            voter: voters.contains(id),
            matched: replication.get(id).and_then(|id| id.map(|id| id.index)),
            matched_term: replication.get(id).and_then(|id| id.map(|id| id.leader_id.term)),
            log_reverted: self.network.reversions.lock().is_reverted(metrics.current_term, *id),
            last_contact: heartbeat.get(id).and_then(|at| {
                // Heartbeats time out on a link that a transfer fills.
                let acknowledged = at.as_ref().map(|at| at.elapsed());
                acknowledged.into_iter().chain(self.network.last_delivered(*id)).min()
            }),
        });
        let members: Vec<MemberStatus> = members.collect();
        // A server that has stopped knows of none.
        let leader = metrics.current_leader.filter(|_| metrics.running_state.is_ok());
        let heard = self.last_heard(metrics.last_quorum_acked.map(|at| at.into_inner()));
        Status {
            id: self.id,
            role: match metrics.state {
                ServerState::Learner => Role::Learner,
                ServerState::Follower => Role::Follower,
                ServerState::Candidate => Role::Candidate,
                ServerState::Leader => Role::Leader,
                ServerState::Shutdown => Role::Stopped,
            },
            term: metrics.current_term,
            leader: members.iter().find(|m| Some(m.member.id) == leader).map(|m| m.member.clone()),
            last_log: metrics.last_log_index,
            committed: metrics.local_committed.map(|id| id.index),
            applied: metrics.last_applied.map(|id| id.index),
            snapshot: metrics.snapshot.map(|id| id.index),
            changing: membership.get_joint_config().len() > 1
                || metrics.membership_config != metrics.committed_membership_config,
            generation: self.group.generation(),
            leader_heard: heard.filter(|_| !metrics.state.is_leader()),
            quorum_acked: metrics.last_quorum_acked.map(|at| at.elapsed()),
            members,
        }
    }
}
