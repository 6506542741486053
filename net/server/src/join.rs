//! Finding the other servers: founding a cluster together, or joining one that is there.
//!
//! ```text
//!  nobody known ── all expected servers answered, none founded ──▶ the one with the lowest id founds
//!       │
//!       └── an answer comes from a founded cluster ──▶ ask its leader to take us in ──▶ member
//!
//!  without a certificate of the region ── waits until there is one
//!
//!  member ── no leader is heard of for long: the others took us out, or moved ──▶ look for them, ask to be let in
//! ```

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use futures::future::join_all;
use raft::{Consensus, Member, MemberStatus, MembershipError, NodeInfo, Role, ServerId};
use tokio::sync::watch;
use tokio::time::Instant;

use crate::config::ServerConfig;
use crate::leader_call::Calls;
use crate::peers::too_old;
use crate::protocol::{Introduction, PeerRequest, PeerResponse};
use crate::search;

/// Time between two looks while the cluster is being founded.
const LOOK: Duration = Duration::from_millis(200);
/// The delay before unresponsive servers, which may just be starting, are logged; the message repeats every `TOLD_AGAIN`.
const UNTOLD: Duration = Duration::from_secs(3);
const TOLD_AGAIN: Duration = Duration::from_secs(60);
/// Time between two looks of a member whether it still is one.
const STAY_LOOK: Duration = Duration::from_secs(1);

/// The candidate addresses of other servers of the region.
pub(crate) struct Seeds {
    /// Addresses of the configuration.
    pub(crate) configured: Vec<String>,
    /// Addresses that gossip has learned.
    pub(crate) others: watch::Receiver<Vec<String>>,
}

impl Seeds {
    pub(crate) fn of(config: &ServerConfig) -> Self {
        Self { configured: config.join.clone(), others: config.others.clone() }
    }

    /// All of them but this server's own. A name stands for all its addresses: it may be that of all servers together.
    pub(crate) async fn addresses(&self, own: &str) -> Vec<String> {
        let mut all: Vec<String> = self.others.borrow().clone();
        let found = self.configured.iter().cloned().map(|name| async move {
            match wire::resolve_all(&name).await {
                Ok(found) => found.iter().map(SocketAddr::to_string).collect(),
                // Whoever tries to reach it learns why.
                Err(_) => vec![name],
            }
        });
        all.extend(join_all(found).await.into_iter().flatten());
        all.retain(|address| address != own);
        all.sort();
        all.dedup();
        all
    }
}

/// Founds a cluster or joins one once others can know this server, and stays in it.
pub(crate) async fn run(
    consensus: Consensus,
    calls: Calls,
    seeds: Seeds,
    mut trusted: watch::Receiver<bool>,
) {
    let this = calls.local.this.clone();
    // Whoever could say it is gone with the agent.
    let _ = trusted.wait_for(|trusted| *trusted).await;
    if consensus.status().members.is_empty() {
        enter(&consensus, &calls, &this, &seeds).await;
    } else {
        announce(&calls, &seeds).await;
    }
    loop {
        tokio::time::sleep(STAY_LOOK).await;
        // One whose disk is full could not follow the others.
        let takes_part = consensus.status().role != Role::Stopped;
        if takes_part && calls.is_cut_off() {
            announce(&calls, &seeds).await;
        }
    }
}

/// Founds a cluster or joins one; returns when this server is a member.
async fn enter(consensus: &Consensus, calls: &Calls, this: &Introduction, seeds: &Seeds) {
    if this.expect == 1 && seeds.configured.is_empty() {
        found(consensus, vec![this.clone()]).await;
        return;
    }
    let mut known = BTreeMap::from([(this.id, this.clone())]);
    let mut tell_at = Instant::now() + UNTOLD;
    loop {
        let tells = Instant::now() >= tell_at;
        if is_member(consensus, this) {
            return;
        }
        let mut founded = false;
        let hello = &PeerRequest::Hello(this.clone());
        let ask = |address: String| async move {
            let answer = calls.peer(&address, hello).await;
            (address, answer)
        };
        for (address, answer) in join_all(seeds.addresses(&this.address).await.into_iter().map(ask)).await {
            match answer {
                Ok(PeerResponse::Hello { this: other, known: members }) => {
                    founded |= other.founded;
                    if other.founded {
                        try_join(calls, this, &members, tells).await;
                    } else if other.expect == this.expect {
                        // A server whose data was removed has another id now.
                        known.retain(|_, earlier| earlier.address != other.address);
                        known.insert(other.id, other);
                    } else if this.expect > 0 && other.expect > 0 {
                        tracing::warn!(
                            address,
                            theirs = other.expect,
                            ours = this.expect,
                            "bootstrap_expect differs"
                        );
                    }
                }
                Ok(_) => tracing::warn!(address, "what answers there is not a server that can be joined"),
                // An address of another region is one for gossip; this region is founded without it.
                Err(error) if tells => tracing::warn!(address, error, "cannot join"),
                Err(_) => {}
            }
        }
        if tells {
            tell_at = Instant::now() + TOLD_AGAIN;
        }
        known.retain(|_, other| {
            let understood = calls.local.understands(other);
            if tells && !understood {
                tracing::warn!(
                    name = other.name,
                    address = other.address,
                    "no cluster is founded with this server: its gossip key (server.encrypt) differs"
                );
            }
            understood
        });
        let first = known.keys().next() == Some(&this.id);
        if !founded && this.expect > 0 && known.len() >= this.expect && first {
            found(consensus, known.values().take(this.expect).cloned().collect()).await;
        }
        tokio::time::sleep(LOOK).await;
    }
}

fn is_member(consensus: &Consensus, this: &Introduction) -> bool {
    consensus.status().members.iter().any(|one| one.member.id.0 == this.id && one.voter)
}

async fn found(consensus: &Consensus, servers: Vec<Introduction>) {
    let members = servers.into_iter().map(member).collect();
    match consensus.initialize(members).await {
        Ok(()) => tracing::info!("cluster founded"),
        Err(MembershipError::AlreadyInitialized) => {}
        Err(error) => tracing::error!(%error, "the cluster could not be founded"),
    }
}

pub(crate) fn member(server: Introduction) -> Member {
    let info = NodeInfo { name: server.name, address: server.address, http_address: server.http_address };
    Member { id: ServerId(server.id), info }
}

/// Asks the members of a cluster, one after another, until the leader takes this server in.
async fn try_join(calls: &Calls, this: &Introduction, members: &[Introduction], tells: bool) {
    for member in members {
        match calls.peer(&member.address, &PeerRequest::Join(this.clone())).await {
            Ok(PeerResponse::Done) => return,
            Ok(PeerResponse::Refused(reason)) if tells => {
                tracing::warn!(reason, "the cluster refused this server");
            }
            Ok(_) | Err(_) => {}
        }
    }
}

/// Tells the cluster this server's addresses after a restart or a silence: they may have changed, and the others may have
/// moved or taken this server out meanwhile. Tries until the leader has taken note.
async fn announce(calls: &Calls, seeds: &Seeds) {
    let told = async {
        while !matches!(calls.leader(calls.local.join_request()).await, Ok(PeerResponse::Done)) {
            tokio::time::sleep(LOOK).await;
        }
    };
    tokio::select! {
        () = told => {}
        () = search::run(calls, seeds) => {}
    }
}

/// Whether two groups have a server in common.
fn overlap(own: &[MemberStatus], other: &[Introduction]) -> bool {
    own.iter().any(|one| other.iter().any(|other| other.id == one.member.id.0))
}

/// Whether this server and the one at `address` have each founded or joined a cluster, and not the same.
pub(crate) async fn is_apart(consensus: &Consensus, calls: &Calls, address: &str) -> bool {
    let hello = calls.peer(address, &PeerRequest::Hello(calls.local.this.clone())).await;
    let Ok(PeerResponse::Hello { this: other, known }) = hello else { return false };
    let own = consensus.status().members;
    other.founded && !own.is_empty() && !overlap(&own, &known)
}

/// Joins the cluster that the server at `address` belongs to.
pub(crate) async fn at(
    consensus: &Consensus,
    calls: &Calls,
    this: &Introduction,
    address: &str,
) -> Result<(), String> {
    let hello = calls.peer(address, &PeerRequest::Hello(this.clone())).await?;
    let PeerResponse::Hello { this: other, known } = hello else {
        return Err("it gave an unexpected answer".to_owned());
    };
    let own = consensus.status().members;
    if !other.founded {
        // One that belongs nowhere asks to be let in as soon as it has heard of this cluster.
        // Two that expect the same number found their cluster once gossip has brought all together.
        let will_join = !own.is_empty() || (this.expect > 1 && this.expect == other.expect);
        return if will_join { Ok(()) } else { Err("it belongs to no cluster yet".to_owned()) };
    }
    if let Some(reason) = too_old(this, other.used) {
        return Err(reason);
    }
    let is_here = overlap(&own, &known);
    if !own.is_empty() && !is_here {
        return Err("it belongs to another cluster, and two clusters cannot become one".to_owned());
    }
    let mut problem = "its cluster has no leader".to_owned();
    for member in &known {
        match calls.peer(&member.address, &calls.local.join_request()).await {
            Ok(PeerResponse::Done) => return Ok(()),
            Ok(PeerResponse::Refused(reason)) => problem = reason,
            Ok(_) => {}
            Err(error) => problem = error,
        }
    }
    if is_here {
        // This server's own group: with one that has moved it may have the majority to elect a leader.
        calls.local.book.name(address);
        if let Ok(PeerResponse::Done) = calls.leader(calls.local.join_request()).await {
            return Ok(());
        }
    }
    Err(problem)
}
