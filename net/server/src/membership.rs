//! Operators' changes to the group of servers.
//!
//! Limits: changes are made by the leader, one at a time.

use std::time::Duration;

use raft::{MemberStatus, MembershipError, ServerId};

use crate::join;
use crate::protocol::{PeerRequest, PeerResponse};
use crate::server_handle::Server;

/// A server that was heard of within this time runs.
pub(crate) const ANSWERS_WITHIN: Duration = Duration::from_secs(3);
/// The timeout for a transfer of leadership.
const HAND_OVER: Duration = Duration::from_secs(3);
/// The time a leaving server waits to be removed.
const TAKEN_OUT: Duration = Duration::from_secs(5);
/// Time between two looks whether it happened.
const LOOK: Duration = Duration::from_millis(10);

/// An error from changing the group of servers.
#[derive(Debug, thiserror::Error)]
pub enum MembershipFailure {
    /// No member has that id, name or address.
    #[error("id {0:?} was not found in the Raft configuration; see 'nomadctl operator raft list-peers'")]
    Unknown(String),
    /// The leader cannot be taken out.
    #[error("server {0} leads: transfer leadership first")]
    Leads(String),
    /// It runs, so it would not be gone.
    #[error(
        "server {0} answers: only a failed server can be made to leave; it is listed as leaving for a minute. Stop \
         it, or remove it with 'operator raft remove-peer'"
    )]
    Alive(String),
    /// It was asked to lead but does not.
    #[error("server {0} did not take over leadership within {HAND_OVER:?}")]
    NoHandOver(String),
    /// No address led into a cluster.
    #[error("{0}")]
    NotJoined(String),
    /// Too few servers answer to change anything.
    #[error("no quorum of servers answers: {0}")]
    NoQuorum(String),
    /// Consensus refused it.
    #[error(transparent)]
    Refused(#[from] MembershipError),
}

impl Server {
    /// Takes a server out of the group; only on the leader.
    ///
    /// # Errors
    /// There is none of that id, or it leads.
    pub async fn remove_server(&self, id: &str) -> Result<(), MembershipFailure> {
        let found = self.member(|one| one.member.id.to_string() == id);
        let found = found.ok_or_else(|| MembershipFailure::Unknown(id.to_owned()))?;
        if found.member.id == self.inner.consensus.id() {
            return Err(MembershipFailure::Leads(found.member.info.name));
        }
        self.take_out(found.member.id).await
    }

    async fn take_out(&self, id: ServerId) -> Result<(), MembershipFailure> {
        self.inner.consensus.remove_server(id).await.map_err(|error| match error {
            MembershipError::Unavailable | MembershipError::NotLeader { leader: None } => {
                MembershipFailure::NoQuorum(self.why_no_leader())
            }
            other => other.into(),
        })
    }

    /// Names the servers of the group that have shown nothing to get their certificate, as far as they answer.
    pub async fn without_proof(&self) -> Vec<String> {
        let (own, calls) = (self.inner.consensus.id(), &self.inner.calls);
        let members = self.inner.consensus.status().members;
        let others = members.into_iter().filter(|one| one.member.id != own);
        let looked = others.map(|one| async move {
            let address = calls.local.book.address_of(&one.member);
            let certificate = calls.certificate_of(&address).await?;
            certificate.unproven.then(|| format!("{} ({address})", one.member.info.name))
        });
        futures::future::join_all(looked).await.into_iter().flatten().collect()
    }

    /// Whether the group has a member with this id, and that member has the key with this fingerprint.
    pub async fn has_member_with_key(&self, id: raft::ServerId, key: [u8; 32]) -> bool {
        let (members, calls) = (self.inner.consensus.status().members, &self.inner.calls);
        let Some(one) = members.iter().find(|one| one.member.id == id) else { return false };
        calls.has_key(&calls.local.book.address_of(&one.member), key).await
    }

    /// Takes a server out that has failed and will not come back, by its name; one that nobody knows has left
    /// already. Only on the leader.
    ///
    /// # Errors
    /// It still answers.
    pub async fn force_leave(&self, name: &str) -> Result<(), MembershipFailure> {
        let suffix = format!(".{}", self.inner.region.as_str());
        let bare = name.strip_suffix(&suffix).unwrap_or(name);
        let own = self.inner.consensus.id();
        // A replaced server and the one that replaces it may share a name: the one that is silent is meant.
        let silent = |one: &MemberStatus| {
            one.member.id != own && one.last_contact.is_none_or(|ago| ago > ANSWERS_WITHIN)
        };
        let named = |one: &MemberStatus| one.member.info.name == bare;
        // Only an answer since the order shows that it runs: it may just have been stopped, or this leader may just have begun.
        let asked = tokio::time::Instant::now();
        let is_in_doubt = |one: &MemberStatus| {
            one.last_contact.is_none_or(|ago| ago > asked.elapsed() && ago <= ANSWERS_WITHIN)
        };
        while self.member(|one| named(one) && one.member.id != own && is_in_doubt(one)).is_some()
            && asked.elapsed() <= ANSWERS_WITHIN
        {
            tokio::time::sleep(LOOK).await;
        }
        match self.member(|one| named(one) && silent(one)) {
            Some(failed) => self.take_out(failed.member.id).await,
            None if self.member(named).is_some() => Err(MembershipFailure::Alive(bare.to_owned())),
            None => Ok(()),
        }
    }

    /// Hands leadership over and waits until it is; only on the leader.
    ///
    /// # Errors
    /// The other server has no vote, or does not take it.
    pub async fn transfer_leadership(&self, to: &str) -> Result<(), MembershipFailure> {
        let found = self.member(|one| one.member.id.to_string() == to);
        let found = found.ok_or_else(|| MembershipFailure::Unknown(to.to_owned()))?;
        self.inner.consensus.transfer_leadership(found.member.id).await?;
        let deadline = tokio::time::Instant::now() + HAND_OVER;
        while tokio::time::Instant::now() < deadline {
            let leader = self.inner.consensus.leadership().current().leader;
            if leader.is_some_and(|leader| leader.id == found.member.id) {
                return Ok(());
            }
            tokio::time::sleep(LOOK).await;
        }
        Err(MembershipFailure::NoHandOver(found.member.info.name))
    }

    /// Leaves the group for good, which then needs one server less to agree; a leader hands over first. The last one that has
    /// a vote stays a member. Call [`Self::shutdown`] next.
    pub async fn leave(&self) {
        // Nobody asks for this server to be taken in again.
        self.inner.joining.abort();
        let own = self.inner.consensus.id();
        let Some(other) = self.member(|one| one.voter && one.member.id != own) else { return };
        if self.inner.consensus.leadership().current().leading
            && let Err(error) = self.transfer_leadership(&other.member.id.to_string()).await
        {
            tracing::warn!(%error, "a leader leaves without a successor");
            return;
        }
        let asked = self.inner.calls.leader(PeerRequest::TakeOut(own.0));
        match tokio::time::timeout(TAKEN_OUT, asked).await {
            Ok(Ok(PeerResponse::Done)) => tracing::info!("this server has left the group"),
            Ok(Ok(PeerResponse::Refused(reason))) => {
                tracing::warn!(reason, "this server leaves, but stays a member of its group");
            }
            _ => tracing::warn!(
                "this server leaves, but stays a member of its group, since no leader answered: see 'nomadctl operator \
                 raft remove-peer'"
            ),
        }
    }

    /// Joins the clusters at these addresses and returns how many led to one that this server is part of.
    ///
    /// # Errors
    /// None did; the text says why for each.
    pub async fn join(&self, addresses: &[String]) -> Result<usize, MembershipFailure> {
        let mut joined = 0;
        let mut problems = Vec::new();
        for address in addresses {
            let this = &self.inner.calls.local.this;
            match join::at(&self.inner.consensus, &self.inner.calls, this, address).await {
                Ok(()) => joined += 1,
                Err(problem) => problems.push(format!("{address}: {problem}")),
            }
        }
        if joined == 0 { Err(MembershipFailure::NotJoined(problems.join("; "))) } else { Ok(joined) }
    }

    /// Whether the server at an address is a member of another cluster.
    pub async fn is_of_another_cluster(&self, address: &str) -> bool {
        join::is_apart(&self.inner.consensus, &self.inner.calls, address).await
    }

    fn member(&self, wanted: impl Fn(&MemberStatus) -> bool) -> Option<MemberStatus> {
        self.inner.consensus.status().members.into_iter().find(wanted)
    }

    /// Returns the id of this server in consensus.
    #[must_use]
    pub fn id(&self) -> ServerId {
        self.inner.consensus.id()
    }
}
