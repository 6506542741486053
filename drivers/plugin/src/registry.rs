//! All plugins of a node, and the drivers and devices that they provide.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use driver::{Driver, StartError, TaskId};
use parking_lot::Mutex;
use primitives::{AssignedDevice, NodeDevice};
use tokio::sync::{mpsc, watch};
use tokio::task::JoinSet;
use tokio::time::{Instant, timeout_at};

use crate::process::Identity;
use crate::supervisor::{Context, Plugin};
use crate::tasks::{ExternalDriver, Record};
use crate::{DeviceStats, Host, PluginConfig, Reservation, devices};

/// The longest that plugins may delay the agent's start. Slower ones join later.
const STARTUP: Duration = Duration::from_secs(3);
/// Task events that wait for the client.
const MAX_EVENTS: usize = 256;

/// A driver's message about a task, such as the progress of a download.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TaskEvent {
    /// The task.
    pub task: TaskId,
    /// The message.
    pub message: String,
}

/// The running plugins. Dropping this kills their processes; tasks keep running.
pub struct Plugins {
    context: Arc<Context>,
    /// Sorted by name: of two that report the same driver, the first wins.
    plugins: Vec<Arc<Plugin>>,
    drivers: Mutex<BTreeMap<String, Arc<ExternalDriver>>>,
    changes: watch::Receiver<()>,
    events: tokio::sync::Mutex<mpsc::Receiver<TaskEvent>>,
    supervisors: Mutex<JoinSet<()>>,
}

impl Plugins {
    /// Launches the plugins and waits a few seconds for their first fingerprints.
    pub async fn start(mut configs: Vec<PluginConfig>, host: Host) -> Self {
        configs.sort_by(|a, b| a.name.cmp(&b.name));
        // The tasks of a plugin that is no longer configured count as lost, so they must not keep running.
        for entry in std::fs::read_dir(&host.state_dir).into_iter().flatten().flatten() {
            if !configs.iter().any(|config| entry.file_name() == *config.name) {
                remove_plugin(&entry.path());
            }
        }
        let (events, received) = mpsc::channel(MAX_EVENTS);
        let (changed, stopping, users) = Default::default();
        let context = Arc::new(Context { host, started: Instant::now(), changed, stopping, events, users });
        let plugins: Vec<_> =
            configs.into_iter().map(|config| Arc::new(Plugin::new(config, &context))).collect();
        let restored = plugins.iter().filter_map(ExternalDriver::restore);
        let drivers =
            Mutex::new(restored.map(|driver| (driver.name().to_owned(), Arc::new(driver))).collect());
        let supervisors = Mutex::new(plugins.iter().cloned().map(Plugin::supervise).collect());
        for plugin in &plugins {
            let _ = timeout_at(
                context.started + STARTUP,
                plugin.status.subscribe().wait_for(|status| status.settled),
            )
            .await;
        }
        Self {
            changes: context.changed.subscribe(),
            context,
            plugins,
            drivers,
            events: received.into(),
            supervisors,
        }
    }

    /// Returns the drivers. One that has been listed stays so while its plugin is down.
    pub fn drivers(&self) -> Vec<Arc<dyn Driver>> {
        self.registered().into_iter().map(|driver| driver as Arc<dyn Driver>).collect()
    }

    fn registered(&self) -> Vec<Arc<ExternalDriver>> {
        let mut drivers = self.drivers.lock();
        for plugin in &self.plugins {
            if let Some(session) = plugin.session().filter(|session| session.is_driver())
                && !drivers.values().any(|driver| driver.belongs_to(plugin))
            {
                let name = &session.info.name;
                let new = || Arc::new(ExternalDriver::new(plugin, name, session.capabilities.clone()));
                drivers.entry(name.clone()).or_insert_with(new);
            }
        }
        drivers.values().cloned().collect()
    }

    /// Returns the plugins that provide nothing, each with the reason.
    pub fn unusable(&self) -> BTreeMap<String, String> {
        let drivers = self.registered();
        let reason = |plugin: &Plugin| match plugin.session() {
            Some(session) if session.is_driver() => {
                Some(format!("another plugin provides the driver {}", session.info.name))
            }
            Some(_) => plugin.status.borrow().failure.clone(),
            None => Some(plugin.trouble()),
        };
        let others =
            self.plugins.iter().filter(|plugin| !drivers.iter().any(|driver| driver.belongs_to(plugin)));
        others.filter_map(|plugin| Some((plugin.config.name.clone(), reason(plugin)?))).collect()
    }

    /// Returns the devices of all device plugins.
    pub fn devices(&self) -> Vec<NodeDevice> {
        self.plugins.iter().flat_map(|plugin| plugin.status.borrow().devices.clone()).collect()
    }

    /// Returns the latest statistics of those devices.
    pub fn device_stats(&self) -> Vec<DeviceStats> {
        self.plugins.iter().flat_map(|plugin| plugin.device_stats.lock().clone()).collect()
    }

    /// Reserves devices for a task that is about to start.
    ///
    /// # Errors
    /// The plugin refuses, or no running plugin has such devices.
    pub async fn reserve(&self, wanted: &AssignedDevice) -> Result<Reservation, StartError> {
        let AssignedDevice { vendor, device_type, name, .. } = wanted;
        let same = |group: &NodeDevice| {
            (&group.vendor, &group.device_type, &group.name) == (vendor, device_type, name)
        };
        match self.plugins.iter().find(|plugin| plugin.status.borrow().devices.iter().any(same)) {
            Some(plugin) => devices::reserve(plugin, wanted).await,
            None => {
                let message = format!("device {vendor}/{device_type}/{name} is not on this node any more");
                // Only a plugin that is starting or failing may still announce it.
                let may_return = self.plugins.iter().any(|plugin| {
                    let status = plugin.status.borrow();
                    !status.settled || status.failure.is_some()
                });
                Err(if may_return { StartError::Recoverable(message) } else { StartError::Fatal(message) })
            }
        }
    }

    /// Watches for changes of drivers and devices since [`Plugins::start`] returned.
    pub fn changes(&self) -> watch::Receiver<()> {
        self.changes.clone()
    }

    /// Waits for the next task event of any driver.
    pub async fn next_event(&self) -> Option<TaskEvent> {
        self.events.lock().await.recv().await
    }

    /// Asks the plugins to exit, and kills them after two seconds.
    pub async fn shutdown(&self) {
        self.context.stopping.send_replace(true);
        let mut supervisors = std::mem::take(&mut *self.supervisors.lock());
        while supervisors.join_next().await.is_some() {}
    }
}

/// Ends the plugin processes, log collectors and task cgroups of an agent that is gone. Blocks.
pub fn remove_leftovers(state_dir: &Path) {
    for entry in std::fs::read_dir(state_dir).into_iter().flatten().flatten() {
        remove_plugin(&entry.path());
    }
}

fn remove_plugin(dir: &Path) {
    if let Err(error) = Identity::read(dir).and_then(|found| found.map_or(Ok(()), |process| process.end(dir)))
    {
        tracing::warn!(dir = %dir.display(), %error, "cannot end a plugin's process");
    }
    for record in Record::all(dir) {
        record.release();
        // Should the plugin return, it is told to destroy whatever it ran outside of the cgroup.
        Record { discarded: true, ..record }.update(dir);
    }
}
