//! Requests for tokens.

use super::{Lifetime, SecretText};
use crate::view::view;

view! {
    /// Creates the first management token.
    BootstrapRequest {
        /// Its secret, a UUID; a random one if empty.
        bootstrap_secret: SecretText,
    }

    /// Logs in with a JWT.
    LoginRequest {
        /// The name of the auth method.
        auth_method_name: String,
        /// The JWT.
        login_token: SecretText,
    }

    /// Begins a login through a browser.
    OidcAuthUrlRequest {
        /// The name of the auth method.
        auth_method_name: String,
        /// The address to which the browser is sent back.
        #[serde(rename = "RedirectURI")]
        redirect_uri: String,
        /// A random text that is the same in both requests of a login.
        client_nonce: SecretText,
    }

    /// Finishes a login through a browser.
    OidcCompleteRequest {
        /// The name of the auth method.
        auth_method_name: String,
        /// The address to which the browser is sent back.
        #[serde(rename = "RedirectURI")]
        redirect_uri: String,
        /// A random text that is the same in both requests of a login.
        client_nonce: SecretText,
        /// The state that the browser came back with.
        state: String,
        /// The code that the browser came back with.
        code: SecretText,
    }

    /// Exchanges a one-time token for the token that created it.
    OneTimeExchangeRequest {
        /// The secret of the one-time token.
        #[serde(rename = "OneTimeSecretID")]
        one_time_secret_id: SecretText,
    }

    /// Creates a token that introduces a new client.
    IntroductionRequest {
        /// The token's lifetime.
        #[serde(rename = "TTL")]
        ttl: Lifetime,
        /// The name that the node must have.
        node_name: String,
        /// The pool that the node must be in.
        node_pool: String,
    }
}
