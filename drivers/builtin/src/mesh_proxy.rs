//! The driver `builtin`: the proxy of the service mesh, as a task that servers add for a `connect` block.
//!
//! The client has written the proxy's directory before. Nothing of the task's `config`, `env` or `user` is used.

use std::path::{Path, PathBuf};
use std::time::Duration;

use driver::config::ConfigErrors;
use driver::{
    BoxFuture, Capabilities, ConfigMap, ExecRequest, ExecSession, Fingerprint, FsIsolation, StartError,
    TaskConfig, TaskError, TaskHandle, TaskId,
};
use executor::link::Program;
use executor::{CgroupPlan, LaunchSpec};

use crate::process::{ProcessDriver, ProcessKind, Tasks, limits, logs, network, own_group, text};

const NAME: &str = "builtin";
const READY_TIMEOUT: Duration = Duration::from_secs(10);
const READY_POLL: Duration = Duration::from_millis(5);

/// The driver of mesh proxies.
pub type MeshProxyDriver = ProcessDriver<MeshProxyKind>;

/// This program as a proxy.
#[derive(Debug)]
pub struct MeshProxyKind {
    program: PathBuf,
    proxies_dir: PathBuf,
}

/// Returns the directory of a task's proxy.
#[must_use]
pub fn proxy_directory(proxies_dir: &Path, task: &TaskId) -> mesh::Directory {
    mesh::Directory::new(proxies_dir.join(task.plain_name()))
}

impl MeshProxyDriver {
    /// Makes a driver that holds no task yet.
    #[must_use]
    pub fn new(executor: Program, state_root: PathBuf, proxies_dir: PathBuf) -> Self {
        Self::of(MeshProxyKind { program: executor.path.clone(), proxies_dir }, executor, state_root)
    }
}

impl ProcessKind for MeshProxyKind {
    fn name(&self) -> &'static str {
        NAME
    }

    fn capabilities(&self) -> Capabilities {
        // As with an image, a job gets nothing of the host through it.
        Capabilities { send_signals: true, exec: false, fs_isolation: FsIsolation::Image }
    }

    fn fingerprint(&self) -> BoxFuture<'_, Fingerprint> {
        Box::pin(async { Fingerprint::healthy(NAME) })
    }

    fn validate(&self, _: &ConfigMap) -> Result<(), ConfigErrors> {
        Ok(())
    }

    fn start<'a>(
        &'a self,
        tasks: &'a Tasks,
        task: TaskConfig,
    ) -> BoxFuture<'a, Result<TaskHandle, StartError>> {
        Box::pin(async move {
            let (id, directory) = (task.id.clone(), proxy_directory(&self.proxies_dir, &task.id));
            let spec = launch_spec(&self.program, directory.path(), &task);
            let handle = tasks.start(task, move |_| Ok(spec)).await?;

            // The group's other tasks start next, and must find the ports of their upstreams open.
            let ready = async {
                while !directory.is_ready() {
                    tokio::time::sleep(READY_POLL).await;
                }
            };
            tokio::select! {
                _ = tokio::time::timeout(READY_TIMEOUT, ready) => {}
                _ = tasks.wait(&id) => {}
            }
            Ok(handle)
        })
    }

    fn exec<'a>(
        &'a self,
        tasks: &'a Tasks,
        id: &'a TaskId,
        _: ExecRequest,
    ) -> BoxFuture<'a, Result<ExecSession, TaskError>> {
        Box::pin(async move {
            tasks.stats(id).await?;
            Err(TaskError::Failed {
                id: id.clone(),
                reason: "a mesh proxy has no files to run commands in".to_owned(),
            })
        })
    }
}

fn launch_spec(program: &Path, directory: &Path, task: &TaskConfig) -> LaunchSpec {
    LaunchSpec {
        program: text(program),
        args: vec![mesh::SUBCOMMAND.to_owned(), text(directory)],
        env: Vec::new(),
        cwd: "/".to_owned(),
        identity: None,
        oom_score_adj: 0,
        cgroup: own_group(task, limits(task), false).unwrap_or(CgroupPlan::None),
        logs: logs(task),
        kill_timeout: task.kill_timeout,
        network: network(task),
        isolation: None,
    }
}
