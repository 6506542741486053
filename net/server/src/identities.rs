//! Signing identities of workloads, and telling whose a token is.
//!
//! Every server signs for the clients that are connected to it. Limits: [`MAX_IDENTITIES`] in one call.

use std::sync::Arc;

use control::identity::{self, IdentityError, IdentityRequest, Signer, Workload};
use control::login_claims::Subject;
use keyring::{KeyringError, TokenError, key_of_token, verify_token};
use model::link::MAX_IDENTITIES;
use model::{AllocId, IdentityName, NodeId, RootKeyId, Secret, SignedIdentity};
use serde_json::Value;
use state::State;

use crate::peers::Local;
use crate::seed::{now, random};
use crate::server_handle::Server;

/// The settings that a server needs to sign identities, besides its keyring.
#[derive(Debug, Clone)]
pub(crate) struct SignsAs {
    pub(crate) region: String,
    /// URL under which others find the keys; none if they are not published.
    pub(crate) issuer: Option<String>,
    integrations: model::Integrations,
}

/// An error from signing an identity.
#[derive(Debug, thiserror::Error)]
pub enum SignError {
    /// The workload has no such identity, or does not run.
    #[error(transparent)]
    Identity(#[from] IdentityError),
    /// Too many were asked for.
    #[error("more than {MAX_IDENTITIES} identities in one call")]
    TooMany,
    /// There is no root key yet, or it is not here yet: trying again helps.
    #[error("the root key is not here yet")]
    NoKey,
    /// The keyring cannot do it.
    #[error(transparent)]
    Keyring(#[from] KeyringError),
}

impl Local {
    /// Signs identities of an allocation for the node that runs it. Blocks for about a millisecond each.
    pub(crate) fn sign(
        &self,
        node: NodeId,
        alloc: AllocId,
        wanted: &[IdentityName],
    ) -> Result<Vec<SignedIdentity>, SignError> {
        if wanted.len() > MAX_IDENTITIES {
            return Err(SignError::TooMany);
        }
        let state = self.store.snapshot();
        let runs = state
            .alloc(alloc)
            .filter(|alloc| identity::may_sign(alloc, node, wanted.iter().map(|name| &*name.task)));
        let alloc = runs.ok_or(IdentityError::NotRunning(alloc))?;
        let own = state.signing_key(alloc).filter(|key| self.keyring.holds(key.id));
        let key = own.map(|key| key.id).map_or_else(|| self.active_key(&state), Ok)?;
        let sign = |name: &IdentityName| {
            let signer = Signer {
                region: &self.signs_as.region,
                issuer: self.signs_as.issuer.as_deref(),
                now: now(),
                id: random(),
            };
            let wanted =
                IdentityRequest { task: &name.task, service: &name.service, identity: &name.identity };
            let mut claims = identity::claims(alloc, &wanted, signer)?;
            if let Some(node) = state.node(node) {
                Subject { alloc, node, wanted: &wanted }
                    .add_claims(&self.signs_as.integrations, &mut claims.claims);
            }
            // What expires is signed by the newest key, since it is signed again and again.
            let key = if claims.expires.is_never() { key } else { self.active_key(&state)? };
            let token = Secret::new(self.keyring.sign(key, &claims.claims)?);
            Ok(SignedIdentity { name: name.clone(), token, expires: claims.expires })
        };
        wanted.iter().map(sign).collect()
    }

    pub(crate) fn active_key(&self, state: &State) -> Result<RootKeyId, SignError> {
        let active = state.active_root_key().filter(|key| self.keyring.holds(key.id));
        active.map(|key| key.id).ok_or(SignError::NoKey)
    }
}

impl Server {
    /// The workload that a token names, if the servers signed it, its time is not over and the workload runs in `state`.
    #[must_use]
    pub fn workload(&self, state: &State, token: &str) -> Option<Workload> {
        identity::workload_of(state, &verify(state, token).ok()?)
    }
}

/// Checks a token against the root keys of `state`, and returns its claims.
pub(crate) fn verify(state: &State, token: &str) -> Result<Value, TokenError> {
    let key = key_of_token(token).and_then(|id| state.root_key(id)).ok_or(TokenError::Malformed)?;
    verify_token(token, &key.public, now())
}

/// The same on a thread that may block.
pub(crate) async fn sign(
    local: Local,
    node: NodeId,
    alloc: AllocId,
    wanted: Vec<IdentityName>,
) -> Result<Vec<SignedIdentity>, SignError> {
    let signing = tokio::task::spawn_blocking(move || local.sign(node, alloc, &wanted));
    signing.await.map_err(|_| SignError::NoKey)?
}

/// Builds the signing settings for [`Local`].
pub(crate) fn signs_as(config: &crate::ServerConfig) -> Arc<SignsAs> {
    Arc::new(SignsAs {
        region: config.region.clone(),
        issuer: config.oidc_issuer.clone(),
        integrations: config.integrations.clone(),
    })
}
