//! The driver for tasks that are a process under an executor. A [`ProcessKind`] supplies what differs between such drivers.

use std::io;
use std::path::{Path, PathBuf};

use driver::config::ConfigErrors;
use driver::signal::Signal;
use driver::{
    BoxFuture, Capabilities, ConfigMap, Driver, ExecRequest, ExecSession, ExitResult, Fingerprint, KeepAlloc,
    Leftovers, RecoverError, Resources, SharedCores, StartError, StopRequest, TaskConfig, TaskError,
    TaskHandle, TaskId, TaskStats,
};
use executor::link::Program;

use super::Tasks;

/// The part of a driver that is its own. The methods mean what those of [`Driver`] mean.
pub(crate) trait ProcessKind: Send + Sync {
    fn name(&self) -> &'static str;

    fn capabilities(&self) -> Capabilities;

    fn default_user(&self) -> Option<&'static str> {
        None
    }

    /// Whether a task's cgroup limits its memory.
    fn limits_memory(&self) -> bool {
        true
    }

    fn fingerprint(&self) -> BoxFuture<'_, Fingerprint>;

    fn validate(&self, config: &ConfigMap) -> Result<(), ConfigErrors>;

    fn start<'a>(
        &'a self,
        tasks: &'a Tasks,
        task: TaskConfig,
    ) -> BoxFuture<'a, Result<TaskHandle, StartError>>;

    fn stop<'a>(
        &'a self,
        tasks: &'a Tasks,
        id: &'a TaskId,
        request: StopRequest,
    ) -> BoxFuture<'a, Result<(), TaskError>> {
        Box::pin(tasks.stop(id, request))
    }

    fn signal<'a>(
        &'a self,
        tasks: &'a Tasks,
        id: &'a TaskId,
        signal: Signal,
    ) -> BoxFuture<'a, Result<(), TaskError>> {
        Box::pin(tasks.signal(id, signal))
    }

    fn exec<'a>(
        &'a self,
        tasks: &'a Tasks,
        id: &'a TaskId,
        request: ExecRequest,
    ) -> BoxFuture<'a, Result<ExecSession, TaskError>>;
}

/// A driver whose tasks are processes of one kind.
#[derive(Debug)]
pub struct ProcessDriver<K> {
    kind: K,
    tasks: Tasks,
}

impl<K> ProcessDriver<K> {
    /// Makes a driver that holds no task yet.
    pub(crate) fn of(kind: K, executor: Program, state_root: PathBuf) -> Self
    where
        K: ProcessKind,
    {
        Self { tasks: Tasks::new(kind.name(), executor, state_root), kind }
    }
}

impl<K: ProcessKind> Driver for ProcessDriver<K> {
    fn name(&self) -> &'static str {
        self.kind.name()
    }

    fn capabilities(&self) -> Capabilities {
        self.kind.capabilities()
    }

    fn default_user(&self) -> Option<&'static str> {
        self.kind.default_user()
    }

    fn fingerprint(&self) -> BoxFuture<'_, Fingerprint> {
        self.kind.fingerprint()
    }

    fn validate(&self, config: &ConfigMap) -> Result<(), ConfigErrors> {
        self.kind.validate(config)
    }

    fn start(&self, task: TaskConfig) -> BoxFuture<'_, Result<TaskHandle, StartError>> {
        self.kind.start(&self.tasks, task)
    }

    fn find(&self, id: &TaskId) -> io::Result<Option<TaskHandle>> {
        self.tasks.find(id)
    }

    fn shared_state_dir(&self) -> Option<&Path> {
        Some(&self.tasks.state_root)
    }

    fn remove_leftovers(&self, keep: KeepAlloc) -> BoxFuture<'_, io::Result<Leftovers>> {
        Box::pin(self.tasks.remove_leftovers(keep))
    }

    fn recover<'a>(&'a self, handle: &'a TaskHandle) -> BoxFuture<'a, Result<(), RecoverError>> {
        Box::pin(self.tasks.recover(handle))
    }

    fn wait<'a>(&'a self, id: &'a TaskId) -> BoxFuture<'a, Result<ExitResult, TaskError>> {
        Box::pin(self.tasks.wait(id))
    }

    fn stop<'a>(&'a self, id: &'a TaskId, request: StopRequest) -> BoxFuture<'a, Result<(), TaskError>> {
        self.kind.stop(&self.tasks, id, request)
    }

    fn signal<'a>(&'a self, id: &'a TaskId, signal: Signal) -> BoxFuture<'a, Result<(), TaskError>> {
        self.kind.signal(&self.tasks, id, signal)
    }

    fn exec<'a>(
        &'a self,
        id: &'a TaskId,
        request: ExecRequest,
    ) -> BoxFuture<'a, Result<ExecSession, TaskError>> {
        self.kind.exec(&self.tasks, id, request)
    }

    fn pid<'a>(&'a self, id: &'a TaskId) -> BoxFuture<'a, Option<i32>> {
        Box::pin(async { Some(self.tasks.ask(id, |executor| executor.task()).await.ok()??.pid) })
    }

    fn keep_limits<'a>(
        &'a self,
        id: &'a TaskId,
        mut resources: Resources,
        shared: &'a SharedCores,
    ) -> BoxFuture<'a, Result<(), TaskError>> {
        if !self.kind.limits_memory() {
            (resources.memory_mb, resources.memory_max_mb) = (0, None);
        }
        let shared = shared.clone();
        let repair = self.tasks.ask(id, move |executor| {
            executor.cgroup().map_or(Ok(()), |group| super::cgroup::repair(group.name(), &resources, &shared))
        });
        Box::pin(async {
            repair
                .await?
                .map_err(|error| TaskError::Failed { id: id.clone(), reason: text::with_causes(&error) })
        })
    }

    fn stats<'a>(&'a self, id: &'a TaskId) -> BoxFuture<'a, Result<TaskStats, TaskError>> {
        Box::pin(self.tasks.stats(id))
    }

    fn destroy<'a>(&'a self, id: &'a TaskId) -> BoxFuture<'a, Result<(), TaskError>> {
        Box::pin(self.tasks.destroy(id))
    }
}
