//! Answers of the region's certificate authority.

use super::view;
use crate::request::SecretText;

view! {
    /// The certificate authority of a region.
    AuthorityView {
        /// The region.
        region: String,
        /// Its certificate, as PEM.
        #[serde(rename = "CA")]
        ca: String,
    }

    /// A region on its way from one authority to another.
    RolloverView {
        /// `settled`, `introduced` or `replacing`.
        stage: String,
        /// The fingerprint of the authority that signs.
        authority: String,
        /// The fingerprint of the one that is also trusted.
        other: Option<String>,
        /// The number of servers and clients.
        members: usize,
        /// The number of members that have not followed yet.
        behind_count: usize,
        /// Some of those, with the reason.
        behind: Vec<String>,
    }

    /// The place where root on the agent's host gets a join token without an ACL token.
    JoinTokenSocket {
        /// The path of the agent's unix socket.
        socket: Option<String>,
    }

    /// A token with which a new host gets its certificate.
    JoinTokenView {
        /// The token.
        token: SecretText,
        /// Its lifetime in nanoseconds.
        #[serde(rename = "TTL")]
        ttl: u64,
    }

    /// The first certificate of a host.
    HostCertificateView {
        /// The certificate, as PEM.
        certificate: String,
        /// The authorities to trust, as PEM.
        #[serde(rename = "CA")]
        ca: String,
        /// Proves that the server knows the join token.
        proof: String,
    }
}
