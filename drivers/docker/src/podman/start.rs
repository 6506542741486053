//! Starting a task: its image, its spec, and the route of its output.

use std::os::unix::fs::{MetadataExt, lchown};
use std::path::Path;

use driver::{PullObserver, StartError, TaskConfig, TaskHandle, TaskId};
use executor::{Collector, Pipes};
use serde_json::{Value, json};

use super::config::{DIRECT_LOGS, bytes, logging};
use super::joins::Joins;
use super::{Libpod, PodmanSettings, image, spec};
use crate::config::Config;
use crate::container::Parts;
use crate::launch::{Blueprint, Launch};
use crate::record::LogFiles;
use crate::settings::Logging;
use crate::tasks::Tasks;

pub(super) async fn start(
    tasks: &Tasks,
    joins: &Joins,
    podman: &PodmanSettings,
    config: &Config,
    task: &TaskConfig,
    observer: PullObserver<'_>,
) -> Result<TaskHandle, StartError> {
    let settings = &podman.containers;
    let connection = &tasks.connect_for(&task.id).await?;
    let libpod = connection
        .libpod
        .as_ref()
        .ok_or_else(|| StartError::Fatal("the service is not Podman".to_owned()))?;
    let pulling = joins.mark_pulling(&task.id);
    let image = &image::acquire(&tasks.images, connection, libpod, settings, config, task, observer).await?;
    drop(pulling);
    let parts = Parts { settings, config, task, connection, image, agent: &tasks.agent() };
    let mut spec = spec::spec(&parts, podman, libpod)?;
    let user = admit_user(libpod, task).map_err(|error| {
        StartError::Fatal(format!("cannot give the task's directory to Podman's user: {error}"))
    })?;
    let logging = logging(config).map_err(|error| StartError::Config(error.into()))?;
    let logging = logging.unwrap_or_else(|| settings.logging.clone());
    let mut logs = LogFiles::of(&task.logs).filter(|_| settings.collect_logs && logging.kind != "none");
    let mut collector = None;
    spec["log_configuration"] = if logging.kind != DIRECT_LOGS {
        log_configuration(&logging, &task.id)
    } else if let Some(files) = logs.take() {
        let in_dir = |dir: &Path, suffix| dir.join(format!(".{}.{suffix}", task.id.plain_name()));
        // Root's conmon must not open a path that a task could replace; another user's cannot enter the state directory.
        let pipe = in_dir(if user.is_some() { &task.dirs.alloc } else { tasks.records.dir() }, "fifo");
        collector = Some(Collector {
            control: in_dir(tasks.records.dir(), "control"),
            pipes: Pipes::Cri(pipe.clone()),
            writer: user,
            dir: files.dir,
            task: task.id.task.clone(),
            max_files: files.max_files,
            max_bytes: files.max_bytes,
        });
        // At the host's `log_size_max`, conmon would replace the pipe with a file.
        json!({ "driver": "k8s-file", "path": pipe.to_string_lossy(), "size": i64::MAX })
    } else {
        json!({ "driver": "none" })
    };
    joins.wait(connection, config, &task.id).await?;
    tasks.launch(&parts, Launch { blueprint: Blueprint::Podman(libpod, spec), logs, collector }).await
}

/// Returns the settings of one of Podman's log drivers. Its API does not read the size from the options.
pub(super) fn log_configuration(logging: &Logging, task: &TaskId) -> Value {
    let size = logging.config.get("max-size").map(String::as_str).map(bytes);
    if size == Some(None) {
        tracing::warn!(%task, "podman: the log option max-size is ignored: expected a size such as 10m");
    }
    // Root would write where a job says, and a task's logs would repeat whatever other containers left there.
    if logging.config.contains_key("path") {
        tracing::warn!(%task, "podman: the log option path has no effect");
    }
    json!({ "driver": logging.kind, "options": logging.config, "size": size.flatten() })
}

/// Lets the user of a rootless service into the task's directory. Returns that user, unless it is the agent's own.
fn admit_user(libpod: &Libpod, task: &TaskConfig) -> std::io::Result<Option<u32>> {
    let owner = std::fs::metadata(&libpod.socket)?;
    if !libpod.rootless || owner.uid() == sandbox::user::current().uid {
        return Ok(None);
    }
    lchown(&task.dirs.task, Some(owner.uid()), Some(owner.gid()))?;
    Ok(Some(owner.uid()))
}
