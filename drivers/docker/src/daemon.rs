//! The connection to the daemon: made when it is first needed, and what the daemon says of itself.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use bollard::errors::Error;
use bollard::models::{ContainerState, SystemInfo};
use bollard::{ClientVersion, Docker};
use executor::chain;

use crate::dialect::translate;
use crate::podman::Libpod;

/// The timeout for the daemon to begin a response.
const ANSWER: Duration = Duration::from_secs(60);
/// The timeout for the daemon to identify itself.
const HELLO: Duration = Duration::from_secs(5);
/// Podman starts on demand, and asks the package manager for versions before it answers.
const PODMAN_HELLO: Duration = Duration::from_secs(20);
const SOCKET: &str = "unix:///var/run/docker.sock";
/// The first version in which a request to stop can name its signal.
const STOP_SIGNAL: ClientVersion = ClientVersion { major_version: 1, minor_version: 42 };

/// The daemon cannot be talked to.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("cannot reach {daemon} at {endpoint}: {reason}")]
pub(crate) struct Unreachable {
    daemon: &'static str,
    endpoint: String,
    reason: String,
}

/// A daemon that may or may not be there.
#[derive(Debug)]
pub(crate) struct Daemon {
    endpoint: String,
    engine: Engine,
    connection: Mutex<Option<Connection>>,
}

#[derive(Clone, Copy, Debug)]
enum Engine {
    Docker,
    Podman { timeout: Duration },
}

/// A daemon that has answered.
#[derive(Clone, Debug)]
pub(crate) struct Connection {
    /// Its API.
    pub(crate) api: Docker,
    /// The system information from its first response.
    pub(crate) info: Arc<SystemInfo>,
    /// Podman's own API; `None` for Docker.
    pub(crate) libpod: Option<Libpod>,
}

impl Daemon {
    pub(crate) fn new(endpoint: Option<&str>) -> Self {
        let from_env = || std::env::var("DOCKER_HOST").ok().filter(|host| !host.is_empty());
        let endpoint = endpoint.map(str::to_owned).or_else(from_env).unwrap_or_else(|| SOCKET.to_owned());
        Self { endpoint, engine: Engine::Docker, connection: Mutex::new(None) }
    }

    /// Returns a Podman service whose requests may take up to `timeout`.
    pub(crate) fn podman(endpoint: &str, timeout: Duration) -> Self {
        Self { engine: Engine::Podman { timeout }, ..Self::new(Some(endpoint)) }
    }

    /// Whether the daemon has ever answered.
    pub(crate) fn has_answered(&self) -> bool {
        self.lock().is_some()
    }

    /// Returns where the daemon listens.
    pub(crate) fn endpoint(&self) -> &str {
        &self.endpoint
    }

    /// Whether the daemon is on this host, so that its processes are ours to see.
    pub(crate) fn is_local(&self) -> bool {
        self.endpoint.starts_with("unix://")
    }

    /// Returns the connection; asks the daemon who it is the first time.
    pub(crate) async fn connect(&self) -> Result<Connection, Unreachable> {
        let known = self.lock().clone();
        match known {
            Some(connection) => Ok(connection),
            None => self.greet().await,
        }
    }

    /// Asks the daemon who it is, whether or not it has answered before.
    pub(crate) async fn greet(&self) -> Result<Connection, Unreachable> {
        let (daemon, patience) = match self.engine {
            Engine::Docker => ("the Docker daemon", HELLO),
            Engine::Podman { .. } => ("Podman", PODMAN_HELLO),
        };
        let hello = async {
            if let Engine::Podman { timeout } = self.engine {
                return Libpod::connect(&self.endpoint, timeout).await;
            }
            let api =
                Docker::connect_with_host(&self.endpoint)?.with_timeout(ANSWER).negotiate_version().await?;
            let version = api.client_version();
            let api = api.with_request_modifier(move |request| translate(request, version));
            let info = Arc::new(api.info().await?);
            Ok::<_, Error>(Connection { api, info, libpod: None })
        };
        let unreachable = |reason| Unreachable { daemon, endpoint: self.endpoint.clone(), reason };
        match tokio::time::timeout(patience, hello).await {
            Ok(Ok(connection)) => {
                *self.lock() = Some(connection.clone());
                Ok(connection)
            }
            Ok(Err(error)) => Err(unreachable(reason(&error))),
            Err(_) => Err(unreachable(format!("no answer within {}s", patience.as_secs()))),
        }
    }

    fn lock(&self) -> std::sync::MutexGuard<'_, Option<Connection>> {
        self.connection.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Connection {
    /// Returns the state of a container.
    pub(crate) async fn state(&self, container: &str) -> Result<ContainerState, Error> {
        match &self.libpod {
            Some(libpod) => libpod.state(container).await,
            None => Ok(self.api.inspect_container(container, None).await?.state.unwrap_or_default()),
        }
    }

    /// Whether a request to stop can say by which signal.
    pub(crate) fn stops_by_signal(&self) -> bool {
        self.api.client_version() >= STOP_SIGNAL
    }

    /// Whether systemd makes the control groups, which then have to be slices.
    pub(crate) fn uses_systemd(&self) -> bool {
        self.info.cgroup_driver.as_ref().is_some_and(|driver| driver.to_string() == "systemd")
    }

    /// Returns the names of the runtimes that the daemon has.
    pub(crate) fn runtimes(&self) -> Vec<String> {
        let mut names: Vec<String> =
            self.info.runtimes.iter().flatten().map(|(name, _)| name.clone()).collect();
        names.sort();
        names
    }
}

/// Returns what went wrong: the daemon's own words where it has answered.
pub(crate) fn reason(error: &Error) -> String {
    match error {
        Error::DockerResponseServerError { message, .. } => message.trim().to_owned(),
        Error::DockerStreamError { error } => error.trim().to_owned(),
        other => chain(other),
    }
}

/// Whether the daemon says that there is no such thing.
pub(crate) fn is_missing(error: &Error) -> bool {
    status(error) == Some(404)
}

/// Returns the status of the daemon's answer, if it has answered.
pub(crate) fn status(error: &Error) -> Option<u16> {
    match error {
        // Podman reports conflicts as internal errors.
        Error::DockerResponseServerError { status_code: 500, message }
            if message.ends_with("container state improper")
                || message.contains("that name is already in use") =>
        {
            Some(409)
        }
        Error::DockerResponseServerError { status_code, .. } => Some(*status_code),
        _ => None,
    }
}
