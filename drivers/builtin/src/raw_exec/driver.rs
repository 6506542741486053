//! The driver: tasks by way of executors.

use driver::config::ConfigErrors;
use driver::{
    BoxFuture, Capabilities, ConfigMap, ExecRequest, ExecSession, Fingerprint, FsIsolation, StartError,
    TaskConfig, TaskError, TaskHandle, TaskId,
};

use super::RawExecOptions;
use super::config::Config;
use super::fingerprint::fingerprint;
use super::spec;
use crate::process::{ProcessDriver, ProcessKind, Tasks, host_command};

const NAME: &str = "raw_exec";

/// The `raw_exec` driver.
pub type RawExec = ProcessDriver<RawExecKind>;

/// Programs of the host, without isolation.
#[derive(Debug)]
pub struct RawExecKind {
    options: RawExecOptions,
}

impl RawExec {
    /// Makes a driver that holds no task yet.
    #[must_use]
    pub fn new(options: RawExecOptions) -> Self {
        let (executor, state_root) = (options.executor.clone(), options.state_root.clone());
        Self::of(RawExecKind { options }, executor, state_root)
    }
}

impl ProcessKind for RawExecKind {
    fn name(&self) -> &'static str {
        NAME
    }

    fn capabilities(&self) -> Capabilities {
        Capabilities { send_signals: true, exec: true, fs_isolation: FsIsolation::None }
    }

    fn fingerprint(&self) -> BoxFuture<'_, Fingerprint> {
        Box::pin(async { fingerprint(NAME, &self.options) })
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
            if !self.options.enabled {
                return Err(StartError::Fatal("driver raw_exec is disabled on this node".to_owned()));
            }
            let options = self.options.clone();
            tasks.start(task, move |task| spec::of(&options, config, task)).await
        })
    }

    fn exec<'a>(
        &'a self,
        tasks: &'a Tasks,
        id: &'a TaskId,
        request: ExecRequest,
    ) -> BoxFuture<'a, Result<ExecSession, TaskError>> {
        Box::pin(tasks.exec(id, request, host_command::candidates))
    }
}
