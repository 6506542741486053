//! The interface of the routes of variables and root keys to the agent behind them.
//!
//! Limits: no route logic here; keys never pass through, only what they sealed.

use std::sync::Arc;

use control::introduction::Expected;
use futures::future::BoxFuture;
use model::document::GoMap;
use model::{Nanos, RootKeyId, RootKeyLifetimes, Sealed, Timestamp, Variable, VariableKey};
use state::Applied;

use crate::ApiError;

/// The options for introducing a new root key.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Rotation {
    /// The time at which it becomes active; none means at once.
    pub publish_time: Option<Timestamp>,
    /// Has everything that older keys sealed be sealed anew.
    pub full: bool,
}

/// Everything the routes of variables and root keys need.
pub trait Secrets: Send + Sync {
    /// Seals the items of a variable; a new cluster may have to make its first key meanwhile.
    fn seal_items<'a>(
        &'a self,
        key: &'a VariableKey,
        items: &'a GoMap,
    ) -> BoxFuture<'a, Result<Sealed, ApiError>>;

    /// Returns the items of a variable.
    fn open_items(&self, variable: &Variable) -> Result<GoMap, ApiError> {
        self.unseal_items(&variable.key, &variable.items)
    }

    /// Returns the items that were sealed under a name.
    fn unseal_items(&self, key: &VariableKey, sealed: &Sealed) -> Result<GoMap, ApiError>;

    /// Makes a new root key and returns the entry that added it; only on the leader.
    fn rotate_root_key(&self, how: Rotation) -> BoxFuture<'_, Result<(Arc<Applied>, RootKeyId), ApiError>>;

    /// Signs a token by which an operator introduces a new client.
    fn introduce(&self, expected: Expected) -> BoxFuture<'_, Result<String, ApiError>>;

    /// Returns the address under which others find the keys that check identities, if the agent names one.
    fn oidc_issuer(&self) -> Option<&str>;

    /// Returns how long a root key is active.
    fn root_key_lifetime(&self) -> Nanos {
        RootKeyLifetimes::default().rotate_after
    }
}
