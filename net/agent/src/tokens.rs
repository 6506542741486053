//! Rights of tokens on this agent. A client agent has no state: it asks a server, and remembers the answer.
//!
//! Limits: at most [`MAX_KNOWN`] answers; a refusal is not remembered.

use std::collections::HashMap;
use std::path::Path;
use std::time::Duration;

use acl::SecretHash;
use agent_config::AclSection;
use axum::body::Body;
use axum::extract::Request;
use axum::response::Response;
use http::{HeaderValue, StatusCode};
use http_api::access::AclSettings;
use http_api::authorize::{Access, Caller, Management, Permit};
use http_api::{ApiError, Backend, Destination};
use parking_lot::Mutex;
use tokio::time::Instant;

use crate::api_errors::unavailable;
use crate::backend::AgentBackend;
use crate::host::reset_file::ResetFile;

/// Answers that are remembered.
const MAX_KNOWN: usize = 1_024;
/// Longest answer of a server, in bytes.
const MAX_ANSWER: usize = 4 << 20;
/// Shortest pause between two checks of the token behind a stream.
const MIN_RECHECK: Duration = Duration::from_millis(100);

/// The resolver of ACL tokens on this agent.
#[derive(Default)]
pub(crate) struct Tokens {
    pub(crate) settings: AclSettings,
    /// Logins through a browser that were begun here.
    pub(crate) logins: login::Pending,
    /// The time for which a server's answer is cached.
    remembered_for: Duration,
    /// The file with which an operator allows another first token.
    pub(crate) reset: ResetFile,
    known: Mutex<HashMap<SecretHash, (Instant, Access)>>,
}

impl Tokens {
    pub(crate) fn new(config: &AclSection, server_dir: Option<&Path>) -> Self {
        let (shortest, longest) = (config.token_min_expiration_ttl, config.token_max_expiration_ttl);
        Self {
            settings: AclSettings { enabled: config.enabled, shortest, longest },
            logins: login::Pending::default(),
            remembered_for: config.token_ttl.min(config.policy_ttl).min(config.role_ttl).to_duration(),
            reset: ResetFile::new(server_dir),
            known: Mutex::default(),
        }
    }

    /// Asks a server what a caller may do, unless it said so a short while ago.
    pub(crate) async fn ask(&self, agent: &AgentBackend, caller: &Caller) -> Result<Access, ApiError> {
        self.resolve(agent, caller).await.map(|(_, access)| access)
    }

    /// Returns a caller's rights, and the time until which they can be relied on.
    async fn resolve(&self, agent: &AgentBackend, caller: &Caller) -> Result<(Instant, Access), ApiError> {
        let secret = caller.token.as_ref().map_or("", |token| token.secret());
        let key = SecretHash::of(secret);
        let known = self.known.lock().get(&key).cloned();
        if let Some((until, access)) = known
            && until > Instant::now()
            && access.ends.is_none_or(|ends| ends > http_api::cluster::Cluster::now(agent))
        {
            return Ok((until, access));
        }
        let access = fetch(agent, secret).await?;
        let now = Instant::now();
        let lifetime =
            access.ends.map(|ends| ends.since(http_api::cluster::Cluster::now(agent)).to_duration());
        let until = now + lifetime.unwrap_or(Duration::MAX).min(self.remembered_for);

        let mut known = self.known.lock();
        known.retain(|_, (until, _)| *until > now);
        if known.len() < MAX_KNOWN {
            known.insert(key, (until, access.clone()));
        }
        Ok((until, access))
    }

    /// Completes when a server says something else about a caller than `permit`.
    pub(crate) async fn revoked(&self, agent: &AgentBackend, caller: &Caller, permit: &dyn Permit) {
        let Some(before) = permit.access() else { return std::future::pending().await };
        until_changed(before, || self.resolve(agent, caller)).await;
    }
}

/// Resolves a token again whenever the last answer expires, until the result differs from `before`.
async fn until_changed<F>(before: &Access, resolve: impl Fn() -> F)
where
    F: Future<Output = Result<(Instant, Access), ApiError>>,
{
    loop {
        tokio::time::sleep(MIN_RECHECK).await;
        match resolve().await {
            Ok((until, access)) if access == *before => tokio::time::sleep_until(until).await,
            Ok(_) | Err(_) => return,
        }
    }
}

/// Whoever a server sends here was checked there.
pub(crate) const CHECKED: Management = Management;

/// Asks a server about a token.
async fn ask_server(agent: &AgentBackend, secret: &str) -> Result<Response, ApiError> {
    let mut request = Request::new(Body::empty());
    *request.uri_mut() = http::Uri::from_static("/v1/acl/permit");
    let header = HeaderValue::try_from(secret).map_err(|_| ApiError::permission_denied())?;
    request.headers_mut().insert("x-nomad-token", header);
    agent.forward(Destination::Server, request).await
}

/// Has a server check the identity of a task while ACLs are off.
pub(crate) async fn is_valid(agent: &AgentBackend, secret: &str) -> Result<bool, ApiError> {
    match ask_server(agent, secret).await?.status() {
        // That there are no ACLs is said to valid ones only.
        StatusCode::OK | StatusCode::BAD_REQUEST => Ok(true),
        StatusCode::FORBIDDEN => Ok(false),
        other => Err(unavailable(format!("a server cannot check the token: {other}"))),
    }
}

async fn fetch(agent: &AgentBackend, secret: &str) -> Result<Access, ApiError> {
    let response = ask_server(agent, secret).await?;
    match response.status() {
        StatusCode::OK => {}
        StatusCode::FORBIDDEN => return Err(ApiError::permission_denied()),
        other => return Err(unavailable(format!("a server cannot check the token: {other}"))),
    }
    let unreadable = || ApiError::internal("a server's answer about the token cannot be read");
    let body = axum::body::to_bytes(response.into_body(), MAX_ANSWER).await.map_err(|_| unreadable())?;
    let description = serde_json::from_slice(&body).map_err(|_| unreadable())?;
    http_api::access::from_description(&description).ok_or_else(unreadable)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_stream_ends_when_the_cached_answer_for_its_deleted_token_expires() {
        let access = Access { permit: acl::Permit::default(), accessor: String::new(), ends: None };
        let expiry = Instant::now() + Duration::from_secs(5);
        let resolve = || {
            let cached = (Instant::now() < expiry).then(|| (expiry, access.clone()));
            std::future::ready(cached.ok_or_else(ApiError::permission_denied))
        };

        until_changed(&access, resolve).await;
        assert!((expiry..expiry + 2 * MIN_RECHECK).contains(&Instant::now()));
    }
}
