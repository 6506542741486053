//! Repeated checks of the token behind sessions and followed streams, which may go on for hours.
//!
//! Limits: one check a second, so an expired token may be of use for that long.

use std::time::Duration;

use super::{Authorized, On, Token};
use crate::{ApiError, Backend};

/// Time between two looks at a token.
const LOOK: Duration = Duration::from_secs(1);

impl Authorized {
    /// Finds out again what the caller may do, with another token if one came late.
    pub async fn again<B: Backend + ?Sized>(
        &self,
        backend: &B,
        token: Option<Token>,
    ) -> Result<Authorized, ApiError> {
        let mut caller = self.caller().clone();
        caller.token = token.or(caller.token);
        let permit = backend.authenticate(&caller).await?;
        Ok(self.renewed(caller, permit))
    }

    /// Completes once the caller has lost a right that the request needs in a namespace.
    pub async fn revoked<B: Backend + ?Sized>(&self, backend: &B, namespace: &str) {
        loop {
            tokio::time::sleep(LOOK).await;
            match self.again(backend, None).await {
                Ok(now) if now.require(On::Namespace(namespace)).is_ok() => {}
                // Nobody can say at the moment, which is no reason to end anything.
                Err(error) if error.status().is_server_error() => {}
                Ok(_) | Err(_) => return,
            }
        }
    }
}
