//! The tasks that a driver holds, each under its executor.
//!
//! Blocking calls run on the runtime's blocking threads; at most 16 starts at a time.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use driver::signal::Signal;
use driver::{
    CpuStats, ExecRequest, ExecSession, ExitResult, KeepAlloc, Leftovers, MAX_PROCESSES, MemoryStats,
    ProcessStats, RecoverError, StartError, StopRequest, TaskConfig, TaskError, TaskHandle, TaskId,
    TaskStats,
};
use executor::link::{self, Attached, LaunchError, Program};
use executor::{LaunchSpec, LogSpec, ProcessUsage, StartFailure, Usage};
use os::signals::from_linux;
use parking_lot::Mutex;
use sandbox::network::Entry;
use text::with_causes;
use tokio::sync::Semaphore;

use super::command;
use super::handle::{POLL, State, Task};

const STARTS: usize = 16;

/// Tasks by id, and where executors keep their state.
#[derive(Debug)]
pub(crate) struct Tasks {
    driver: &'static str,
    executor: Program,
    pub(super) state_root: PathBuf,
    tracked: Mutex<BTreeMap<TaskId, Arc<Task>>>,
    starts: Semaphore,
}

impl Tasks {
    /// Tracks no task yet. `state_root` may be shared with other drivers: tasks differ by name.
    pub(crate) fn new(driver: &'static str, executor: Program, state_root: PathBuf) -> Self {
        let (tracked, starts) = (Mutex::new(BTreeMap::new()), Semaphore::new(STARTS));
        Self { driver, executor, state_root, tracked, starts }
    }

    /// Kills and forgets every task under an executor whose allocation `keep` refuses, whichever driver started it: that one may
    /// be switched off by now.
    pub(crate) async fn remove_leftovers(&self, keep: KeepAlloc) -> std::io::Result<Leftovers> {
        let state_root = self.state_root.clone();
        // Names begin with the id of the allocation, whose characters are never escaped.
        let keeps = move |name: &str| name.split_once('.').is_some_and(|(alloc, _)| keep(alloc));
        let removed = tokio::task::spawn_blocking(move || link::sweep(&state_root, keeps)).await;
        let report = removed.map_err(std::io::Error::other)??;
        let failed = report.failed.into_iter().map(|(name, error)| (name, error.to_string())).collect();
        Ok(Leftovers { removed: report.removed, failed })
    }

    /// Returns a handle of a task whose executor's state is still there.
    pub(crate) fn find(&self, id: &TaskId) -> std::io::Result<Option<TaskHandle>> {
        let state_dir = self.state_dir(id);
        if !state_dir.try_exists()? {
            return Ok(None);
        }
        TaskHandle::new(self.driver, id.clone(), executor::now_ns(), &State { state_dir })
            .map(Some)
            .map_err(std::io::Error::other)
    }

    /// Launches what `spec` makes of a task, and tracks it.
    pub(crate) async fn start(
        &self,
        task: TaskConfig,
        spec: impl FnOnce(TaskConfig) -> Result<LaunchSpec, StartError> + Send + 'static,
    ) -> Result<TaskHandle, StartError> {
        if self.get(&task.id).is_ok() {
            return Err(StartError::Fatal(format!("task {} is already started", task.id)));
        }
        let permit =
            self.starts.acquire().await.map_err(|error| StartError::Recoverable(error.to_string()))?;
        let (program, state_dir, id) = (self.executor.clone(), self.state_dir(&task.id), task.id.clone());
        let dir = state_dir.clone();
        let launched = tokio::task::spawn_blocking(move || {
            link::launch(&program, &dir, &spec(task)?).map_err(start_error)
        });
        let executor = launched.await.map_err(|error| StartError::Recoverable(error.to_string()))??;
        drop(permit);
        let started_ns = executor.started_ns();
        self.track(id.clone(), Task::new(id.clone(), executor));
        TaskHandle::new(self.driver, id, started_ns, &State { state_dir })
            .map_err(|error| StartError::Fatal(error.to_string()))
    }

    /// Takes over the task of a handle.
    pub(crate) async fn recover(&self, handle: &TaskHandle) -> Result<(), RecoverError> {
        let State { state_dir } = handle.state(self.driver)?;
        let lost = |reason: String| RecoverError::Lost { id: handle.id.clone(), reason };
        let attached = loop {
            let dir = state_dir.clone();
            let attempt = tokio::task::spawn_blocking(move || link::attach(&dir)).await;
            match attempt.map_err(|error| lost(error.to_string()))? {
                Err(error) if sandbox::open_files::is_exhausted(&error) => {
                    tracing::warn!(task = %handle.id, "cannot restore the task yet: the limit of open files is reached");
                    tokio::time::sleep(POLL).await;
                }
                other => break other,
            }
        };
        match attached {
            Ok(Attached::Running(executor)) => {
                self.track(handle.id.clone(), Task::new(handle.id.clone(), executor));
                Ok(())
            }
            Ok(Attached::Ended { executor, exit }) => {
                self.track(handle.id.clone(), Task::new_ended(handle.id.clone(), executor, exit));
                Ok(())
            }
            Ok(Attached::Lost) => Err(lost("its executor is gone and recorded no end".to_owned())),
            Err(error) => Err(lost(with_causes(&error))),
        }
    }

    /// Waits for the end of a task.
    pub(crate) async fn wait(&self, id: &TaskId) -> Result<ExitResult, TaskError> {
        self.get(id)?.wait().await
    }

    /// Asks a task to stop; one that has ended is fine.
    pub(crate) async fn stop(&self, id: &TaskId, request: StopRequest) -> Result<(), TaskError> {
        let StopRequest { signal, timeout } = request;
        let signal = signal.unwrap_or(Signal::INTERRUPT);
        match self.get(id)?.ask(move |executor| executor.stop(from_linux(signal.number()), timeout)).await {
            Err(TaskError::NotRunning(_)) => Ok(()),
            other => other,
        }
    }

    /// Asks the executor of a task something that blocks shortly.
    pub(crate) async fn ask<T: Send + 'static>(
        &self,
        id: &TaskId,
        question: impl FnOnce(&link::Executor) -> T + Send + 'static,
    ) -> Result<T, TaskError> {
        self.get(id)?.ask(|executor| Ok(question(executor))).await
    }

    /// Sends a signal to a task.
    pub(crate) async fn signal(&self, id: &TaskId, signal: Signal) -> Result<(), TaskError> {
        self.get(id)?.ask(move |executor| executor.signal(from_linux(signal.number()))).await
    }

    /// Runs a command in a task; `candidates` are the places of its program, by its name.
    pub(crate) async fn exec(
        &self,
        id: &TaskId,
        request: ExecRequest,
        candidates: impl FnOnce(&str) -> Vec<String>,
    ) -> Result<ExecSession, TaskError> {
        let task = self.get(id)?;
        let Some(program) = request.command.first().filter(|program| !program.is_empty()) else {
            return Err(TaskError::Failed { id: id.clone(), reason: "no command to run".to_owned() });
        };
        let candidates = candidates(program);
        command::start(&task, request, candidates).await
    }

    /// Returns what a task uses.
    pub(crate) async fn stats(&self, id: &TaskId) -> Result<TaskStats, TaskError> {
        let read = |executor: &link::Executor| {
            Ok((executor.stats()?, executor.shared_memory(), executor.processes(MAX_PROCESSES)))
        };
        let (usage, shared, processes) = self.get(id)?.ask(read).await?;
        Ok(task_stats(usage, shared, &processes))
    }

    /// Kills and forgets a task; one that is not tracked is fine.
    pub(crate) async fn destroy(&self, id: &TaskId) -> Result<(), TaskError> {
        let forgotten = self.tracked.lock().remove(id);
        if let Some(task) = forgotten {
            return task.ask(|executor| executor.destroy()).await;
        }
        // A start whose caller went away, or an earlier agent's task.
        let state_dir = self.state_dir(id);
        let destroyed = tokio::task::spawn_blocking(move || link::destroy(&state_dir)).await;
        let failed = |reason: String| TaskError::Failed { id: id.clone(), reason };
        destroyed.map_err(|error| failed(error.to_string()))?.map_err(|error| failed(with_causes(&error)))
    }

    fn state_dir(&self, id: &TaskId) -> PathBuf {
        self.state_root.join(id.plain_name())
    }

    fn get(&self, id: &TaskId) -> Result<Arc<Task>, TaskError> {
        self.tracked.lock().get(id).cloned().ok_or_else(|| TaskError::NotFound(id.clone()))
    }

    fn track(&self, id: TaskId, task: Task) {
        self.tracked.lock().insert(id, Arc::new(task));
    }
}

/// Returns where the output of a task goes; `None` discards it.
pub(crate) fn logs(task: &TaskConfig) -> Option<LogSpec> {
    (!task.logs.disabled).then(|| LogSpec {
        dir: text(&task.logs.dir),
        stdout: format!("{}.stdout", task.id.task),
        stderr: format!("{}.stderr", task.id.task),
        max_files: task.logs.max_files,
        max_bytes: task.logs.max_bytes(),
    })
}

/// Returns the way into the network of a task; `None` when it has the host's as it is.
pub(crate) fn network(task: &TaskConfig) -> Option<Entry> {
    let network = task.network.as_ref()?;
    // A process that keeps the host's name needs the host's file to resolve it.
    let hosts = network.hosts.clone().filter(|_| network.hostname.is_some());
    let files = [(&hosts, "/etc/hosts"), (&network.resolv_conf, "/etc/resolv.conf")];
    let file = |(file, place): (&Option<PathBuf>, &str)| Some((text(file.as_ref()?), place.to_owned()));
    Some(Entry {
        namespace: network.namespace.as_deref().map(text),
        hostname: network.hostname.clone(),
        files: files.into_iter().filter_map(file).collect(),
    })
}

/// Returns a path as the executor takes it.
pub(crate) fn text(path: &Path) -> String {
    path.to_string_lossy().into_owned()
}

/// Classifies a launch error: a fault of the task itself is fatal, a passing condition of the host is recoverable.
fn start_error(error: LaunchError) -> StartError {
    match error {
        LaunchError::Task(
            failure @ (StartFailure::ProgramNotFound(_)
            | StartFailure::InterpreterNotFound(_)
            | StartFailure::CommandNotFound { .. }
            | StartFailure::NotPermitted { .. }
            | StartFailure::DirectoryNotFound(_)),
        ) => StartError::Fatal(failure.to_string()),
        other => StartError::Recoverable(with_causes(&other)),
    }
}

fn task_stats(usage: Usage, shared: u64, processes: &[ProcessUsage]) -> TaskStats {
    let stats = usage.stats;
    TaskStats {
        cpu: CpuStats {
            total_ns: stats.cpu_ns,
            user_ns: stats.cpu_user_ns,
            system_ns: stats.cpu_system_ns,
            throttled_periods: stats.throttled_periods,
            throttled_ns: stats.throttled_ns,
        },
        memory: MemoryStats {
            usage: stats.memory_usage,
            max_usage: stats.memory_max_usage,
            rss: stats.rss,
            cache: stats.cache,
            shared,
            swap: stats.swap,
            kernel: stats.kernel,
        },
        pids: stats.pids,
        processes: processes.iter().map(process_stats).collect(),
        at_ns: usage.at_ns,
    }
}

fn process_stats(process: &ProcessUsage) -> ProcessStats {
    let ProcessUsage { pid, user_ns, system_ns, rss } = *process;
    let cpu = CpuStats { total_ns: user_ns + system_ns, user_ns, system_ns, ..CpuStats::default() };
    ProcessStats { pid, cpu, rss }
}
