//! The agent as the routes of variables and root keys see it.

use std::sync::Arc;

use control::introduction::Expected;
use futures::FutureExt;
use futures::future::BoxFuture;
use http_api::{ApiError, Rotation, Secrets};
use model::document::GoMap;
use model::{Nanos, RootKeyId, Sealed, VariableKey};
use server::{IntroduceError, NewKey};
use state::Applied;

use crate::api_errors::key_error;
use crate::backend::AgentBackend;

impl Secrets for AgentBackend {
    fn seal_items<'a>(
        &'a self,
        key: &'a VariableKey,
        items: &'a GoMap,
    ) -> BoxFuture<'a, Result<Sealed, ApiError>> {
        async move { self.server()?.seal_items(key, items).await.map_err(key_error) }.boxed()
    }

    fn unseal_items(&self, key: &VariableKey, sealed: &Sealed) -> Result<GoMap, ApiError> {
        self.server()?.unseal_items(key, sealed).map_err(key_error)
    }

    fn rotate_root_key(&self, how: Rotation) -> BoxFuture<'_, Result<(Arc<Applied>, RootKeyId), ApiError>> {
        let Rotation { publish_time, full } = how;
        async move { self.server()?.rotate_root_key(NewKey { publish_time, full }).await.map_err(key_error) }
            .boxed()
    }

    fn introduce(&self, expected: Expected) -> BoxFuture<'_, Result<String, ApiError>> {
        async move {
            self.server()?.introduce(expected).await.map_err(|error| match error {
                IntroduceError::Ttl(error) => ApiError::bad_request(error.to_string()),
                other => ApiError::internal(wire::with_causes(&other)),
            })
        }
        .boxed()
    }

    fn root_key_lifetime(&self) -> Nanos {
        self.config.server.limits.root_keys.rotate_after
    }

    fn oidc_issuer(&self) -> Option<&str> {
        Some(self.config.server.oidc_issuer.as_str()).filter(|url| !url.is_empty())
    }
}
