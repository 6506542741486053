//! Creating and starting a container. Its record is written first, and nothing is left if a step fails.

use driver::signal::Signal;
use driver::{StartError, TaskHandle};
use executor::Collector;
use serde_json::Value;
use text::with_causes;

use crate::api::Error;
use crate::container::{self, Parts};
use crate::daemon::{Connection, reason, status};
use crate::exit::now_ns;
use crate::podman::Libpod;
use crate::record::{LogFiles, Record};
use crate::tasks::{AGAIN, Tasks, remove, remove_container};
use crate::{logs, monitor, mounts};

/// The request that creates a container.
pub(crate) enum Blueprint<'a> {
    Docker(&'a Value),
    Podman(&'a Libpod, Value),
}

/// A container to start, and the route of its output.
pub(crate) struct Launch<'a> {
    pub(crate) blueprint: Blueprint<'a>,
    /// The files that the daemon's log is copied to.
    pub(crate) logs: Option<LogFiles>,
    pub(crate) collector: Option<Collector>,
}

impl Tasks {
    /// Creates and starts a container, and holds it.
    pub(crate) async fn launch(
        &self,
        parts: &Parts<'_>,
        launch: Launch<'_>,
    ) -> Result<TaskHandle, StartError> {
        let Parts { settings, config, task, connection, image, .. } = *parts;
        let Launch { blueprint, logs, collector } = launch;
        let on_disk =
            |error: std::io::Error| StartError::Recoverable(format!("cannot keep a record: {error}"));
        let positions = logs.as_ref().map(|files| logs::start_of(files, &task.id.task)).transpose();
        let mut record = Record {
            task: task.id.clone(),
            endpoint: self.daemon.endpoint().to_owned(),
            tls: self.daemon.tls().cloned(),
            container: container::name(&task.id),
            image: image.to_owned(),
            stop_signal: task.kill_signal.map(Signal::number),
            logs,
            collector,
            boot: sandbox::pidfd::boot_id().ok().filter(|_| self.daemon.is_local()),
            live_restore: Some(connection.info.live_restore),
            shares_cores: task.resources.cores.is_none() && config.filled("cpuset_cpus").is_none(),
            mounted_files: mounts::files(config, task),
            positions: positions.map_err(on_disk)?.unwrap_or_default(),
        };
        // A file that the job names still has the output of earlier runs.
        if matches!(&blueprint, Blueprint::Podman(_, spec) if spec["log_configuration"]["path"].is_string()) {
            record.positions.skip_before(now_ns());
        }
        self.records.put(&record).map_err(on_disk)?;
        let attempts = config.int("container_exists_attempts").unwrap_or(settings.exists_attempts);
        let started = async {
            monitor::collect_logs(record.collector.as_ref(), &self.executor)
                .map_err(|error| StartError::Recoverable(format!("cannot collect logs: {error}")))?;
            let mut created = create(connection, &record, &blueprint, attempts).await;
            if created.is_err() && is_name_of_sibling(connection, &record).await {
                record.container = container::fallback_name(&task.id);
                self.records.put(&record).map_err(on_disk)?;
                created = create(connection, &record, &blueprint, attempts).await;
            }
            record.container = created?;
            self.records.put(&record).map_err(on_disk)?;
            let started_ns = now_ns();
            connection.start(&record.container).await.map_err(|error| start_error(&error))?;
            TaskHandle::new(self.name, task.id.clone(), started_ns, &record)
                .map_err(|error| StartError::Fatal(error.to_string()))
        };
        match started.await {
            Ok(handle) => {
                self.track(record);
                Ok(handle)
            }
            Err(error) => {
                if let Err(left) = remove(connection, &record).await {
                    tracing::warn!(task = %task.id, reason = %left, "a container that did not start is left");
                } else if let Err(error) = self.records.remove(&task.id) {
                    tracing::warn!(task = %task.id, error = with_causes(&error), "a record is left");
                }
                Err(error)
            }
        }
    }
}

/// Classifies a start error: a fault of the task itself is fatal, a passing condition of the host is recoverable.
fn start_error(error: &Error) -> StartError {
    let reason = reason(error);
    let own = ["not found", "no such file or directory", "permission denied", "not a directory"];
    if status(error) == Some(400) || own.iter().any(|text| reason.contains(text)) {
        StartError::Fatal(reason)
    } else {
        StartError::Recoverable(reason)
    }
}

/// Whether another task of the same allocation has a container with the name in a record.
async fn is_name_of_sibling(connection: &Connection, record: &Record) -> bool {
    connection.inspect(&record.container).await.is_ok_and(|found| {
        found["Config"]["Labels"][container::ALLOC_LABEL] == record.task.alloc.as_str()
            && !container::belongs_to(&found, &record.task)
    })
}

/// Makes a container; removes one of the same task that is in the way.
async fn create(
    connection: &Connection,
    record: &Record,
    blueprint: &Blueprint<'_>,
    attempts: i64,
) -> Result<String, StartError> {
    let name = &record.container;
    for left in (0..=attempts).rev() {
        let created = match blueprint {
            Blueprint::Docker(body) => connection.create(name, body).await,
            Blueprint::Podman(libpod, spec) => {
                let mut named = spec.clone();
                named["name"] = name.as_str().into();
                libpod.create(&named).await
            }
        };
        match created {
            Ok(id) => return Ok(id),
            Err(error) if status(&error) == Some(409) && left > 0 => {
                if let Ok(found) = connection.inspect(name).await {
                    if !container::belongs_to(&found, &record.task) {
                        return Err(StartError::Fatal(format!("another container is called {name}")));
                    }
                    remove_container(connection, name)
                        .await
                        .map_err(|error| StartError::Recoverable(error.to_string()))?;
                } else {
                    // On its way out.
                    tokio::time::sleep(AGAIN).await;
                }
            }
            Err(error) => return Err(start_error(&error)),
        }
    }
    Err(StartError::Recoverable(format!("a container is called {name} already")))
}
