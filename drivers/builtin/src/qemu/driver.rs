//! The driver: virtual machines by way of executors.

use std::path::PathBuf;

use driver::config::ConfigErrors;
use driver::signal::Signal;
use driver::{
    BoxFuture, Capabilities, ConfigMap, ExecRequest, ExecSession, Fingerprint, FsIsolation, StartError,
    StopRequest, TaskConfig, TaskError, TaskHandle, TaskId,
};

use super::config::Config;
use super::fingerprint::fingerprint;
use super::{QemuOptions, QemuSettings, monitor, spec};
use crate::process::{ProcessDriver, ProcessKind, Tasks};

const NAME: &str = "qemu";
/// Changes nothing: the timeout of a request to stop runs, and the machine decides what it does.
const CONTINUE: i32 = 18;

/// The `qemu` driver.
pub type Qemu = ProcessDriver<QemuKind>;

/// Virtual machines.
#[derive(Debug)]
pub struct QemuKind {
    settings: QemuSettings,
}

impl Qemu {
    /// Makes a driver that holds no task yet.
    #[must_use]
    pub fn new(options: QemuOptions) -> Self {
        Self::of(QemuKind { settings: options.settings }, options.executor, options.state_root)
    }
}

/// Returns why something cannot be done with a task that is held.
async fn refusal(tasks: &Tasks, id: &TaskId, reason: &str) -> TaskError {
    let held = tasks.ask(id, |_| ()).await;
    held.err().unwrap_or_else(|| TaskError::Failed { id: id.clone(), reason: reason.to_owned() })
}

/// Presses the power button where there is one; the executor keeps the timeout either way.
async fn shut_down(tasks: &Tasks, id: &TaskId, mut request: StopRequest) -> Result<(), TaskError> {
    if !request.timeout.is_zero() {
        let pressed = tasks.ask(id, |executor| {
            // The monitor's socket is where QEMU was started.
            let dir = executor.task().map(|task| PathBuf::from(format!("/proc/{}/cwd", task.pid)));
            dir.is_some_and(|dir| monitor::press_power_button(&dir).is_ok())
        });
        if pressed.await? {
            request.signal = Signal::from_number(CONTINUE);
        }
    }
    tasks.stop(id, request).await
}

impl ProcessKind for QemuKind {
    fn name(&self) -> &'static str {
        NAME
    }

    fn capabilities(&self) -> Capabilities {
        Capabilities { send_signals: false, exec: false, fs_isolation: FsIsolation::None }
    }

    fn limits_memory(&self) -> bool {
        false
    }

    fn fingerprint(&self) -> BoxFuture<'_, Fingerprint> {
        Box::pin(fingerprint(NAME))
    }

    fn validate(&self, config: &ConfigMap) -> Result<(), ConfigErrors> {
        Config::decode(config).map(drop)
    }

    fn start<'a>(
        &'a self,
        tasks: &'a Tasks,
        task: TaskConfig,
    ) -> BoxFuture<'a, Result<TaskHandle, StartError>> {
        Box::pin(async move {
            let config = Config::decode(&task.config)?;
            let settings = self.settings.clone();
            tasks.start(task, move |task| spec::of(&settings, &config, &task)).await
        })
    }

    fn stop<'a>(
        &'a self,
        tasks: &'a Tasks,
        id: &'a TaskId,
        request: StopRequest,
    ) -> BoxFuture<'a, Result<(), TaskError>> {
        Box::pin(shut_down(tasks, id, request))
    }

    fn signal<'a>(
        &'a self,
        tasks: &'a Tasks,
        id: &'a TaskId,
        _signal: Signal,
    ) -> BoxFuture<'a, Result<(), TaskError>> {
        Box::pin(async move { Err(refusal(tasks, id, "a virtual machine takes no signals").await) })
    }

    fn exec<'a>(
        &'a self,
        tasks: &'a Tasks,
        id: &'a TaskId,
        _request: ExecRequest,
    ) -> BoxFuture<'a, Result<ExecSession, TaskError>> {
        Box::pin(async move { Err(refusal(tasks, id, "nobody can run commands in a virtual machine").await) })
    }
}
