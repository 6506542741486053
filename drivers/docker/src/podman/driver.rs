//! The driver: it routes each task to one of the configured Podman services.

use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use driver::config::ConfigErrors;
use driver::signal::{Signal, UnknownSignal};
use driver::{
    BoxFuture, Capabilities, ConfigMap, Driver, DriverNetwork, ExecRequest, ExecSession, ExitResult,
    Fingerprint, FsIsolation, Health, KeepAlloc, Leftovers, OutputGap, PortTarget, PullObserver,
    RecoverError, Resources, SharedCores, StartError, StopRequest, TaskConfig, TaskError, TaskHandle, TaskId,
    TaskStats,
};
use executor::link::Program;
use futures::future::join_all;

use super::joins::Joins;
use super::settings::DEFAULT_SOCKET;
use super::{NAME, PodmanSettings, config, start};
use crate::address::Address;
use crate::daemon::{Connection, Daemon};
use crate::events;
use crate::leftovers::Reaper;
use crate::record::{Record, Records};
use crate::tasks::Tasks;

/// The `podman` driver.
pub struct Podman {
    settings: PodmanSettings,
    /// Never empty; the default comes first.
    services: Vec<Service>,
}

struct Service {
    name: String,
    daemon: Arc<Daemon>,
    tasks: Tasks,
    joins: Joins,
    reaper: Reaper,
}

impl Podman {
    /// Creates a driver that keeps its records in `state_dir` and runs `executor` to collect logs.
    #[must_use]
    pub fn new(settings: PodmanSettings, state_dir: &Path, executor: &Program) -> Self {
        if settings.recover_stopped {
            tracing::warn!(
                "podman: recover_stopped has no effect: a stopped task restarts in a new container"
            );
        }
        let service = |(name, endpoint): &(String, String)| {
            let daemon = Arc::new(Daemon::podman(endpoint, settings.timeout));
            let records = Records::new(state_dir.join(name));
            let mut tasks = Tasks::new(NAME, settings.containers.clone(), Arc::clone(&daemon), records);
            tasks.executor = executor.clone();
            Service {
                name: name.clone(),
                daemon,
                tasks,
                joins: Joins::default(),
                reaper: Reaper::new(settings.containers.dangling.clone()),
            }
        };
        Self { services: settings.sockets.iter().map(service).collect(), settings }
    }

    fn service_of(&self, config: &ConfigMap) -> Result<&Service, StartError> {
        let socket = config.get("socket").filter(|name| !name.is_null());
        // A name may be written as a number.
        let socket = socket.map(|name| name.as_str().map_or_else(|| name.to_string(), str::to_owned));
        let name = socket.as_deref().filter(|name| !name.is_empty()).unwrap_or(DEFAULT_SOCKET);
        let found = self.services.iter().find(|service| service.name == name);
        found.or(self.services.first().filter(|_| name == DEFAULT_SOCKET)).ok_or_else(|| {
            let known: Vec<&str> = self.services.iter().map(|service| service.name.as_str()).collect();
            StartError::Fatal(format!(
                "config.socket: this node has no socket {name:?}, only {}",
                known.join(", ")
            ))
        })
    }

    /// Returns the tasks of the service that tracks `id`. For an unknown task, any service gives the right error.
    fn tasks_of(&self, id: &TaskId) -> &Tasks {
        let found = self.services.iter().find(|service| service.tasks.is_tracked(id));
        &found.unwrap_or(&self.services[0]).tasks
    }

    /// The driver is healthy while at least one service answers; attributes say which do.
    async fn probe(&self) -> Fingerprint {
        let answers = join_all(self.services.iter().map(|service| service.daemon.greet())).await;
        let mut found = Fingerprint::healthy(NAME);
        let mut failures = Vec::new();
        for (index, (service, answer)) in self.services.iter().zip(answers).enumerate() {
            match answer {
                Ok(connection) => {
                    for (key, value) in attributes(&connection) {
                        if index == 0 {
                            found.attributes.insert(format!("driver.{NAME}.{key}"), value.clone());
                        }
                        found.attributes.insert(format!("driver.{NAME}.{}.{key}", service.name), value);
                    }
                    service.reaper.run_if_due(&service.daemon, &service.tasks).await;
                }
                Err(error) => failures.push(error.to_string()),
            }
        }
        if failures.len() == self.services.len() {
            let seen = self.services.iter().any(|service| service.daemon.has_answered());
            found.health = if seen { Health::Unhealthy } else { Health::Undetected };
            found.attributes.clear();
        }
        if !failures.is_empty() {
            found.description = failures.join("; ");
        }
        found
    }
}

fn attributes(connection: &Connection) -> [(&'static str, String); 3] {
    let libpod = connection.libpod.clone().unwrap_or_default();
    [
        ("version", connection.info.server_version.clone().unwrap_or_default()),
        ("rootless", libpod.rootless.to_string()),
        ("cgroupVersion", if libpod.cgroup_v2 { "v2" } else { "v1" }.to_owned()),
    ]
}

impl Driver for Podman {
    fn name(&self) -> &'static str {
        NAME
    }

    fn capabilities(&self) -> Capabilities {
        Capabilities { send_signals: true, exec: true, fs_isolation: FsIsolation::Image }
    }

    fn service_socket(&self, task: &TaskConfig) -> Option<&Path> {
        let service = self.service_of(&task.config).ok()?;
        service.daemon.endpoint().strip_prefix("unix://").map(Path::new)
    }

    fn may_use_host_users(&self) -> bool {
        let mut sockets =
            self.services.iter().filter_map(|service| service.daemon.endpoint().strip_prefix("unix://"));
        !sockets.all(|socket| std::fs::metadata(socket).is_ok_and(|socket| socket.uid() == 0))
    }

    fn fingerprint(&self) -> BoxFuture<'_, Fingerprint> {
        Box::pin(self.probe())
    }

    fn validate(&self, block: &ConfigMap) -> Result<(), ConfigErrors> {
        config::decode(block).map(drop)
    }

    fn start(&self, task: TaskConfig) -> BoxFuture<'_, Result<TaskHandle, StartError>> {
        self.start_observed(task, &|_| ())
    }

    fn start_observed<'a>(
        &'a self,
        task: TaskConfig,
        observer: PullObserver<'a>,
    ) -> BoxFuture<'a, Result<TaskHandle, StartError>> {
        Box::pin(async move {
            let config = config::decode(&task.config)?;
            let service = self.service_of(&task.config)?;
            start::start(&service.tasks, &service.joins, &self.settings, &config, &task, observer).await
        })
    }

    fn find(&self, id: &TaskId) -> std::io::Result<Option<TaskHandle>> {
        self.services.iter().find_map(|service| service.tasks.find(id).transpose()).transpose()
    }

    fn remove_leftovers(&self, keep: KeepAlloc) -> BoxFuture<'_, std::io::Result<Leftovers>> {
        Box::pin(async move {
            let (mut records, mut unread) = (Vec::new(), None);
            for service in &self.services {
                let listing = service.tasks.records.all();
                records.extend(listing.found);
                unread = unread.or(listing.error);
            }
            let forgotten: Vec<TaskId> =
                records.into_iter().map(|record| record.task).filter(|id| !keep(&id.alloc)).collect();
            for task in forgotten {
                if self.tasks_of(&task).is_tracked(&task) {
                    continue;
                }
                match self.destroy(&task).await {
                    Ok(()) => tracing::info!(%task, "removed a container that the servers have forgotten"),
                    Err(error) => tracing::warn!(%error, "cannot remove a forgotten container"),
                }
            }
            unread.map_or_else(|| Ok(Leftovers::default()), Err)
        })
    }

    fn recover<'a>(&'a self, handle: &'a TaskHandle) -> BoxFuture<'a, Result<(), RecoverError>> {
        Box::pin(async move {
            let record: Record = handle.state(NAME)?;
            match self.services.iter().find(|service| service.daemon.endpoint() == record.endpoint) {
                Some(service) => service.tasks.recover(handle).await,
                None => {
                    let removed = crate::leftovers::remove_left(&record, podman_at).await;
                    let reason = removed.map_or_else(
                        |error| error.to_string(),
                        |()| "its socket is no longer configured".to_owned(),
                    );
                    Err(RecoverError::Lost { id: handle.id.clone(), reason })
                }
            }
        })
    }

    fn output_gap<'a>(&'a self, id: &'a TaskId) -> BoxFuture<'a, OutputGap> {
        Box::pin(self.tasks_of(id).gaps(id).take())
    }

    fn wait<'a>(&'a self, id: &'a TaskId) -> BoxFuture<'a, Result<ExitResult, TaskError>> {
        Box::pin(self.tasks_of(id).wait(id))
    }

    fn network<'a>(&'a self, id: &'a TaskId) -> BoxFuture<'a, Option<DriverNetwork>> {
        Box::pin(self.tasks_of(id).network(id))
    }

    fn pid<'a>(&'a self, id: &'a TaskId) -> BoxFuture<'a, Option<i32>> {
        Box::pin(self.tasks_of(id).pid(id))
    }

    fn port_target<'a>(&'a self, id: &'a TaskId, port: u16) -> BoxFuture<'a, Option<PortTarget>> {
        Box::pin(self.tasks_of(id).port_target(id, port))
    }

    fn keep_limits<'a>(
        &'a self,
        id: &'a TaskId,
        _: Resources,
        shared: &'a SharedCores,
    ) -> BoxFuture<'a, Result<(), TaskError>> {
        Box::pin(self.tasks_of(id).keep_cores(id, shared))
    }

    fn is_reachable(&self, config: Option<&ConfigMap>) -> BoxFuture<'_, bool> {
        let service = config.and_then(|config| self.service_of(config).ok());
        Box::pin(async move {
            // The start reports an unknown socket.
            let Some(service) = service else { return true };
            events::answers(&service.daemon).await
        })
    }

    fn mounted_files(&self, id: &TaskId) -> Vec<PathBuf> {
        self.services.iter().flat_map(|service| service.tasks.mounted_files(id)).collect()
    }

    fn stop<'a>(&'a self, id: &'a TaskId, request: StopRequest) -> BoxFuture<'a, Result<(), TaskError>> {
        Box::pin(self.tasks_of(id).stop(id, request))
    }

    fn parse_signal(&self, name: &str) -> Result<Signal, UnknownSignal> {
        Signal::parse_with_real_time(name)
    }

    fn signal<'a>(&'a self, id: &'a TaskId, signal: Signal) -> BoxFuture<'a, Result<(), TaskError>> {
        Box::pin(self.tasks_of(id).signal(id, signal))
    }

    fn stats<'a>(&'a self, id: &'a TaskId) -> BoxFuture<'a, Result<TaskStats, TaskError>> {
        Box::pin(async move {
            let mut stats = self.tasks_of(id).stats(id).await?;
            // Podman reports only the total.
            (stats.memory.rss, stats.memory.shared) = (stats.memory.usage, 0);
            Ok(stats)
        })
    }

    fn exec<'a>(
        &'a self,
        id: &'a TaskId,
        request: ExecRequest,
    ) -> BoxFuture<'a, Result<ExecSession, TaskError>> {
        Box::pin(self.tasks_of(id).exec(id, request))
    }

    fn destroy<'a>(&'a self, id: &'a TaskId) -> BoxFuture<'a, Result<(), TaskError>> {
        Box::pin(async move {
            for service in &self.services {
                service.tasks.destroy(id).await?;
            }
            Ok(())
        })
    }
}

fn podman_at(address: Address) -> Daemon {
    Daemon::podman(&address.endpoint, PodmanSettings::default().timeout)
}

/// Removes the containers of an agent that is gone, and returns what could not be removed. Blocks.
#[must_use]
pub fn remove_leftovers(state_dir: &Path) -> Vec<String> {
    let sockets = std::fs::read_dir(state_dir).into_iter().flatten().flatten();
    sockets.flat_map(|socket| crate::leftovers::remove_recorded(&socket.path(), podman_at)).collect()
}
