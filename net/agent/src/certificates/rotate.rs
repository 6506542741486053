//! Moving a region to another authority, step by step: what `nomadctl tls ca rotate` asks for.
//!
//! Limits: only the leader takes a step, one at a time; `pki::rollover` decides whether it may.

use std::collections::BTreeSet;
use std::time::{Duration, SystemTime};

use http_api::Rollover;
use model::NodeId;
use pki::rollover::{self, Stage, Step};
use server::Server;
use trust::{Authority, Trust, each, fingerprint};

/// Members that have not followed are named up to this number.
const NAMED: usize = 100;
/// The longest time for which a snapshot waits for a quorum in order to be recorded.
const QUORUM_WAIT: Duration = Duration::from_secs(5);
const NO_SERVER: &str = "this agent is not a server";

/// Returns the progress of the region's rollover, as the leader knows it.
pub(crate) async fn rollover(server: Option<&Server>) -> Result<Rollover, String> {
    let server = server.ok_or(NO_SERVER)?;
    let authority = authority_of(server)?;
    Ok(progress(server, authority.authorities().stage, &authority.bundle(), authority.revision).await)
}

/// Takes a step; `regardless` leaves those behind that have not followed the one before.
pub(crate) async fn step(
    trust: &Trust,
    server: Option<&Server>,
    step: Step,
    regardless: bool,
) -> Result<Rollover, String> {
    let server = server.ok_or(NO_SERVER)?;
    {
        let _one = trust.lock_rollover().await;
        authority_of(server)?;
        server.barrier(true).await.map_err(|_| "the cluster has no leader: ask again".to_owned())?;
        let authority = authority_of(server)?;
        let (_, behind) = members(server, authority.revision).await;
        let permitted = rollover::permit(authority.authorities().stage, step, &behind, regardless);
        permitted.map_err(|error| error.to_string())?;
        let next = authority.after(step, SystemTime::now()).map_err(|error| error.to_string())?;
        next.keep(&server.keyring()).map_err(|error| error.to_string())?;
        let stage = next.authorities().stage;
        tracing::info!(?stage, left_behind = behind.len(), "the region is moving to another CA");
        server.level_authority(next.revision).await;
        server.authority_changed();
    }
    rollover(Some(server)).await
}

/// Returns the revision of the CA, if this server leads and the CA waits for a snapshot.
pub(crate) fn awaiting_backup(server: &Server) -> Option<u64> {
    let authority = authority_of(server).ok()?;
    (authority.needs_backup && server.is_leader()).then_some(authority.revision)
}

/// Records that a snapshot has this revision of the CA. After a failure the condition stays until the next snapshot.
pub(crate) async fn record_backup(trust: &Trust, server: &Server, revision: u64) {
    let _lock = trust.lock_rollover().await;
    let has_quorum =
        tokio::time::timeout(QUORUM_WAIT, server.barrier(true)).await.is_ok_and(|passed| passed.is_ok());
    let saved = authority_of(server)
        .ok()
        .filter(|kept| has_quorum && server.is_leader() && kept.revision == revision);
    let Some(next) = saved.map(Authority::backed_up) else { return };

    if let Err(error) = next.keep(&server.keyring()) {
        tracing::warn!(%error, "cannot record that a snapshot has the new CA");
        return;
    }
    server.level_authority(next.revision).await;
    server.authority_changed();
}

fn authority_of(server: &Server) -> Result<Authority, String> {
    let authority = Authority::kept_in(&server.keyring()).map_err(|error| error.to_string())?;
    Ok(authority.ok_or("this server has no CA yet")?)
}

/// Returns the members' progress in following a revision of the authorities, which are given as PEM text.
pub(crate) async fn progress(server: &Server, stage: Stage, authorities: &str, revision: u64) -> Rollover {
    let (members, behind) = members(server, revision).await;
    let mut fingerprints = each(authorities).map(|one| fingerprint(&one));
    Rollover {
        stage,
        authority: fingerprints.next().unwrap_or_default(),
        other: fingerprints.next(),
        members,
        behind_count: behind.len(),
        behind: behind.into_iter().take(NAMED).collect(),
    }
}

/// Returns the number of members and those that have not followed, each with the reason.
async fn members(server: &Server, revision: u64) -> (usize, Vec<String>) {
    let mut behind = Vec::new();
    let own = server.standing();
    let others = server.standings().await;
    let mut servers = 1;
    let (mut followed, mut reasons): (BTreeSet<NodeId>, Vec<(NodeId, String)>) = Default::default();
    let follows = |standing: &server::RotationProgress| standing.follows && standing.revision == revision;
    if !follows(&own) {
        behind.push("this server".to_owned());
    }
    for (member, standing) in others {
        servers += 1;
        match standing {
            Some(standing) => {
                if !follows(&standing) {
                    behind.push(format!("server {}", member.info.name));
                }
                if standing.revision == revision {
                    followed.extend(standing.clients);
                    reasons.extend(standing.behind);
                }
            }
            None => behind
                .push(format!("server {} (it does not answer, or its version is older)", member.info.name)),
        }
    }
    if own.revision == revision {
        followed.extend(own.clients);
        reasons.extend(own.behind);
    }
    let state = server.snapshot();
    for node in state.nodes().filter(|node| !followed.contains(&node.id)) {
        let reason = reasons.iter().find(|(id, _)| *id == node.id).map(|(_, reason)| reason.as_str());
        let reason = reason.unwrap_or(match node.status {
            model::NodeStatus::Ready | model::NodeStatus::Init => "not yet",
            model::NodeStatus::Down | model::NodeStatus::Disconnected => "it is down",
        });
        behind.push(format!("client {} ({reason})", node.name));
    }
    (servers + state.nodes().count(), behind)
}
