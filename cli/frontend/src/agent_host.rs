//! The files of an agent on this host, as a few commands need them. The program reads them where agents can run, so that
//! commands depend on no agent.

use std::fmt::Debug;
use std::net::IpAddr;
use std::path::{Path, PathBuf};

use serde_json::Value;
use wire::{Carrier, Credentials};

/// An error from reading these files.
pub type HostError = Box<dyn std::error::Error + Send + Sync>;

/// The reader. Each `config` lists an agent's configuration files and folders.
pub trait AgentHost: Debug + Sync {
    /// Reads what a server needs to recover.
    fn server(&self, config: &[PathBuf]) -> Result<ServerSetup, HostError>;

    /// Reads how an agent reaches its servers; none if there are no files.
    fn connection(&self, config: &[PathBuf]) -> Result<Option<ConnectionSetup>, HostError>;

    /// Reads the allocations in the state directory of a stopped client.
    fn client_state(&self, dir: &Path) -> Result<Value, HostError>;

    /// Returns the addresses at which others could reach an agent here.
    fn addresses(&self) -> Vec<IpAddr>;
}

/// The data and identity of a server.
#[derive(Debug)]
pub struct ServerSetup {
    /// The directory of its log.
    pub raft_dir: PathBuf,
    /// Its certificates.
    pub credentials: Result<Credentials, HostError>,
}

/// An agent's end of its connections to servers.
#[derive(Debug)]
pub struct ConnectionSetup {
    /// The address that it binds.
    pub ip: IpAddr,
    /// Its setting `rpc_transport`.
    pub carrier: Option<Carrier>,
    /// Its certificates; none while it waits for a server to sign its first.
    pub credentials: Result<Option<Credentials>, HostError>,
    /// The servers that it is configured with.
    pub servers: Vec<String>,
    /// The address that it advertises, if it is a server.
    pub advertised: Option<String>,
    /// The Unix socket of its API.
    pub socket: Option<PathBuf>,
}
