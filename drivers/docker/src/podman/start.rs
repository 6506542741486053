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
use crate::mounts::plain;
use crate::record::LogFiles;
use crate::settings::{DockerSettings, Logging};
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
        let mut configuration = log_configuration(&logging, &task.id);
        match log_path(&logging, settings, &task.dirs.alloc) {
            Ok(path) => configuration["path"] = path.into(),
            Err(reason) => tracing::warn!(task = %task.id, %reason, "podman: the log option path is ignored"),
        }
        configuration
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
    joins.wait(connection, config, &task.id, &mut spec).await?;
    tasks.launch(&parts, Launch { blueprint: Blueprint::Podman(libpod, spec), logs, collector }).await
}

/// Returns the settings of one of Podman's log drivers. Its API does not read the size from the options.
pub(super) fn log_configuration(logging: &Logging, task: &TaskId) -> Value {
    let size = logging.config.get("max-size").map(String::as_str).map(bytes);
    if size == Some(None) {
        tracing::warn!(%task, "podman: the log option max-size is ignored: expected a size such as 10m");
    }
    json!({ "driver": logging.kind, "options": logging.config, "size": size.flatten() })
}

/// A reason to leave a log in its usual place.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum LogPathError {
    #[error("host paths are not enabled on this node")]
    Forbidden,
    #[error("expected an absolute path of a file in an existing directory")]
    Unusable,
    #[error("a task could replace a file in an allocation's directory with a link")]
    Replaceable,
}

/// Returns the file that the option `path` names. Podman writes to it with its own rights, so it counts as a host path.
pub(super) fn log_path<'a>(
    logging: &'a Logging,
    settings: &DockerSettings,
    alloc_dir: &Path,
) -> Result<Option<&'a str>, LogPathError> {
    let has_file = matches!(logging.kind.as_str(), "k8s-file" | "json-file");
    let Some(text) = logging.config.get("path").filter(|_| has_file) else { return Ok(None) };
    if !settings.volumes && settings.logging.config.get("path") != Some(text) {
        return Err(LogPathError::Forbidden);
    }

    let path = Path::new(text);
    if plain(path).starts_with(alloc_dir.parent().unwrap_or(alloc_dir)) {
        return Err(LogPathError::Replaceable);
    }
    if path.is_relative() || !path.parent().is_some_and(Path::is_dir) || (path.exists() && !path.is_file()) {
        return Err(LogPathError::Unusable);
    }
    Ok(Some(text.as_str()))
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
