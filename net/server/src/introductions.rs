//! Introducing clients: signing tokens for those that an operator expects, and asking new ones for them.

use control::introduction::{Expected, TtlError, introduces};
use keyring::KeyringError;
use model::{Enforcement, IntroductionRules, Node, Secret};

use crate::identities::{SignError, verify};
use crate::peers::Local;
use crate::seed::{now, random};
use crate::server_handle::Server;

/// An error from issuing an introduction.
#[derive(Debug, thiserror::Error)]
pub enum IntroduceError {
    /// It would be valid for too long.
    #[error(transparent)]
    Ttl(#[from] TtlError),
    /// There is no key to sign with yet.
    #[error(transparent)]
    Key(#[from] SignError),
    /// The keyring cannot sign it.
    #[error(transparent)]
    Keyring(#[from] KeyringError),
}

impl Server {
    /// Signs an introduction.
    ///
    /// # Errors
    /// [`IntroduceError`]
    pub async fn introduce(&self, expected: Expected) -> Result<String, IntroduceError> {
        let local = self.local();
        let signing = tokio::task::spawn_blocking(move || {
            let claims = control::introduction::claims(
                &local.introductions,
                &local.signs_as.region,
                &expected,
                now(),
                random(),
            )?;
            let key = local.active_key(&local.store.snapshot())?;
            Ok(local.keyring.sign(key, &claims)?)
        });
        signing.await.map_err(|_| SignError::NoKey)?
    }
}

impl Local {
    /// Lets a client in that the servers know, or that somebody introduced; the error is for people.
    pub(crate) fn admit(&self, node: &Node, introduction: Option<&Secret>) -> Result<(), String> {
        let IntroductionRules { enforcement, .. } = *self.introductions;
        let state = self.store.snapshot();
        if enforcement == Enforcement::None || state.node(node.id).is_some() {
            return Ok(());
        }
        let problem = match introduction {
            None => "it has no introduction token".to_owned(),
            Some(token) => match verify(&state, token.reveal()) {
                Err(error) => format!("its introduction token is not valid: {error}"),
                Ok(claims) if !introduces(&claims, &self.signs_as.region, node) => {
                    "its introduction token is for another name or pool".to_owned()
                }
                Ok(_) => return Ok(()),
            },
        };
        if enforcement == Enforcement::Strict {
            return Err(format!("client {:?} is new here, and {problem}", &*node.name));
        }
        tracing::warn!("the new client {} was let in although {problem}; see client_introduction", node.name);
        Ok(())
    }
}
