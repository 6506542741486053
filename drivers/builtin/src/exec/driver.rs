//! The driver: tasks by way of executors. Also that of other kinds of programs in the same world.

use std::collections::BTreeMap;

use driver::config::ConfigErrors;
use driver::{
    BoxFuture, Capabilities, ConfigMap, ExecRequest, ExecSession, Fingerprint, FsIsolation, StartError,
    TaskConfig, TaskError, TaskHandle, TaskId,
};

use super::ExecOptions;
use super::config::Config;
use super::fingerprint::fingerprint;
use super::{command, rights, spec};
use crate::process::{ProcessDriver, ProcessKind, Tasks};

/// A kind of program that runs in the world of `exec`.
#[derive(Debug)]
pub(crate) struct Kind {
    /// Name of the driver.
    pub(crate) name: &'static str,
    /// Checks a job's block, and says what it runs.
    pub(crate) decode: fn(&ConfigMap) -> Result<Config, ConfigErrors>,
    /// Says whether such programs can be run here.
    pub(crate) fingerprint: fn() -> BoxFuture<'static, Fingerprint>,
}

const EXEC: Kind =
    Kind { name: "exec", decode: Config::decode, fingerprint: || Box::pin(async { fingerprint(EXEC.name) }) };

/// The `exec` driver, and every driver that differs from it only in what it runs.
pub type Exec = ProcessDriver<ExecKind>;

/// Programs in a root, namespaces and rights of their own.
#[derive(Debug)]
pub struct ExecKind {
    kind: Kind,
    options: ExecOptions,
}

impl Exec {
    /// Makes a driver that holds no task yet.
    #[must_use]
    pub fn new(options: ExecOptions) -> Self {
        Self::of_kind(EXEC, options)
    }

    /// Makes a driver for another kind of program.
    pub(crate) fn of_kind(kind: Kind, options: ExecOptions) -> Self {
        let (executor, state_root) = (options.executor.clone(), options.state_root.clone());
        Self::of(ExecKind { kind, options }, executor, state_root)
    }
}

impl ProcessKind for ExecKind {
    fn name(&self) -> &'static str {
        self.kind.name
    }

    fn capabilities(&self) -> Capabilities {
        Capabilities { send_signals: true, exec: true, fs_isolation: FsIsolation::Chroot }
    }

    fn default_user(&self) -> Option<&'static str> {
        Some(rights::DEFAULT_USER)
    }

    fn fingerprint(&self) -> BoxFuture<'_, Fingerprint> {
        (self.kind.fingerprint)()
    }

    fn validate(&self, config: &ConfigMap) -> Result<(), ConfigErrors> {
        (self.kind.decode)(config).map(drop)
    }

    fn start<'a>(
        &'a self,
        tasks: &'a Tasks,
        task: TaskConfig,
    ) -> BoxFuture<'a, Result<TaskHandle, StartError>> {
        Box::pin(async move {
            let config = (self.kind.decode)(&task.config)?;
            let options = self.options.clone();
            tasks.start(task, move |task| spec::of(&options, &config, &task)).await
        })
    }

    fn exec<'a>(
        &'a self,
        tasks: &'a Tasks,
        id: &'a TaskId,
        request: ExecRequest,
    ) -> BoxFuture<'a, Result<ExecSession, TaskError>> {
        Box::pin(tasks.exec(id, request, |program| command::candidates(program, &BTreeMap::new())))
    }
}
