//! The driver: tasks as containers.

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use driver::config::ConfigErrors;
use driver::signal::{Signal, UnknownSignal};
use driver::{
    BoxFuture, Capabilities, ConfigMap, Driver, DriverNetwork, ExecRequest, ExecSession, ExitResult,
    Fingerprint, FsIsolation, Health, KeepAlloc, Leftovers, OutputGap, PortTarget, PullObserver,
    RecoverError, Resources, SharedCores, StartError, StopRequest, TaskConfig, TaskError, TaskHandle, TaskId,
    TaskStats,
};

use crate::address::Address;
use crate::config::Config;
use crate::daemon::{Connection, Daemon};
use crate::fingerprint::fingerprint;
use crate::leftovers::Reaper;
use crate::record::Records;
use crate::settings::DockerSettings;
use crate::tasks::Tasks;
use crate::{events, pause};

const NAME: &str = "docker";

/// The `docker` driver.
pub struct Docker {
    settings: DockerSettings,
    daemon: Arc<Daemon>,
    tasks: Tasks,
    records: Records,
    reaper: Reaper,
    /// Whether the daemon has answered once.
    seen: AtomicBool,
}

impl Docker {
    /// Makes a driver that holds no task yet. `state_dir` is where it remembers its containers; no two agents of a daemon
    /// share one.
    #[must_use]
    pub fn new(settings: DockerSettings, state_dir: PathBuf) -> Self {
        let address = Address::configured(&settings, |name| std::env::var(name).ok());
        let daemon = Arc::new(Daemon::new(address));
        if !daemon.is_local() && daemon.tls().is_some_and(|tls| tls.skip_verify) {
            tracing::warn!("the certificate of the Docker daemon is not verified: set DOCKER_TLS_VERIFY=1");
        }
        let records = Records::new(state_dir);
        let tasks = Tasks::new(NAME, settings.clone(), Arc::clone(&daemon), records.clone());
        let reaper = Reaper::new(settings.dangling.clone());
        Self { settings, daemon, tasks, records, reaper, seen: AtomicBool::new(false) }
    }

    /// Removes every container of an earlier agent whose allocation is not in `keep`. Returns the names of their tasks.
    ///
    /// # Errors
    /// Text that says why the daemon could not be asked.
    pub async fn sweep(&self, keep: impl Fn(&str) -> bool + Send + Sync) -> Result<Vec<String>, String> {
        self.reaper.sweep(&self.daemon, &self.tasks, keep).await
    }

    async fn connection(&self) -> Result<Connection, StartError> {
        self.daemon.connect().await.map_err(|error| StartError::Recoverable(error.to_string()))
    }

    async fn look(&self) -> Fingerprint {
        let found = fingerprint(NAME, &self.daemon, &self.settings, self.seen.load(Ordering::Relaxed)).await;
        if found.health == Health::Healthy {
            self.seen.store(true, Ordering::Relaxed);
            self.reaper.run_if_due(&self.daemon, &self.tasks).await;
            self.tasks.images.gc.resume(&self.records);
        }
        found
    }
}

impl Driver for Docker {
    fn name(&self) -> &'static str {
        NAME
    }

    fn capabilities(&self) -> Capabilities {
        Capabilities { send_signals: true, exec: true, fs_isolation: FsIsolation::Image }
    }

    fn fingerprint(&self) -> BoxFuture<'_, Fingerprint> {
        Box::pin(self.look())
    }

    fn validate(&self, config: &ConfigMap) -> Result<(), ConfigErrors> {
        Config::decode(config).map(drop)
    }

    fn start(&self, task: TaskConfig) -> BoxFuture<'_, Result<TaskHandle, StartError>> {
        self.start_observed(task, &|_| ())
    }

    fn start_observed<'a>(
        &'a self,
        task: TaskConfig,
        observer: PullObserver<'a>,
    ) -> BoxFuture<'a, Result<TaskHandle, StartError>> {
        Box::pin(self.tasks.start(task, observer))
    }

    fn find(&self, id: &TaskId) -> std::io::Result<Option<TaskHandle>> {
        self.tasks.find(id)
    }

    fn remove_leftovers(&self, keep: KeepAlloc) -> BoxFuture<'_, std::io::Result<Leftovers>> {
        Box::pin(async move {
            match self.sweep(&*keep).await {
                Ok(removed) => {
                    for task in removed {
                        tracing::info!(task, "removed a container that the servers have forgotten");
                    }
                }
                Err(reason) => tracing::debug!(reason, "no containers are looked for"),
            }
            Ok(Leftovers::default())
        })
    }

    fn recover<'a>(&'a self, handle: &'a TaskHandle) -> BoxFuture<'a, Result<(), RecoverError>> {
        Box::pin(self.tasks.recover(handle))
    }

    fn output_gap<'a>(&'a self, id: &'a TaskId) -> BoxFuture<'a, OutputGap> {
        Box::pin(self.tasks.gaps(id).take())
    }

    fn wait<'a>(&'a self, id: &'a TaskId) -> BoxFuture<'a, Result<ExitResult, TaskError>> {
        Box::pin(self.tasks.wait(id))
    }

    fn network<'a>(&'a self, id: &'a TaskId) -> BoxFuture<'a, Option<DriverNetwork>> {
        Box::pin(self.tasks.network(id))
    }

    fn pid<'a>(&'a self, id: &'a TaskId) -> BoxFuture<'a, Option<i32>> {
        Box::pin(self.tasks.pid(id))
    }

    fn port_target<'a>(&'a self, id: &'a TaskId, port: u16) -> BoxFuture<'a, Option<PortTarget>> {
        Box::pin(self.tasks.port_target(id, port))
    }

    fn keep_limits<'a>(
        &'a self,
        id: &'a TaskId,
        _: Resources,
        shared: &'a SharedCores,
    ) -> BoxFuture<'a, Result<(), TaskError>> {
        Box::pin(self.tasks.keep_cores(id, shared))
    }

    fn is_reachable(&self, _: Option<&ConfigMap>) -> BoxFuture<'_, bool> {
        Box::pin(events::answers(&self.daemon))
    }

    fn daemon_changed(&self) -> BoxFuture<'_, ()> {
        Box::pin(events::stopped_or_started(&self.daemon))
    }

    fn mounted_files(&self, id: &TaskId) -> Vec<PathBuf> {
        self.tasks.mounted_files(id)
    }

    fn make_network<'a>(
        &'a self,
        alloc: &'a str,
        hostname: Option<&'a str>,
    ) -> BoxFuture<'a, Result<Option<PathBuf>, StartError>> {
        Box::pin(async move {
            if !self.daemon.is_local() {
                let text = "containers of a daemon on another host cannot join networks of this one";
                return Err(StartError::Fatal(text.to_owned()));
            }
            let connection = self.connection().await?;
            pause::make(&connection, &self.records, self.daemon.endpoint(), alloc, hostname).await.map(Some)
        })
    }

    fn remove_network<'a>(&'a self, alloc: &'a str) -> BoxFuture<'a, Result<(), StartError>> {
        Box::pin(async move {
            if !pause::is_known(&self.records, alloc) {
                return Ok(());
            }
            pause::remove(&self.connection().await?, &self.records, alloc).await
        })
    }

    fn stop<'a>(&'a self, id: &'a TaskId, request: StopRequest) -> BoxFuture<'a, Result<(), TaskError>> {
        Box::pin(self.tasks.stop(id, request))
    }

    fn parse_signal(&self, name: &str) -> Result<Signal, UnknownSignal> {
        Signal::parse_with_real_time(name)
    }

    fn signal<'a>(&'a self, id: &'a TaskId, signal: Signal) -> BoxFuture<'a, Result<(), TaskError>> {
        Box::pin(self.tasks.signal(id, signal))
    }

    fn exec<'a>(
        &'a self,
        id: &'a TaskId,
        request: ExecRequest,
    ) -> BoxFuture<'a, Result<ExecSession, TaskError>> {
        Box::pin(self.tasks.exec(id, request))
    }

    fn stats<'a>(&'a self, id: &'a TaskId) -> BoxFuture<'a, Result<TaskStats, TaskError>> {
        Box::pin(self.tasks.stats(id))
    }

    fn destroy<'a>(&'a self, id: &'a TaskId) -> BoxFuture<'a, Result<(), TaskError>> {
        Box::pin(self.tasks.destroy(id))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_task_whose_record_is_unreadable_is_not_absent() {
        let dir = tempfile::tempdir().expect("directory");
        let endpoint = Some(format!("unix://{}/none.sock", dir.path().display()));
        let docker =
            Docker::new(DockerSettings { endpoint, ..DockerSettings::default() }, dir.path().to_path_buf());
        let id = TaskId { alloc: "a".to_owned(), task: "web".to_owned() };
        assert!(docker.find(&id).expect("readable").is_none());
        std::fs::create_dir(dir.path().join(format!("{}.json", id.plain_name()))).expect("directory");
        docker.find(&id).expect_err("unknown");
    }
}
