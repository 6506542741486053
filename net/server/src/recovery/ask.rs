//! Asking whether servers that are to be given up are really gone.
//!
//! Limits: all are asked at once, for [`LIMIT`] at most.

use std::time::Duration;

use futures::future::join_all;
use raft::Member;
use wire::endpoint::DialError;
use wire::{Connection, Endpoint, Expect, Region, with_causes};

use super::Recovery;
use crate::protocol::{Introduction, PEER_FRAME, PeerRequest, PeerResponse};

/// The timeout for a server's answer.
const LIMIT: Duration = Duration::from_secs(4);

/// The result of probing the address of a server.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ProbeResult {
    /// Nothing.
    Nothing,
    /// The server itself, whose log ends with this entry; 0 where it does not say so.
    Itself(u64),
    /// A new server that waits for a cluster.
    NewServer,
    /// Another server of the same cluster, which has a leader or may get one without this server.
    Successor(String),
    /// Something that did not say who it is, and why.
    Unknown(String),
}

/// Another server of the group, and what answers at its address.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AskedPeer {
    /// The server.
    pub member: Member,
    /// The result of probing its address.
    pub found: ProbeResult,
}

impl Recovery {
    /// Looks what answers at the addresses of all other servers of the group, the kept ones first.
    pub async fn look_around(&self, endpoint: &Endpoint, region: &Region) -> Vec<AskedPeer> {
        let others = self.kept.iter().chain(&self.dropped).map(|one| &one.member);
        let others = others.filter(|member| member.id != self.this.id);
        let asked = others.map(|member| async move {
            let found = tokio::time::timeout(LIMIT, self.ask(endpoint, region, member)).await;
            AskedPeer { member: member.clone(), found: found.unwrap_or(ProbeResult::Nothing) }
        });
        join_all(asked).await
    }

    /// Says why the cluster must not be recovered while this is found; none if nothing speaks against it.
    #[must_use]
    pub fn objection(&self, peers: &[AskedPeer]) -> Option<String> {
        let is_dropped = |member: &Member| self.dropped.iter().any(|one| one.member.id == member.id);
        let at = |member: &Member| format!("{} ({})", member.info.name, member.info.address);
        for AskedPeer { member, found } in peers {
            match found {
                ProbeResult::Successor(name) => {
                    return Some(format!(
                        "the cluster lives: {name} answers at {}, and joined it after this server was stopped. Start the \
                         agent of this server",
                        member.info.address
                    ));
                }
                ProbeResult::Unknown(reason) if is_dropped(member) => {
                    return Some(format!(
                        "something answers where {} was, and does not say who it is: {reason}",
                        at(member)
                    ));
                }
                ProbeResult::Nothing
                | ProbeResult::Itself(_)
                | ProbeResult::NewServer
                | ProbeResult::Unknown(_) => {}
            }
        }
        let is_alive =
            |one: &&AskedPeer| matches!(one.found, ProbeResult::Itself(_)) && self.voted(&one.member);
        let alive: Vec<&Member> = peers.iter().filter(is_alive).map(|one| &one.member).collect();
        let names = |all: &[&Member]| all.iter().map(|member| at(member)).collect::<Vec<_>>().join(", ");
        if alive.len() + usize::from(self.voted(&self.this)) > self.voting.len() / 2 {
            return Some(format!(
                "there is nothing to recover: {} answer, and with this server they are a majority. Start its agent",
                names(&alive)
            ));
        }
        let given_up: Vec<&Member> = alive.into_iter().filter(|member| is_dropped(member)).collect();
        let first = given_up.first()?;
        Some(format!(
            "{} would be given up, but answers. Keep it with -keep={}, and run this command on it, too; or stop its agent",
            names(&given_up),
            first.info.name
        ))
    }

    async fn ask(&self, endpoint: &Endpoint, region: &Region, member: &Member) -> ProbeResult {
        let Ok(addr) = wire::resolve(&member.info.address).await else { return ProbeResult::Nothing };
        let dialled = endpoint.dial(addr, &Expect::server(region.clone())).await;
        let connection: Connection<wire::Peer> = match dialled {
            Ok(connection) => connection,
            Err(DialError::NoAnswer { .. } | DialError::Unreachable { .. } | DialError::Address { .. }) => {
                return ProbeResult::Nothing;
            }
            Err(error) => return ProbeResult::Unknown(with_causes(&error)),
        };
        let hello = PeerRequest::Hello(Introduction::of_member(&self.this));
        let answer = wire::frame::call(&connection, &hello, PEER_FRAME).await;
        connection.close("that was all");
        match answer {
            Ok(PeerResponse::Hello { this, .. }) if this.id == member.id.0 => {
                ProbeResult::Itself(this.last_log)
            }
            Ok(PeerResponse::Hello { this, .. }) if !this.founded => ProbeResult::NewServer,
            Ok(PeerResponse::Hello { this, known }) => {
                let is_ours = |id| self.kept.iter().chain(&self.dropped).any(|one| one.member.id.0 == id);
                if known.iter().any(|one| is_ours(one.id)) {
                    ProbeResult::Successor(this.name)
                } else {
                    ProbeResult::Unknown(format!("{} belongs to another cluster", this.name))
                }
            }
            Ok(_) => ProbeResult::Unknown("it gave an unexpected answer".to_owned()),
            Err(error) => ProbeResult::Unknown(with_causes(&error)),
        }
    }
}
