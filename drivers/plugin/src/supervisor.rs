//! Keeping one plugin running: it is launched again, after growing pauses, whenever it exits or stops answering.

use std::collections::BTreeSet;
use std::future::pending;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use driver::Fingerprint;
use grpc::{Channel, health};
use parking_lot::Mutex;
use primitives::NodeDevice;
use tokio::sync::{mpsc, watch};
use tokio::time::{Instant, sleep, timeout};

use crate::output::shorten;
use crate::process::{EXIT, Identity, Process};
use crate::proto::base::Stdio;
use crate::session::Session;
use crate::{DeviceStats, Host, PluginConfig, TaskEvent, devices, tasks};

const FIRST_PAUSE: Duration = Duration::from_millis(250);
const LONGEST_PAUSE: Duration = Duration::from_secs(60);
const PING_EVERY: Duration = Duration::from_secs(10);
const PING_TIMEOUT: Duration = Duration::from_secs(30);

/// The state that all plugins of a node share.
pub(crate) struct Context {
    pub(crate) host: Host,
    pub(crate) started: Instant,
    /// Signalled when the status of any plugin changes.
    pub(crate) changed: watch::Sender<()>,
    pub(crate) stopping: watch::Sender<bool>,
    pub(crate) events: mpsc::Sender<TaskEvent>,
    /// Dynamic users that tasks have.
    pub(crate) users: Mutex<BTreeSet<u32>>,
}

/// One plugin, across all of its processes.
pub(crate) struct Plugin {
    pub(crate) config: PluginConfig,
    pub(crate) context: Arc<Context>,
    pub(crate) dir: PathBuf,
    pub(crate) status: watch::Sender<Status>,
    pub(crate) device_stats: Mutex<Vec<DeviceStats>>,
    /// Held while the leftovers of an earlier run of a task are removed.
    pub(crate) cleanup: tokio::sync::Mutex<()>,
}

/// The last that was heard of a plugin.
#[derive(Default)]
pub(crate) struct Status {
    /// `None` while no process is ready.
    pub(crate) session: Option<Arc<Session>>,
    /// Whether it has sent a fingerprint or failed since the agent started.
    pub(crate) settled: bool,
    pub(crate) failure: Option<String>,
    pub(crate) fingerprint: Option<Fingerprint>,
    pub(crate) devices: Vec<NodeDevice>,
}

impl Plugin {
    pub(crate) fn new(config: PluginConfig, context: &Arc<Context>) -> Self {
        Self {
            dir: context.host.state_dir.join(&config.name),
            config,
            context: Arc::clone(context),
            status: watch::Sender::default(),
            device_stats: Mutex::default(),
            cleanup: tokio::sync::Mutex::default(),
        }
    }

    pub(crate) fn session(&self) -> Option<Arc<Session>> {
        self.status.borrow().session.clone()
    }

    /// Waits until a process is ready.
    pub(crate) async fn ready(&self) -> Arc<Session> {
        let mut status = self.status.subscribe();
        loop {
            if let Some(session) = self.session() {
                return session;
            }
            // The sender is in `self`.
            let _ = status.changed().await;
        }
    }

    /// Says why the plugin cannot be used now.
    pub(crate) fn trouble(&self) -> String {
        match &self.status.borrow().failure {
            Some(failure) => format!("plugin {} failed: {failure}", self.config.name),
            None => format!("plugin {} is starting", self.config.name),
        }
    }

    /// Publishes a fingerprint or a failure.
    pub(crate) fn report(&self, change: impl FnOnce(&mut Status)) {
        self.status.send_modify(|status| {
            status.settled = true;
            change(status);
        });
        self.context.changed.send_replace(());
    }

    /// Ends the recorded process, so that two never run at once.
    async fn end_earlier(&self) -> std::io::Result<()> {
        let Some(earlier) = Identity::read(&self.dir)? else { return Ok(()) };
        if let (Some(address), Some(_)) = (&earlier.address, earlier.process()?) {
            let _ = timeout(EXIT, tasks::abort_starts(self, address)).await;
        }
        earlier.end(&self.dir)
    }

    /// Runs the plugin until the agent stops.
    pub(crate) async fn supervise(self: Arc<Self>) {
        let mut pause = FIRST_PAUSE;
        let mut program = None;
        loop {
            let launched = Instant::now();
            let failure = match self.end_earlier().await {
                Ok(()) => self.run_once(&mut program).await,
                Err(error) => Some(format!("cannot end its earlier process: {error}")),
            };
            let Some(failure) = failure else { return };
            if launched.elapsed() > 2 * LONGEST_PAUSE {
                pause = FIRST_PAUSE;
            }
            self.fail(&shorten(&failure));
            if timeout(pause, self.stopping()).await.is_ok() {
                return;
            }
            pause = LONGEST_PAUSE.min(pause * 2);
        }
    }

    fn fail(&self, failure: &str) {
        if self.status.borrow().failure.as_deref() != Some(failure) {
            tracing::warn!(plugin = self.config.name, "the plugin failed and will be restarted: {failure}");
        }
        self.device_stats.lock().clear();
        self.report(|status| {
            (status.session, status.fingerprint, status.failure) = (None, None, Some(failure.to_owned()));
            // Tasks may still hold these devices, so they stay listed.
            for instance in status.devices.iter_mut().flat_map(|group| &mut group.instances) {
                (instance.healthy, instance.health_description) = (false, "its plugin is not running".into());
            }
        });
    }

    async fn stopping(&self) {
        let _ = self.context.stopping.subscribe().wait_for(|stopping| *stopping).await;
    }

    /// Runs one process. Returns why it failed, or `None` when the agent stops.
    async fn run_once(&self, last: &mut Option<PathBuf>) -> Option<String> {
        let again = last.as_deref().map(|last| self.config.program_after(last));
        let program = match again.map_or_else(|| self.config.program(), Ok) {
            Ok(program) => last.insert(program).as_path(),
            Err(failure) => return Some(failure),
        };
        let mut process = match Process::spawn(program, &self.config, &self.context.host, &self.dir) {
            Ok(process) => process,
            Err(error) => return Some(format!("cannot run {}: {error}", program.display())),
        };
        let failure = tokio::select! {
            failure = self.attend(&mut process) => Some(failure),
            () = self.stopping() => None,
        };
        if let (None, Some(session)) = (&failure, self.session()) {
            let _ = timeout(EXIT, async { tokio::join!(session.shut_down(), process.exited()) }).await;
        }
        process.kill(&self.dir).await;
        failure
    }

    async fn attend(&self, process: &mut Process) -> String {
        let address = match process.handshake(&self.config.name, &self.dir).await {
            Ok(address) => address,
            Err(failure) => return failure,
        };
        let symptom = match address.connect().await {
            Ok(channel) => tokio::select! {
                () = process.exited() => "it exited".to_owned(),
                failure = ping(&channel) => failure,
                failure = self.serve(&channel) => failure,
                failure = self.forward_stdio(&channel) => failure,
            },
            Err(status) => status.message,
        };
        process.explain(symptom).await
    }

    async fn serve(&self, channel: &Channel) -> String {
        let session = match Session::open(channel, &self.config, &self.context.host).await {
            Ok(session) => Arc::new(session),
            Err(failure) => return failure,
        };
        tracing::info!(
            plugin = self.config.name,
            name = session.info.name,
            version = session.info.version,
            "started a plugin"
        );
        self.status
            .send_modify(|status| (status.session, status.failure) = (Some(Arc::clone(&session)), None));
        if session.is_driver() {
            tasks::monitor(self, &session).await
        } else {
            devices::monitor(self, &session).await
        }
    }

    /// A plugin that prints blocks unless this stream is read. Old plugins do not have it, so its end is no failure.
    async fn forward_stdio(&self, channel: &Channel) -> String {
        if let Ok(mut stream) = channel.server_stream("/plugin.GRPCStdio/StreamStdio", &()).await {
            while let Ok(Some(Stdio { data })) = stream.next().await {
                tracing::debug!(plugin = self.config.name, "{}", String::from_utf8_lossy(&data).trim_end());
            }
        }
        pending().await
    }
}

async fn ping(channel: &Channel) -> String {
    loop {
        match health::check(channel, "plugin", PING_TIMEOUT).await {
            Ok(health::SERVING) => sleep(PING_EVERY).await,
            Ok(_) => return "it reports that it is not serving".to_owned(),
            Err(status) => return format!("its health check failed: {}", status.message),
        }
    }
}
