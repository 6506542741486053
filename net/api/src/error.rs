//! Errors of requests.
//!
//! Purpose: one error for every request, worded so that a person knows where it failed.
//! Limits: says nothing about what to do; that is the command line's business.

use wire::http::ErrorKind;

use crate::transport::TlsSetupError;

/// An error that left a request without a usable answer.
#[derive(Debug, thiserror::Error)]
pub enum ApiError {
    /// No connection to the agent.
    #[error("{verb} \"{url}\": dial {network} {address}: {failure}")]
    Connect {
        /// The method with a capital, such as `Get`.
        verb: String,
        /// The whole URL.
        url: String,
        /// `tcp`, `unix` or `quic`.
        network: &'static str,
        /// The address that was dialled.
        address: String,
        /// The cause.
        failure: ConnectFailure,
    },
    /// The connection broke while asking or reading the answer.
    #[error("{verb} \"{url}\": {reason}")]
    Broken {
        /// The method with a capital.
        verb: String,
        /// The whole URL.
        url: String,
        /// A description of the failure.
        reason: String,
    },
    /// The other side ended the connection with a TLS alert, as one does that wants another certificate.
    #[error("{verb} \"{url}\": {reason}")]
    Alert {
        /// The method with a capital.
        verb: String,
        /// The whole URL.
        url: String,
        /// A description of the failure.
        reason: String,
        /// Whether it says that the caller's certificate has expired.
        is_expired: bool,
    },
    /// The agent answered with an error.
    #[error("Unexpected response code: {status} ({text})")]
    Status {
        /// The HTTP status.
        status: u16,
        /// The kind of the error. Nomad and agents before 0.4 send none.
        kind: Option<ErrorKind>,
        /// The body, without surrounding white space.
        text: String,
    },
    /// The answer is no JSON, or not of the expected shape.
    #[error("cannot read the answer to \"{url}\": {reason}")]
    Decode {
        /// The whole URL.
        url: String,
        /// The decoder's complaint.
        reason: String,
    },
    /// The answer is larger than any that is collected.
    #[error("the answer to \"{url}\" is larger than {limit} bytes")]
    TooLarge {
        /// The whole URL.
        url: String,
        /// The limit in bytes.
        limit: usize,
    },
    /// The TLS settings cannot be used.
    #[error(transparent)]
    Tls(#[from] TlsSetupError),
}

impl ApiError {
    /// Returns the HTTP status of an error that the agent answered with.
    #[must_use]
    pub fn status(&self) -> Option<u16> {
        match self {
            ApiError::Status { status, .. } => Some(*status),
            _ => None,
        }
    }

    /// Returns the text of an error that the agent answered with.
    #[must_use]
    pub fn body(&self) -> Option<&str> {
        match self {
            ApiError::Status { text, .. } => Some(text),
            _ => None,
        }
    }

    /// Tells whether the servers have no connection to the node that must answer. The API has no status of its own for that.
    #[must_use]
    pub fn is_node_unreachable(&self) -> bool {
        self.body() == Some("No path to node")
    }

    /// Tells whether a server has answered that it knows no leader. The API has no status of its own for that.
    #[must_use]
    pub fn is_leaderless(&self) -> bool {
        self.body()
            .is_some_and(|text| text.trim_start_matches("rpc error: ").starts_with("No cluster leader"))
    }

    /// Tells whether the agent got no answer from the one that it passed the request to.
    pub(crate) fn is_unanswered(&self) -> bool {
        matches!(self, ApiError::Status { status: 500, text, .. } if text.starts_with("rpc error: "))
            && !self.is_leaderless()
    }

    /// Tells whether the agent has no such route. Any other 404 names what is missing.
    #[must_use]
    pub fn is_unknown_route(&self) -> bool {
        matches!(self, ApiError::Status { status: 404, text, .. } if text.is_empty())
    }

    /// Tells whether nobody listens at the address.
    #[must_use]
    pub fn is_refused(&self) -> bool {
        matches!(self, ApiError::Connect { failure: ConnectFailure::Refused | ConnectFailure::NoSocket, .. })
    }
}

/// The cause of a failure to connect.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ConnectFailure {
    /// Nobody listens there.
    #[error("connect: connection refused")]
    Refused,
    /// There is no such unix socket.
    #[error("connect: no such file or directory")]
    NoSocket,
    /// Nobody answered in time.
    #[error("i/o timeout")]
    Timeout,
    /// The name has no address.
    #[error("lookup failed: {0}")]
    Lookup(String),
    /// The TLS handshake failed.
    #[error("tls: {0}")]
    Tls(String),
    /// The agent's certificate is trusted, but is for other names than the one that was asked for.
    #[error("tls: failed to verify the agent's certificate: {0}")]
    WrongName(String),
    /// The proxy is unreachable, or refuses.
    #[error("{0}")]
    Proxy(String),
    /// Anything else.
    #[error("{0}")]
    Other(String),
}

impl From<std::io::Error> for ConnectFailure {
    fn from(error: std::io::Error) -> ConnectFailure {
        match error.kind() {
            std::io::ErrorKind::ConnectionRefused => ConnectFailure::Refused,
            std::io::ErrorKind::NotFound => ConnectFailure::NoSocket,
            std::io::ErrorKind::TimedOut => ConnectFailure::Timeout,
            _ => ConnectFailure::Other(error.to_string()),
        }
    }
}
