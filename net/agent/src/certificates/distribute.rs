//! Distribution of certificates: a server keeps its own and those of its connected clients in line with the authority of
//! their region.
//!
//! ```text
//!  keyring ── authority ──▶ server ── certificate for its key, authorities ──▶ client ── uses them for new connections
//! ```
//! Purpose: certificates are renewed in time, and follow a change of the authority, while connections go on.
//! Limits: only members that the state knows get anything. A look every [`LOOK`], every [`BUSY`] while the region moves to another
//! authority; [`AT_ONCE`] clients at a time.

use std::collections::HashMap;
use std::collections::hash_map::Entry;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use futures::StreamExt as _;
use http_api::{Membership as Order, forward};
use model::NodeId;
use pki::rollover::{Holding, Lack};
use server::{ConnectedClient, RotationProgress, Server};
use trust::{Authority, CertificateError, Trust, fingerprint, holding};
use wire::Role;
use wire::ca::CertInfo;

use super::exchange::{self, Failure, MEMBERSHIP};

/// Time between two looks.
const LOOK: Duration = Duration::from_secs(60);
/// The same while the region moves to another authority.
const BUSY: Duration = Duration::from_secs(1);
/// Clients that are given something at a time.
pub(crate) const AT_ONCE: usize = 32;
const NO_BACKUP: &str = "no snapshot has the new CA, so a restore on new servers would lock out all clients";

/// The certificate state of a client on its current connection.
struct ClientCertificate {
    number: u64,
    /// The certificate that it holds now; its connection may show an older one.
    holding: Holding,
    /// The revision that it was last asked to follow, and why it did not.
    refused: Option<(u64, String)>,
}

/// Keeps the certificates of members current for as long as the agent runs.
pub(crate) async fn run(trust: Arc<Trust>, server: Server) {
    let mut given = HashMap::new();
    let mut news = server.authority_news();
    loop {
        news.mark_unchanged();
        if let Some(saved) = server.restored_authority()
            && let Err(error) = take_back(&server, &saved)
        {
            tracing::error!(%error, "the CA of the restored snapshot cannot be used");
        }
        let authority = Authority::kept_in(&server.keyring());
        let failure = authority.as_ref().err().map(|error| format!("no certificate can be renewed: {error}"));
        server.conditions().report(model::ConditionKind::Certificate, "ca", failure);
        let is_due = server.is_leader() && matches!(&authority, Ok(Some(kept)) if kept.needs_backup);
        server.conditions().report(model::ConditionKind::Backup, "ca", is_due.then_some(NO_BACKUP));
        let is_busy = match authority {
            Ok(Some(authority)) => tend(&trust, &server, &authority, &mut given).await,
            Ok(None) | Err(_) => false,
        };
        tokio::select! {
            () = tokio::time::sleep(if is_busy { BUSY } else { LOOK }) => {}
            // The sender lives in the server.
            _ = news.changed() => {}
        }
    }
}

/// Moves the region to the authority out of a saved state: the clients of the cluster that was saved know no other one.
fn take_back(server: &Server, saved: &[u8]) -> Result<(), CertificateError> {
    let saved = Authority::read(saved)?;
    let next = match Authority::kept_in(&server.keyring())? {
        Some(present) if present.follows_on(&saved) => return Ok(()),
        Some(present) => present.replaced_by(saved.into_signing(), SystemTime::now())?,
        None => saved,
    };
    tracing::info!(
        authority = fingerprint(&next.bundle()),
        "the region goes back to the CA of the restored snapshot; 'nomadctl tls ca rotate' stops trusting the other one"
    );
    next.keep(&server.keyring())
}

/// Gives this server and its clients what they lack; tells whether the region is on its way to another authority.
async fn tend(
    trust: &Trust,
    server: &Server,
    authority: &Authority,
    given: &mut HashMap<NodeId, ClientCertificate>,
) -> bool {
    let authorities = authority.authorities();
    let is_moving = authorities.other.is_some();
    let is_in_group = server.view().status.members.iter().any(|one| one.member.id == server.id());
    let follows = trust.follow(authority, is_in_group);
    let clients = server.connected_clients();
    let numbers: HashMap<NodeId, u64> = clients.iter().map(|one| (one.node, one.number)).collect();
    given.retain(|node, one| numbers.get(node) == Some(&one.number));
    let mut standing =
        RotationProgress { revision: authority.revision, follows, ..RotationProgress::default() };
    // Before the first change of authority there is nothing else that clients could trust.
    let trusts = if authority.revision == 0 { authority.bundle() } else { String::new() };
    let (state, now) = (server.snapshot(), SystemTime::now().into());
    let mut lacking = Vec::new();
    // An agent that is a server as well sees to itself.
    let (servers, clients): (Vec<_>, Vec<_>) =
        clients.into_iter().partition(|client| client.connection.peer().role == Role::Server);
    standing.clients.extend(servers.iter().map(|client| client.node));
    for client in clients {
        let one = match given.entry(client.node) {
            Entry::Occupied(known) => known.into_mut(),
            Entry::Vacant(new) => {
                let Some(shown) = client.connection.certificate() else { continue };
                let holding = holding(&shown, &trusts);
                new.insert(ClientCertificate { number: client.number, holding, refused: None })
            }
        };
        let is_member = state.node(client.node).is_some();
        match (authorities.lack(&one.holding, is_member, now), &one.refused) {
            (None, _) => standing.clients.push(client.node),
            (Some(_), Some((revision, why))) if *revision == authority.revision => {
                standing.behind.push((client.node, why.clone()));
            }
            (Some(lack), _) => lacking.push((client, lack)),
        }
    }
    server.change_standing(|told| *told = standing);
    let handed = lacking.into_iter().map(|(client, lack)| async move {
        let done = hand(authority, &client, lack).await;
        (client.node, done)
    });
    let mut handed = futures::stream::iter(handed).buffer_unordered(AT_ONCE);
    while let Some((node, done)) = handed.next().await {
        let Some(one) = given.get_mut(&node) else { continue };
        match done {
            Ok(certificate) => {
                let before = certificate.map(|new| holding(&new, &authority.bundle()));
                one.holding = before
                    .unwrap_or_else(|| Holding { trusts: authorities.trusted(), ..one.holding.clone() });
                server.change_standing(|told| told.clients.push(node));
            }
            Err(Failure { why, for_good }) => {
                tracing::debug!(%node, why, "a client does not follow the CA of its region");
                one.refused = for_good.then(|| (authority.revision, why.clone()));
                server.change_standing(|told| told.behind.push((node, why)));
            }
        }
    }
    if authority.revision > 0 && server.is_leader() {
        server.level_authority(authority.revision).await;
    }
    is_moving
}

/// Gives a client what it lacks; returns its new certificate, if that was it.
async fn hand(
    authority: &Authority,
    client: &ConnectedClient,
    lack: Lack,
) -> Result<Option<CertInfo>, Failure> {
    let certificate = match lack {
        Lack::Trust => None,
        Lack::Certificate => {
            let presented =
                client.connection.presented().ok_or_else(|| Failure::now("it has shown no certificate"))?;
            Some(authority.renew(&presented, SystemTime::now()).map_err(Failure::now)?)
        }
    };
    let order = Order { authorities: authority.bundle(), certificate };
    let request = exchange::put(MEMBERSHIP, &order)?;
    exchange::answer(forward::pass_on(&client.connection, request)).await?;
    Ok(order.certificate.and_then(|new| CertInfo::from_pem(&new).ok()))
}
