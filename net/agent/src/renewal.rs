//! Renewal of the certificate in `tls.cert_file`, by the server that has the authority's key in `tls.ca_key_file`.
//!
//! After two thirds of the certificate's life the agent asks the servers of its region, writes the answer to the file and uses
//! it. Key, names and lifetime stay.
//! Limits: certificates of other authorities, and files that cannot be written, are left to the warnings of `expiry`.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use axum::body::Body;
use axum::extract::Request;
use http::StatusCode;
use http_api::cluster::Cluster as _;
use http_api::{ApiError, Renewal};
use wire::ca::{CertInfo, Presented};
use wire::{Credentials, PeerIdentity, Role, with_causes};

use crate::backend::AgentBackend;
use crate::certificates::replace_file;
use crate::config::AgentConfig;
use crate::trust;

/// Time between two looks at the certificate, and the longest between two attempts.
const LOOK: Duration = Duration::from_hours(1);
/// Time after the first attempt that fails; it doubles.
const FIRST_PAUSE: Duration = Duration::from_millis(500);
/// How long a server may take to answer.
const PATIENCE: Duration = Duration::from_secs(10);
/// Longest answer, in bytes.
const ANSWER: usize = 16 << 10;

/// Renews the certificate whenever it is due, for as long as the agent runs.
pub(crate) async fn run(backend: Arc<AgentBackend>) {
    let mut pause = FIRST_PAUSE;
    loop {
        let config = backend.reload.in_force(&backend.config);
        if is_due(&config.tls.cert_file) && !renew(&backend, &config).await {
            tokio::time::sleep(pause).await;
            pause = (pause * 2).min(LOOK);
        } else {
            pause = FIRST_PAUSE;
            tokio::time::sleep(LOOK).await;
        }
    }
}

fn is_due(file: &str) -> bool {
    let info = fs::read_to_string(file).ok().and_then(|text| CertInfo::from_pem(&text).ok());
    info.is_some_and(|info| trust::tend::holding(&info, "").is_due(SystemTime::now().into()))
}

/// Asks one server after the other; tells whether one has signed.
async fn renew(backend: &AgentBackend, config: &AgentConfig) -> bool {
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
        let answer = tokio::time::timeout(PATIENCE, ask(backend, &address, &member)).await;
        let certificate = match answer.unwrap_or_else(|_| Err("it does not answer".to_owned())) {
            Ok(certificate) => certificate,
            Err(reason) => {
                tracing::debug!(address, reason, "a server does not renew the certificate of this agent");
                continue;
            }
        };
        let file = &config.tls.cert_file;
        match install(backend, config, &certificate) {
            Ok(()) => tracing::info!(file, "this agent has got a new certificate"),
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

async fn ask(backend: &AgentBackend, address: &str, member: &Renewal) -> Result<String, String> {
    let body = serde_json::to_vec(member).map_err(|error| error.to_string())?;
    let request =
        Request::put("/v1/tls/renewal").body(Body::from(body)).map_err(|error| error.to_string())?;
    let response = backend.pass_to(address, request).await.map_err(|error| error.text().to_owned())?;
    let is_signed = response.status().is_success();
    let bytes =
        axum::body::to_bytes(response.into_body(), ANSWER).await.map_err(|error| error.to_string())?;
    let text = String::from_utf8_lossy(&bytes).into_owned();
    if is_signed { Ok(text) } else { Err(text) }
}

/// Puts a certificate in the place of the first one of the file, whose mode and further contents stay.
fn install(backend: &AgentBackend, config: &AgentConfig, certificate: &str) -> Result<(), String> {
    let tls = &config.tls;
    let read = |path: &str| fs::read_to_string(path).map_err(|error| format!("cannot read {path}: {error}"));
    let (ca, before, key) = (read(&tls.ca_file)?, read(&tls.cert_file)?, read(&tls.key_file)?);
    let old = trust::each(&before).next().ok_or("the file has no certificate")?;
    let text = before.replacen(old.trim(), certificate.trim(), 1);
    let credentials = Credentials::from_pem(&ca, &text, &key).map_err(|error| with_causes(&error))?;
    if !credentials.are_vouched_for_by(&ca, SystemTime::now()) {
        return Err(format!("no authority in {} has signed it", tls.ca_file));
    }
    let path = fs::canonicalize(&tls.cert_file).map_err(|error| error.to_string())?;
    let mode = fs::metadata(&path).map_err(|error| error.to_string())?.permissions().mode();
    replace_file(&path, &text, mode).map_err(|error| with_causes(&error))?;
    backend.reload.use_certificates(config).map_err(|error| with_causes(&error))
}

/// Signs the certificate anew that a member of the cluster has shown on its connection.
pub(crate) fn sign(
    backend: &AgentBackend,
    (peer, presented): (&PeerIdentity, &Presented),
    member: &Renewal,
) -> Result<String, ApiError> {
    let (server, hosts) = (backend.server()?, backend.new_hosts()?);
    let is_member = match (member, peer.role) {
        (Renewal::Server(id), Role::Server) => backend.servers().iter().any(|one| one.number == *id),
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
