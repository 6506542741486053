//! Errors that keep an agent from starting or going on.

use std::net::SocketAddr;
use std::path::PathBuf;

use agent_config::{ConfigError, CredentialsError};
use trust::CertificateError;

use crate::host::HostError;

/// An error that keeps an agent from starting or continuing.
#[derive(Debug, thiserror::Error)]
pub enum AgentError {
    /// The configuration is wrong.
    #[error(transparent)]
    Config(#[from] ConfigError),
    /// A port is taken, or a file cannot be used.
    #[error(transparent)]
    Host(#[from] HostError),
    /// The endpoint for other agents could not be opened.
    #[error("cannot open the port for other agents on {address}")]
    Endpoint {
        /// The address.
        address: SocketAddr,
        /// The cause.
        source: Box<wire::endpoint::BindError>,
    },
    /// Certificates cannot be used.
    #[error(transparent)]
    Certificates(#[from] CertificateError),
    /// The server part could not start.
    #[error("cannot start the server")]
    Server(#[source] server::StartError),
    /// The server cannot take part in gossip.
    #[error("cannot take part in gossip")]
    Gossip(#[from] gossip::IdentityError),
    /// The client part could not start.
    #[error("cannot start the client")]
    Client(#[source] client::StartError),
    /// Simulated nodes could not start.
    #[error(transparent)]
    Fleet(#[from] crate::server_link::simulated::FleetError),
    /// No server answered as often as the configuration allows.
    #[error("no server answers within retry_max tries: {0}")]
    NobodyAnswers(String),
    /// Consensus stopped: the process has to be started anew.
    #[error("the server stopped: {0}")]
    Fatal(raft::FatalError),
    /// An operator recovered the cluster without this server.
    #[error(
        "while this server was away, its cluster was recovered without it, says {by}: move {} away and start the agent \
         again; it then joins as a new server",
        dir.display()
    )]
    GivenUp {
        /// A server that went on.
        by: String,
        /// The directory with the server's data.
        dir: PathBuf,
    },
    /// A kept dev cluster was copied from this directory, whose tasks it would take over.
    #[error(
        "this cluster was copied while its tasks ran, and they belong to the original: for the copy's first start, stop \
         that with 'nomadctl dev stop -persist {}'",
        .0.display()
    )]
    CopyOfRunning(PathBuf),
    /// The cluster did not get ready in time.
    #[error("the cluster is not ready after {0} s: {1}")]
    NotReady(u64, String),
}

impl From<CredentialsError> for AgentError {
    fn from(error: CredentialsError) -> Self {
        match error {
            CredentialsError::Config(error) => error.into(),
            CredentialsError::Certificates(error) => error.into(),
        }
    }
}
