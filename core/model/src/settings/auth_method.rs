//! The configuration of an auth method.

use primitives::{Nanos, Secret};

use crate::document;
use crate::document::GoMap;

document! {
    /// The issuers that an auth method trusts, and the claims that it reads from their tokens.
    AuthMethodConfig / AuthMethodConfigDraft {
        /// The time for which a token is still accepted after it expires.
        expiration_leeway: Nanos = "ExpirationLeeway" val show,
        /// The time for which a token is already accepted before it becomes valid.
        not_before_leeway: Nanos = "NotBeforeLeeway" val show,
        /// The amount by which clocks may differ.
        clock_skew_leeway: Nanos = "ClockSkewLeeway" val show,
        /// Public keys, PEM.
        public_keys: Vec<String> = "JWTValidationPubKeys" val show,
        /// The URL of the public keys.
        jwks_url: String = "JWKSURL" val show,
        /// Issuer whose discovery document says where everything is.
        discovery_url: String = "OIDCDiscoveryURL" val show,
        /// This cluster's client id at the issuer.
        client_id: String = "OIDCClientID" val show,
        /// Its password there.
        client_secret: Secret = "OIDCClientSecret" val show,
        /// Whether a login proves that it began here (RFC 7636).
        enable_pkce: bool = "OIDCEnablePKCE" val show,
        /// Reads only the identity token, and not what the issuer says about the person.
        disable_user_info: bool = "OIDCDisableUserInfo" val show,
        /// The scopes to request besides `openid`.
        scopes: Vec<String> = "OIDCScopes" val show,
        /// The accepted audiences of a token.
        bound_audiences: Vec<String> = "BoundAudiences" val show,
        /// The accepted issuers of a token.
        bound_issuer: Vec<String> = "BoundIssuer" val show,
        /// The URIs to which the issuer may redirect a user.
        redirect_uris: Vec<String> = "AllowedRedirectURIs" val show,
        /// Certificates of the authorities of the discovery URL, PEM.
        discovery_ca: Vec<String> = "DiscoveryCaPem" val show,
        /// Certificates of the authorities of the URL of the keys, PEM.
        jwks_ca: String = "JWKSCACert" val show,
        /// Algorithms of signatures.
        signing_algorithms: Vec<String> = "SigningAlgs" val show,
        /// Claims with one value: where it is in the token, and its name in binding rules.
        claims: GoMap = "ClaimMappings" val show,
        /// Claims with several values, likewise.
        list_claims: GoMap = "ListClaimMappings" val show,
        /// Logs what is compared.
        verbose: bool = "VerboseLogging" val show,
    }
}
