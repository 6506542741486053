//! Spreading a new authority among agents with `tls` blocks, once `tls ca rotate -dir` has changed the first server's files.
//!
//! ```text
//!  files ──▶ the server with the key ── announces ──▶ other servers ── announce ──▶ their clients
//!                     ▲───────────────── each asks for a certificate of the new authority ──╯
//! ```
//! Limits: an announcement proves nothing. It makes an agent ask, or drop the authority that it has moved away from. Nothing is
//! announced in a region that never moved this way. A look every [`LOOK`].

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt as _;
use http::StatusCode;
use http_api::cluster::Cluster as _;
use http_api::{ApiError, Membership, Rollover, forward};
use model::NodeId;
use pki::rollover::Stage;
use server::{ConnectedClient, RotationProgress, Server};
use trust::authority_folder::link_to;
use trust::each;
use wire::ca::CertInfo;
use wire::{Role, with_causes};

use crate::backend::AgentBackend;
use crate::certificates::distribute::AT_ONCE;
use crate::certificates::exchange::{self, Failure, MEMBERSHIP};
use crate::certificates::rotate;
use crate::host::tls_files::{Files, TlsFilesError};

/// Time between two looks at the files and at the members.
const LOOK: Duration = Duration::from_secs(2);

/// The members' answers to one set of authorities.
#[derive(Default)]
struct Answers {
    authorities: String,
    /// Servers that have followed.
    servers: Vec<u64>,
    /// Clients, each with the number of the connection on which it was asked.
    clients: BTreeMap<NodeId, (u64, Result<String, Failure>)>,
}

/// Announces the authorities of this server to those that have not followed, for as long as the agent runs.
pub(crate) async fn run(backend: Arc<AgentBackend>, server: Server) {
    let mut answers = Answers::default();
    loop {
        tokio::time::sleep(LOOK).await;
        let config = backend.reload.in_force(&backend.config);
        let Ok(files) = Files::read(&config.tls) else { continue };
        let (authorities, key_file) = (files.authorities(), config.tls.ca_key_file.as_str());
        let is_source = !key_file.is_empty() && link_to(&authorities, Path::new(key_file)).is_some();
        if !files.has_moved() {
            if is_source {
                announce_here(&backend, authorities);
            }
            continue;
        }
        if answers.authorities != authorities {
            if let Err(error) = backend.reload.use_certificates(&config) {
                tracing::warn!(error = with_causes(&error), "the new CA cannot be used");
                continue;
            }
            answers = Answers { authorities, ..Answers::default() };
        }
        if is_source {
            tell_servers(&backend, &server, &mut answers).await;
        }
        tell_clients(&server, &mut answers).await;
    }
}

async fn tell_servers(backend: &AgentBackend, server: &Server, answers: &mut Answers) {
    let order = Membership { authorities: answers.authorities.clone(), certificate: None };
    for other in backend.servers() {
        if other.number == server.id().0 || answers.servers.contains(&other.number) {
            continue;
        }
        let Ok(request) = exchange::put(MEMBERSHIP, &order) else { return };
        match exchange::answer(backend.pass_to(&other.address, request)).await {
            Ok(_) => answers.servers.push(other.number),
            Err(Failure { why, for_good: true }) => {
                tracing::warn!(why, "server {} does not follow the new CA", other.name)
            }
            Err(Failure { why, for_good: false }) => {
                tracing::debug!(why, "server {} has yet to follow the new CA", other.name)
            }
        }
    }
}

async fn tell_clients(server: &Server, answers: &mut Answers) {
    let order = &Membership { authorities: answers.authorities.clone(), certificate: None };
    let mut standing = RotationProgress {
        revision: revision(&order.authorities),
        follows: true,
        ..RotationProgress::default()
    };
    let (mut before, mut waiting) = (std::mem::take(&mut answers.clients), Vec::new());
    for client in server.connected_clients() {
        let known = before.remove(&client.node).filter(|(number, answer)| {
            *number == client.number && answer.as_ref().err().is_none_or(|failure| failure.for_good)
        });
        if client.connection.peer().role == Role::Server {
            // An agent that is a server as well counts as that.
            standing.clients.push(client.node);
        } else if let Some(known) = known {
            answers.clients.insert(client.node, known);
        } else {
            waiting.push(client);
        }
    }
    let told = waiting.into_iter().map(|client| async move {
        let answer = tell(&client, order).await;
        (client.node, (client.number, answer))
    });
    let mut told = futures::stream::iter(told).buffer_unordered(AT_ONCE);
    while let Some((node, answer)) = told.next().await {
        answers.clients.insert(node, answer);
    }
    for (node, (_, answer)) in &answers.clients {
        match answer {
            Ok(_) => standing.clients.push(*node),
            Err(failure) => standing.behind.push((*node, failure.why.clone())),
        }
    }
    server.change_standing(|told| *told = standing);
}

async fn tell(client: &ConnectedClient, order: &Membership) -> Result<String, Failure> {
    let request = exchange::put(MEMBERSHIP, order)?;
    exchange::answer(forward::pass_on(&client.connection, request)).await
}

/// A number by which servers see whether they trust the same authorities.
fn revision(authorities: &str) -> u64 {
    let keys =
        each(authorities).filter_map(|one| CertInfo::from_pem(&one).ok()).flat_map(|one| one.key_fingerprint);
    keys.fold(0_u64, |all, byte| all.wrapping_mul(257).wrapping_add(u64::from(byte)))
}

/// Has this agent ask for a certificate of the first of these authorities.
fn announce_here(backend: &AgentBackend, authorities: String) {
    let wanted = Some(authorities);
    backend.announced.send_if_modified(|now| std::mem::replace(now, wanted.clone()) != wanted);
}

/// Hears what a server of the region announces; succeeds once this agent has followed.
pub(crate) fn hear(backend: &AgentBackend, announced: &str) -> Result<(), ApiError> {
    let config = backend.reload.in_force(&backend.config);
    let files = Files::read(&config.tls)?;
    let authorities: String = each(announced).collect();
    let is_known = authorities == files.authorities();
    if !is_known && !config.tls.ca_key_file.is_empty() {
        return Err(ApiError::bad_request(TlsFilesError::HasCaKey.to_string()));
    }
    if files.is_finished_by(&authorities) {
        files.trust(&config.tls, &authorities)?;
        tracing::info!("this agent no longer trusts the old CA of its region");
    } else if !(is_known && files.has_moved()) {
        announce_here(backend, authorities);
        return Err(ApiError::new(
            StatusCode::SERVICE_UNAVAILABLE,
            "not yet; its log says why if that lasts",
        ));
    }
    backend.announced.send_replace(None);
    backend.reload.use_certificates(&config).map_err(|error| ApiError::internal(with_causes(&error)))
}

/// Returns the region's progress in adopting the authorities of this server.
pub(crate) async fn progress(backend: &AgentBackend) -> Result<Rollover, ApiError> {
    let files = Files::read(&backend.reload.in_force(&backend.config).tls)?;
    let authorities = files.authorities();
    let is_moving = files.has_moved() && each(&authorities).count() > 1;
    let stage = if is_moving { Stage::Replacing } else { Stage::Settled };
    let seen = rotate::progress(backend.server()?, stage, &authorities, revision(&authorities)).await;
    // Where nothing was announced, nobody has to follow.
    Ok(if files.has_moved() { seen } else { Rollover { behind: Vec::new(), behind_count: 0, ..seen } })
}
