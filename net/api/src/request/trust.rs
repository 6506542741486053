//! Requests to the region's certificate authority.

use super::{Lifetime, SecretText};
use crate::view::view;

view! {
    /// Takes a step toward a new authority.
    RolloverRequest {
        /// `begin`, `renew` or `finish`.
        step: String,
        /// Whether to leave behind the members that have not followed the previous step.
        regardless: bool,
    }

    /// Creates a token with which a new host gets its certificate.
    JoinTokenRequest {
        /// `server` or `client`.
        role: String,
        /// The token's lifetime, a day at most.
        #[serde(rename = "TTL")]
        ttl: Lifetime,
    }

    /// Redeems a join token.
    HostCertificateRequest {
        /// Identifies the token.
        token: SecretText,
        /// The certificate signing request.
        request: String,
        /// Proves that the host has the token.
        proof: SecretText,
    }
}
