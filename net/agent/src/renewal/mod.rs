//! Renewal of the certificate in `tls.cert_file`, by the server that has the authority's key in `tls.ca_key_file`.
//!
//! After two thirds of the certificate's life the agent asks the servers of its region, writes the answer to the file and uses
//! it. Key, names and lifetime stay. It also asks when a server says that the region has a new authority (`spread`), and trusts
//! that one if its present authority has vouched for it ([`Files`]).
//! Limits: certificates of other authorities, and files that cannot be written, are left to the warnings of `expiry`.

pub(crate) mod spread;

use std::fs;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use agent_config::AgentConfig;
use http::StatusCode;
use http_api::cluster::Cluster as _;
use http_api::{ApiError, Renewal};
use model::{CLOCK_SKEW, ConditionKind, Timestamp};
use wire::ca::{CertInfo, Presented};
use wire::{Expect, PeerIdentity, Role, Target, with_causes};

use crate::backend::AgentBackend;
use crate::certificates::exchange::{self, Failure};
use crate::error::AgentError;
use crate::host::tls_files::{Files, TlsFilesError};

/// Time between two looks at the certificate, and the longest between two attempts.
const LOOK: Duration = Duration::from_hours(1);
/// The longest between two attempts while the region waits for this agent.
const AWAITED: Duration = Duration::from_secs(30);
/// Time after the first attempt that fails; it doubles.
const FIRST_PAUSE: Duration = Duration::from_millis(500);

/// Renews the certificate whenever it is due or the region has a new authority, for as long as the agent runs.
pub(crate) async fn run(backend: Arc<AgentBackend>) {
    let mut pause = FIRST_PAUSE;
    let mut announced = backend.announced.subscribe();
    loop {
        let config = backend.reload.in_force(&backend.config);
        let wanted: Option<String> = announced.borrow_and_update().clone();
        let mut is_done = true;
        if let Some(wanted) = wanted.as_deref() {
            is_done = renew(&backend, &config, Some(wanted)).await;
            if is_done {
                backend
                    .announced
                    .send_if_modified(|now| now.take_if(|text| text.as_str() == wanted).is_some());
            }
        }
        // What a server has announced in vain must not keep the certificate from being renewed.
        go_back_if_misdated(&backend, &config);
        if is_due(&config.tls.cert_file) {
            is_done &= renew_itself(&backend, &config) || renew(&backend, &config, None).await;
        }
        let failure = is_due(&config.tls.cert_file).then(|| {
            format!("the certificate in {} is in the last third of its life or not valid yet, and was not renewed", config.tls.cert_file)
        });
        backend.report(ConditionKind::Certificate, "own", failure);
        let wait = if is_done { LOOK } else { pause };
        let longest = if wanted.is_some() { AWAITED } else { LOOK };
        pause = if is_done { FIRST_PAUSE } else { (pause * 2).min(longest) };
        tokio::select! {
            () = sleep_unless_date_jumps(wait) => {}
            // The sender lives in the backend.
            _ = announced.changed() => {}
        }
    }
}

async fn sleep_unless_date_jumps(wait: Duration) {
    const STEP: Duration = Duration::from_secs(5);
    let (date, start) = (SystemTime::now(), tokio::time::Instant::now());
    let is_steady =
        || Timestamp::from(date + start.elapsed()).distance(SystemTime::now().into()) <= CLOCK_SKEW;
    while start.elapsed() < wait && is_steady() {
        tokio::time::sleep(STEP.min(wait.saturating_sub(start.elapsed()))).await;
    }
}

/// Returns where the certificate before the last renewal is kept.
fn previous_file(config: &AgentConfig) -> String {
    format!("{}.previous", config.tls.cert_file)
}

/// Takes the previous certificate if only that one is valid. With the other, this agent could not even ask for a new one.
fn go_back_if_misdated(backend: &AgentBackend, config: &AgentConfig) {
    let now = SystemTime::now().into();
    let is_misdated =
        holding(&config.tls.cert_file).is_some_and(|held| !(held.begins..held.ends).contains(&now));
    if is_misdated
        && let Ok(previous) = fs::read_to_string(previous_file(config))
        && install(backend, config, &previous, None).is_ok()
    {
        tracing::warn!(
            "the certificate of this agent is not valid at the present date: it uses its previous one again"
        );
    }
}

/// A server with the CA's key needs no connection, which a certificate that is not valid yet would not get it.
fn renew_itself(backend: &AgentBackend, config: &AgentConfig) -> bool {
    let renewed = || {
        holding(&config.tls.cert_file).filter(|held| held.begins > SystemTime::now().into())?;
        let own = Presented::own(&fs::read_to_string(&config.tls.cert_file).ok()?).ok()?;
        install(backend, config, &backend.new_hosts().ok()?.renew(&own).ok()?, None).ok()
    };
    renewed()
        .inspect(|()| tracing::info!("the certificate of this server was not valid yet: it has a new one"))
        .is_some()
}

fn holding(file: &str) -> Option<pki::rollover::Holding> {
    Some(trust::holding(&CertInfo::from_pem(&fs::read_to_string(file).ok()?).ok()?, ""))
}

fn is_due(file: &str) -> bool {
    holding(file).is_some_and(|held| held.is_due(SystemTime::now().into()))
}

/// Asks one server after the other for a certificate, of the first of the `wanted` authorities if there are any; tells whether
/// there is no need to ask again soon.
async fn renew(backend: &AgentBackend, config: &AgentConfig, wanted: Option<&str>) -> bool {
    let (member, servers) = match (&backend.server, backend.local.get()) {
        (Some(server), _) => {
            (Renewal::Server(server.id().0), backend.servers().into_iter().map(|one| one.address).collect())
        }
        (None, Some(client)) => {
            let node = client.node();
            (Renewal::Client { node: node.id, secret: node.secret }, backend.known_servers())
        }
        (None, None) => return false,
    };
    for address in servers {
        let certificate = match ask(backend, &address, &member).await {
            Ok(certificate) => certificate,
            Err(Failure { why: reason, .. }) => {
                tracing::debug!(address, reason, "a server does not renew the certificate of this agent");
                continue;
            }
        };
        let file = &config.tls.cert_file;
        match install(backend, config, &certificate, wanted).map_err(|error| with_causes(&error)) {
            Ok(()) => tracing::info!(file, "this agent has got a new certificate"),
            Err(error) if wanted.is_some() => {
                tracing::warn!(address, error, "this agent cannot follow its region to a new CA");
                continue;
            }
            Err(error) => tracing::warn!(
                file,
                error,
                "the renewed certificate cannot be used: replace the file by hand"
            ),
        }
        return true;
    }
    false
}

async fn ask(backend: &AgentBackend, address: &str, member: &Renewal) -> Result<String, Failure> {
    // A connection shows the certificate that it was made with, which may be long gone.
    if let Ok(addr) = wire::resolve(address).await {
        backend.pool.forget(&Target { addr, expect: Expect::server(backend.region.clone()) });
    }
    let request = exchange::put("/v1/tls/renewal", member)?;
    exchange::answer(backend.pass_to(address, request)).await
}

#[derive(Debug, thiserror::Error)]
enum InstallError {
    #[error(transparent)]
    Files(#[from] TlsFilesError),
    #[error(transparent)]
    Reload(#[from] Box<AgentError>),
}

/// Checks a certificate and the authorities that it comes with, writes them to their files and uses them.
fn install(
    backend: &AgentBackend,
    config: &AgentConfig,
    chain: &str,
    wanted: Option<&str>,
) -> Result<(), InstallError> {
    let files = Files::read(&config.tls)?;
    files.check(chain, wanted)?;
    if let Some(wanted) = wanted {
        files.trust(&config.tls, wanted)?;
    }
    // Only a safeguard, which must not hold up the renewal.
    let _ = fs::copy(&config.tls.cert_file, previous_file(config));
    files.show(&config.tls, chain)?;
    Ok(backend.reload.use_certificates(config).map_err(Box::new)?)
}

/// Signs the certificate anew that a member of the cluster has shown on its connection.
pub(crate) async fn sign(
    backend: &AgentBackend,
    (peer, presented): (&PeerIdentity, &Presented),
    member: &Renewal,
) -> Result<String, ApiError> {
    let (server, hosts) = (backend.server()?, backend.new_hosts()?);
    let is_member = match (member, peer.role) {
        // Ids of servers are no secret: one that was removed could name another's.
        (Renewal::Server(id), Role::Server) => match presented.info() {
            Ok(info) => server.has_member_with_key(raft::ServerId(*id), info.key_fingerprint).await,
            Err(_) => false,
        },
        (Renewal::Client { node, secret }, Role::Client) => {
            server.snapshot().node(*node).is_some_and(|node| node.secret == *secret)
        }
        _ => false,
    };
    if !is_member || peer.region != backend.region {
        return Err(ApiError::new(
            StatusCode::FORBIDDEN,
            "only members of the cluster get a new certificate",
        ));
    }
    hosts.renew(presented)
}
