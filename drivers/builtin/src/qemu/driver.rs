//! The driver: virtual machines by way of executors.

use std::path::PathBuf;

use driver::config::ConfigErrors;
use driver::signal::Signal;
use driver::{
    BoxFuture, Capabilities, ConfigMap, Driver, ExecRequest, ExecSession, ExitResult, Fingerprint,
    FsIsolation, RecoverError, StartError, StopRequest, TaskConfig, TaskError, TaskHandle, TaskId, TaskStats,
};

use super::config::Config;
use super::fingerprint::fingerprint;
use super::{QemuOptions, monitor, spec};
use crate::process::Tasks;

const NAME: &str = "qemu";
/// Changes nothing: the timeout of a request to stop runs, and the machine decides what it does.
const CONTINUE: i32 = 18;

/// The `qemu` driver.
#[derive(Debug)]
pub struct Qemu {
    options: QemuOptions,
    tasks: Tasks,
}

impl Qemu {
    /// Makes a driver that holds no task yet.
    #[must_use]
    pub fn new(options: QemuOptions) -> Self {
        let tasks = Tasks::new(NAME, options.executor.clone(), options.state_root.clone());
        Self { options, tasks }
    }

    async fn start_task(&self, task: TaskConfig) -> Result<TaskHandle, StartError> {
        let config = Config::decode(&task.config)?;
        let settings = self.options.settings.clone();
        self.tasks.start(task, move |task| spec::of(&settings, &config, task)).await
    }

    /// Returns why something cannot be done with a task that is held.
    async fn refusal(&self, id: &TaskId, reason: &str) -> TaskError {
        let held = self.tasks.ask(id, |_| ()).await;
        held.err().unwrap_or_else(|| TaskError::Failed { id: id.clone(), reason: reason.to_owned() })
    }

    /// Presses the power button where there is one; the executor keeps the timeout either way.
    async fn stop_task(&self, id: &TaskId, mut request: StopRequest) -> Result<(), TaskError> {
        if !request.timeout.is_zero() {
            let pressed = self.tasks.ask(id, |executor| {
                // The monitor's socket is where QEMU was started.
                let dir = executor.task().map(|task| PathBuf::from(format!("/proc/{}/cwd", task.pid)));
                dir.is_some_and(|dir| monitor::press_power_button(&dir).is_ok())
            });
            if pressed.await? {
                request.signal = Signal::from_number(CONTINUE);
            }
        }
        self.tasks.stop(id, request).await
    }
}

impl Driver for Qemu {
    fn name(&self) -> &'static str {
        NAME
    }

    fn capabilities(&self) -> Capabilities {
        Capabilities { send_signals: false, exec: false, fs_isolation: FsIsolation::None }
    }

    fn fingerprint(&self) -> BoxFuture<'_, Fingerprint> {
        Box::pin(fingerprint(NAME))
    }

    fn validate(&self, config: &ConfigMap) -> Result<(), ConfigErrors> {
        Config::decode(config).map(drop)
    }

    fn start(&self, task: TaskConfig) -> BoxFuture<'_, Result<TaskHandle, StartError>> {
        Box::pin(self.start_task(task))
    }

    fn find(&self, id: &TaskId) -> Option<TaskHandle> {
        self.tasks.find(id)
    }

    fn recover<'a>(&'a self, handle: &'a TaskHandle) -> BoxFuture<'a, Result<(), RecoverError>> {
        Box::pin(self.tasks.recover(handle))
    }

    fn wait<'a>(&'a self, id: &'a TaskId) -> BoxFuture<'a, Result<ExitResult, TaskError>> {
        Box::pin(self.tasks.wait(id))
    }

    fn stop<'a>(&'a self, id: &'a TaskId, request: StopRequest) -> BoxFuture<'a, Result<(), TaskError>> {
        Box::pin(self.stop_task(id, request))
    }

    fn signal<'a>(&'a self, id: &'a TaskId, _signal: Signal) -> BoxFuture<'a, Result<(), TaskError>> {
        Box::pin(async move { Err(self.refusal(id, "a virtual machine takes no signals").await) })
    }

    fn exec<'a>(
        &'a self,
        id: &'a TaskId,
        _request: ExecRequest,
    ) -> BoxFuture<'a, Result<ExecSession, TaskError>> {
        Box::pin(async move { Err(self.refusal(id, "nobody can run commands in a virtual machine").await) })
    }

    fn stats<'a>(&'a self, id: &'a TaskId) -> BoxFuture<'a, Result<TaskStats, TaskError>> {
        Box::pin(self.tasks.stats(id))
    }

    fn destroy<'a>(&'a self, id: &'a TaskId) -> BoxFuture<'a, Result<(), TaskError>> {
        Box::pin(self.tasks.destroy(id))
    }
}
