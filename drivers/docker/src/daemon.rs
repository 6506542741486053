//! The connection to the daemon: made when it is first needed, and what the daemon says of itself.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use serde_json::Value;
use text::{percent_encode, with_causes};

use crate::address::{Address, TlsFiles};
use crate::answer::{id, text};
use crate::api::{Api, Call, Error};
use crate::exit::ContainerState;
use crate::podman::Libpod;

/// The timeout for the daemon to begin a response.
const ANSWER: Duration = Duration::from_secs(60);
/// The timeout for the daemon to identify itself.
const HELLO: Duration = Duration::from_secs(5);
/// Podman starts on demand, and asks the package manager for versions before it answers.
const PODMAN_HELLO: Duration = Duration::from_secs(20);
/// The first version in which a request to stop can name its signal.
const STOP_SIGNAL: (u32, u32) = (1, 42);
/// The first version that finds the hardware address of a container with its networks.
const ADDRESS_OF_NETWORK: (u32, u32) = (1, 44);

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
    address: Address,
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
    pub(crate) api: Api,
    /// The system information from its first response.
    pub(crate) info: Arc<Info>,
    /// Podman's own API; `None` for Docker.
    pub(crate) libpod: Option<Libpod>,
}

/// What a daemon says of itself.
#[derive(Debug, Default)]
pub(crate) struct Info {
    /// The version of Docker's API that it speaks.
    pub(crate) api_version: (u32, u32),
    pub(crate) server_version: Option<String>,
    pub(crate) os_type: Option<String>,
    /// Whether systemd makes the control groups, which then have to be slices.
    pub(crate) uses_systemd: bool,
    /// Whether containers outlive it.
    pub(crate) live_restore: bool,
    /// Whether it is a Docker daemon in a user's own network namespace.
    pub(crate) is_rootless: bool,
    /// The names of its runtimes, in order.
    pub(crate) runtimes: Vec<String>,
}

impl Info {
    async fn of_docker(api: &Api) -> Result<Self, Error> {
        let version = api.get("/version").await?;
        let numbers = version["ApiVersion"].as_str().and_then(|version| version.split_once('.'));
        let api_version = numbers
            .and_then(|(major, minor)| major.parse::<u32>().ok().zip(minor.parse::<u32>().ok()))
            .ok_or_else(|| std::io::Error::other("its answer has no version of the API"))?;
        let found = api.get("/info").await?;
        let mut runtimes: Vec<String> =
            found["Runtimes"].as_object().map(|all| all.keys().cloned().collect()).unwrap_or_default();
        runtimes.sort_unstable();
        Ok(Self {
            api_version,
            server_version: text(&found["ServerVersion"]),
            os_type: text(&found["OSType"]),
            uses_systemd: found["CgroupDriver"] == "systemd",
            live_restore: found["LiveRestoreEnabled"] == true,
            is_rootless: found["SecurityOptions"]
                .as_array()
                .is_some_and(|options| options.contains(&"name=rootless".into())),
            runtimes,
        })
    }
}

impl Daemon {
    pub(crate) fn new(address: Address) -> Self {
        Self { address, engine: Engine::Docker, connection: Mutex::new(None) }
    }

    /// Returns a Podman service whose requests may take up to `timeout`.
    pub(crate) fn podman(endpoint: &str, timeout: Duration) -> Self {
        Self { engine: Engine::Podman { timeout }, ..Self::new(Address::without_tls(endpoint)) }
    }

    /// Whether the daemon has ever answered.
    pub(crate) fn has_answered(&self) -> bool {
        self.connection.lock().is_some()
    }

    /// Returns where the daemon listens.
    pub(crate) fn endpoint(&self) -> &str {
        &self.address.endpoint
    }

    pub(crate) fn tls(&self) -> Option<&TlsFiles> {
        self.address.tls.as_ref()
    }

    /// Whether the daemon is on this host, so that its processes are ours to see.
    pub(crate) fn is_local(&self) -> bool {
        self.endpoint().starts_with("unix://")
    }

    /// Returns the connection; asks the daemon who it is the first time.
    pub(crate) async fn connect(&self) -> Result<Connection, Unreachable> {
        let known = self.connection.lock().clone();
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
                return Libpod::connect(self.endpoint(), timeout).await;
            }
            let api = Api::new(self.address.clone(), ANSWER);
            let info = Arc::new(Info::of_docker(&api).await?);
            Ok::<_, Error>(Connection { api, info, libpod: None })
        };
        let unreachable = |reason| Unreachable { daemon, endpoint: self.endpoint().to_owned(), reason };
        match tokio::time::timeout(patience, hello).await {
            Ok(Ok(connection)) => {
                *self.connection.lock() = Some(connection.clone());
                Ok(connection)
            }
            Ok(Err(error)) => Err(unreachable(reason(&error))),
            Err(_) => Err(unreachable(format!("no answer within {}s", patience.as_secs()))),
        }
    }
}

impl Connection {
    /// The call that is answered when a container has ended.
    pub(crate) fn wait_call(&self, container: &str) -> Call {
        match self.libpod {
            Some(_) => Libpod::wait_call(container),
            None => Call::new("POST", &format!("/containers/{container}/wait?condition=not-running")),
        }
    }

    /// Returns the state of a container.
    pub(crate) async fn state(&self, container: &str) -> Result<ContainerState, Error> {
        match &self.libpod {
            Some(libpod) => libpod.state(container).await,
            None => Ok(ContainerState::of(&self.inspect(container).await?["State"])),
        }
    }

    /// Returns all that the daemon knows of a container.
    pub(crate) async fn inspect(&self, container: &str) -> Result<Value, Error> {
        self.api.get(&format!("/containers/{container}/json")).await
    }

    /// Creates a container and returns its id.
    pub(crate) async fn create(&self, name: &str, body: &Value) -> Result<String, Error> {
        let path = format!("/containers/create?name={}", percent_encode(name));
        id(&self.api.json(Call::new("POST", &path).json(body)).await?)
    }

    /// Starts a container; one that runs is fine.
    pub(crate) async fn start(&self, container: &str) -> Result<(), Error> {
        self.api.order("POST", &format!("/containers/{container}/start")).await
    }

    /// Confines a running container to some cores.
    pub(crate) async fn set_cores(&self, container: &str, cores: &str) -> Result<(), Error> {
        let call = match &self.libpod {
            // Users are not given that controller.
            Some(libpod) if libpod.rootless => return Ok(()),
            Some(_) => Libpod::update_call(container).json(&serde_json::json!({ "cpu": { "cpus": cores } })),
            None => Call::new("POST", &format!("/containers/{container}/update"))
                .json(&serde_json::json!({ "CpusetCpus": cores })),
        };
        self.api.bytes(call).await.map(drop)
    }

    /// Returns the id of a local image.
    pub(crate) async fn image_id(&self, name: &str) -> Result<String, Error> {
        let name = percent_encode(name).replace("%2F", "/").replace("%3A", ":").replace("%40", "@");
        id(&self.api.get(&format!("/images/{name}/json")).await?)
    }

    /// Whether a request to stop can say by which signal.
    pub(crate) fn stops_by_signal(&self) -> bool {
        self.info.api_version >= STOP_SIGNAL
    }

    /// Whether the hardware address of a container is read from its network, and not from the top of the request.
    pub(crate) fn finds_address_of_network(&self) -> bool {
        self.info.api_version >= ADDRESS_OF_NETWORK
    }
}

/// Returns what went wrong: the daemon's own words where it has answered.
pub(crate) fn reason(error: &Error) -> String {
    match error {
        Error::Refused { message, .. } | Error::Reported(message) => message.trim().to_owned(),
        other => with_causes(other),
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
        Error::Refused { status: 500, message }
            if message.ends_with("container state improper")
                || message.contains("that name is already in use") =>
        {
            Some(409)
        }
        Error::Refused { status, .. } => Some(*status),
        _ => None,
    }
}
