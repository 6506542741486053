//! The drivers of this node, by name.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;

use builtin::{MeshProxyDriver, Mock, MockOptions};
use driver::signal::Signal;
use driver::{
    Driver, ExecRequest, ExecSession, Fingerprint, Health, KeepAlloc, TaskError, TaskHandle, TaskId,
    TaskStats,
};
use model::{AllocId, DriverInfo, MESH_DRIVER, Name};
use plugin::Plugins;
use tokio::sync::watch;

use crate::config::driver_table::{DRIVERS, Offered, executors_dir, proxies_dir, use_recorded_settings};
use crate::{Config, NameFilter, clock};

/// Drivers that simulated nodes claim to have; all of them are the mock driver.
const SIMULATED: [&str; 3] = ["mock_driver", "exec", "docker"];

/// The drivers of this node.
#[derive(Default)]
pub(crate) struct Drivers {
    by_name: BTreeMap<&'static str, Arc<dyn Driver>>,
    /// Drivers that are switched off or denied, but have tasks of an earlier agent. They manage those, and start none.
    retired: BTreeMap<String, Arc<dyn Driver>>,
    /// The drivers that are configured but unavailable, each with the reason.
    left_out: BTreeMap<String, String>,
    /// A driver that the node does not list unless it is detected.
    optional: Option<&'static str>,
    /// External plugins; `None` until they are launched, and on a simulated node.
    plugins: Option<Arc<Plugins>>,
    filter: NameFilter,
}

impl Drivers {
    /// Makes those that the configuration wants.
    pub(crate) fn new(config: &Config) -> Self {
        if config.sim.is_some() {
            let mock: Arc<dyn Driver> = Arc::new(Mock::new(MockOptions::default()));
            let by_name = SIMULATED.map(|name| (name, Arc::clone(&mock))).into();
            return Self { by_name, ..Self::default() };
        }
        let made = DRIVERS.iter().filter_map(|row| Some((row.keys.driver, (row.make)(config)?)));
        let left_out = config.drivers.left_out.clone();
        for (name, why) in &left_out {
            tracing::warn!("the plugin {name} is left out: {why}");
        }
        let podman = config.drivers.unless_off::<docker::podman::PodmanSettings>("podman");
        let unasked = podman.is_some_and(|podman| !podman.configured);
        Self {
            by_name: made.collect(),
            retired: BTreeMap::new(),
            left_out,
            optional: unasked.then_some(docker::podman::KEYS.driver),
            plugins: None,
            filter: config.drivers.filter.clone(),
        }
    }

    /// Adds the driver of mesh proxies. It has no row in the table, since neither jobs nor operators configure it.
    pub(crate) fn add_mesh_proxy(&mut self, config: &Config) {
        let (executors, proxies) = (executors_dir(&config.state_dir), proxies_dir(&config.state_dir));
        self.by_name
            .insert(MESH_DRIVER, Arc::new(MeshProxyDriver::new(config.executor.clone(), executors, proxies)));
    }

    /// Adds the drivers of external plugins.
    pub(crate) fn add_plugins(&mut self, plugins: Arc<Plugins>) {
        for driver in plugins.drivers().iter().filter(|driver| is_built_in(driver.name())) {
            tracing::warn!(driver = driver.name(), "a plugin is not used, because its driver is built in");
        }
        self.plugins = Some(plugins);
    }

    /// Keeps a driver for the tasks that it has, even if it is off: they would otherwise count as lost while they run on.
    pub(crate) fn keep_for_tasks(&mut self, config: &Config, name: &str) {
        if self.get(name).is_some() {
            return;
        }
        let driver = if let Some(row) = DRIVERS.iter().find(|row| row.keys.driver == name) {
            let mut config = config.clone();
            config.drivers.switch_on(name);
            if self.left_out.contains_key(name) {
                use_recorded_settings(&mut config, name);
            }
            (row.make)(&config)
        } else {
            self.plugins().into_iter().flat_map(Plugins::drivers).find(|driver| driver.name() == name)
        };
        if let Some(driver) = driver {
            tracing::warn!(driver = name, "a disabled driver still has tasks; they cannot restart");
            self.retired.insert(name.to_owned(), driver);
        }
    }

    /// Returns the external plugins.
    pub(crate) fn plugins(&self) -> Option<&Plugins> {
        self.plugins.as_deref()
    }

    /// Watches for changes of external plugins, including any since they were launched.
    pub(crate) fn plugin_changes(&self) -> watch::Receiver<()> {
        self.plugins().map_or_else(|| watch::channel(()).1, Plugins::changes)
    }

    fn external(&self) -> Vec<Arc<dyn Driver>> {
        let mut drivers = self.plugins().map(Plugins::drivers).unwrap_or_default();
        drivers.retain(|driver| !is_built_in(driver.name()) && self.filter.allows(driver.name()));
        drivers
    }

    fn all(&self) -> Vec<Arc<dyn Driver>> {
        self.by_name.values().chain(self.retired.values()).cloned().chain(self.external()).collect()
    }

    /// Returns the driver of that name, even a retired one.
    pub(crate) fn get(&self, name: &str) -> Option<Arc<dyn Driver>> {
        self.enabled(name).or_else(|| self.retired.get(name).cloned())
    }

    /// Returns the driver of that name if it may start tasks.
    pub(crate) fn enabled(&self, name: &str) -> Option<Arc<dyn Driver>> {
        self.by_name
            .get(name)
            .cloned()
            .or_else(|| self.external().into_iter().find(|driver| driver.name() == name))
    }

    /// Returns what the drivers say about themselves, absent ones included and denied ones left out.
    pub(crate) async fn fingerprint(&self) -> BTreeMap<Name, DriverInfo> {
        let now = clock::now();
        let mut found = BTreeMap::new();
        let usual = DRIVERS.iter().filter(|row| row.offered == Offered::Always).map(|row| row.keys.driver);
        let off = usual.filter(|name| !self.by_name.contains_key(name));
        found.extend(off.map(|name| (Name::from(name), info(&Fingerprint::undetected("disabled"), now))));
        for (name, driver) in &self.by_name {
            let mut fingerprint = driver.fingerprint().await;
            if driver.name() != *name {
                fingerprint = Fingerprint::healthy(name);
            }
            if fingerprint.health != Health::Undetected || self.optional != Some(name) {
                found.insert(Name::from(*name), info_of(driver.as_ref(), &fingerprint, now));
            }
        }
        let left_out = self.left_out.iter();
        found.extend(
            left_out.map(|(name, why)| (Name::from(name.as_str()), info(&Fingerprint::undetected(why), now))),
        );
        found.retain(|name, _| !is_built_in(name) || self.filter.allows(name));
        found.extend(self.fingerprint_plugins().await);
        found
    }

    /// Returns when the daemon behind a driver has stopped or started.
    pub(crate) async fn daemon_changed(&self) {
        let drivers = self.all();
        let never: driver::BoxFuture<'_, ()> = Box::pin(std::future::pending());
        futures::future::select_all(drivers.iter().map(|driver| driver.daemon_changed()).chain([never]))
            .await;
    }

    /// Returns the state of external drivers, and of plugins that provide nothing.
    pub(crate) async fn fingerprint_plugins(&self) -> BTreeMap<Name, DriverInfo> {
        let now = clock::now();
        let unusable = self.plugins().map(Plugins::unusable).unwrap_or_default().into_iter();
        let mut found: BTreeMap<_, _> = unusable
            .map(|(name, why)| (Name::from(name), info(&Fingerprint::undetected(&why), now)))
            .collect();
        for driver in self.external() {
            let fingerprint = driver.fingerprint().await;
            found.insert(Name::from(driver.name()), info_of(driver.as_ref(), &fingerprint, now));
        }
        found
    }

    /// Looks for a task of a driver that an earlier agent started and of which nothing was recorded.
    pub(crate) fn find(&self, driver: &str, id: &TaskId) -> std::io::Result<Option<TaskHandle>> {
        self.get(driver).map_or(Ok(None), |driver| driver.find(id))
    }

    /// Sends a signal to a task, whichever driver holds it.
    pub(crate) async fn signal(&self, alloc: AllocId, task: &str, signal: Signal) -> Result<(), String> {
        let id = TaskId { alloc: alloc.to_string(), task: task.to_owned() };
        for driver in self.all() {
            match driver.signal(&id, signal).await {
                Err(TaskError::NotFound(_)) => {}
                other => return other.map_err(|error| error.to_string()),
            }
        }
        Err(TaskError::NotFound(id).to_string())
    }

    /// Runs a command in a task, whichever driver holds it.
    pub(crate) async fn exec(&self, id: &TaskId, request: &ExecRequest) -> Result<ExecSession, TaskError> {
        for driver in self.all() {
            match driver.exec(id, request.clone()).await {
                Err(TaskError::NotFound(_)) => {}
                other => return other,
            }
        }
        Err(TaskError::NotFound(id.clone()))
    }

    /// Has the first of these drivers that needs a network of its own make one.
    pub(crate) async fn make_network(
        &self,
        names: Vec<&str>,
        alloc: AllocId,
        hostname: Option<&str>,
    ) -> Result<Option<PathBuf>, String> {
        for driver in names.into_iter().filter_map(|name| self.enabled(name)) {
            let made =
                driver.make_network(&alloc.to_string(), hostname).await.map_err(|error| error.to_string())?;
            if made.is_some() {
                return Ok(made);
            }
        }
        Ok(None)
    }

    /// Has the drivers remove the networks that they made for an allocation.
    pub(crate) async fn remove_network(&self, alloc: AllocId) -> Result<(), driver::StartError> {
        let mut outcome = Ok(());
        for driver in self.all() {
            outcome = outcome.and(driver.remove_network(&alloc.to_string()).await);
        }
        outcome
    }

    /// Returns what a task uses, whichever driver holds it; `None` when it does not run.
    pub(crate) async fn stats(&self, id: &TaskId) -> Option<TaskStats> {
        for driver in self.all() {
            match driver.stats(id).await {
                Err(TaskError::NotFound(_)) => {}
                other => return other.ok(),
            }
        }
        None
    }

    /// Returns the drivers that are asked to remove leftovers: of those that share a directory, only the first.
    fn one_per_state_dir(&self) -> Vec<Arc<dyn Driver>> {
        let (mut drivers, mut dirs) = (self.all(), BTreeSet::new());
        drivers.retain(|driver| driver.shared_state_dir().is_none_or(|dir| dirs.insert(dir.to_owned())));
        drivers
    }

    /// Kills every task of allocations that `keep` does not want.
    pub(crate) async fn remove_leftovers(&self, keep: impl Fn(AllocId) -> bool + Send + Sync + 'static) {
        let keep: KeepAlloc = Arc::new(move |alloc: &str| alloc.parse().is_ok_and(&keep));
        for driver in self.one_per_state_dir() {
            match driver.remove_leftovers(Arc::clone(&keep)).await {
                Ok(report) => {
                    for name in report.removed {
                        tracing::info!(task = name, "ended a task that the servers have forgotten");
                    }
                    for (name, error) in report.failed {
                        tracing::warn!(task = name, %error, "cannot end a forgotten task");
                    }
                }
                Err(error) => tracing::warn!(%error, "cannot list the executors"),
            }
        }
    }
}

/// Whether a driver is part of this program.
pub(crate) fn is_built_in(name: &str) -> bool {
    DRIVERS.iter().any(|row| row.keys.driver == name)
}

/// Returns what the node reports of a driver that it has.
fn info_of(driver: &dyn Driver, fingerprint: &Fingerprint, now: model::Timestamp) -> DriverInfo {
    // Older servers drop the field. Where the name already tells, it is left out, so that their state stays the same as ours.
    let unconfined = driver.is_unconfined() && !DriverInfo::is_unconfined(driver.name(), None);
    DriverInfo { unconfined, ..info(fingerprint, now) }
}

fn info(fingerprint: &Fingerprint, now: model::Timestamp) -> DriverInfo {
    let attributes = fingerprint.attributes.iter();
    DriverInfo {
        detected: fingerprint.health != Health::Undetected,
        healthy: fingerprint.health == Health::Healthy,
        description: Name::from(fingerprint.description.as_str()),
        updated_at: now,
        attributes: attributes.map(|(k, v)| (Name::from(k.as_str()), Name::from(v.as_str()))).collect(),
        unconfined: false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_denied_driver_is_not_listed_and_one_that_is_off_is() {
        let dir = tempfile::tempdir().expect("a directory");
        let mut config = Config::new(dir.path().join("state"), dir.path().join("alloc"));
        for row in DRIVERS {
            config.drivers.switch_off(row.keys.driver);
        }
        config.drivers.filter.denied = ["docker", "raw_exec"].map(str::to_owned).into();
        let found = Drivers::new(&config).fingerprint().await;
        let listed: BTreeSet<String> =
            found.iter().map(|(name, info)| format!("{name} {}", info.description)).collect();
        let usual =
            DRIVERS.iter().filter(|row| row.offered == Offered::Always && row.keys.driver != "docker");
        let expected: BTreeSet<String> = usual.map(|row| format!("{} disabled", row.keys.driver)).collect();
        assert_eq!(listed, expected);
        assert!(
            ["exec disabled", "java disabled", "qemu disabled"].iter().all(|line| listed.contains(*line))
        );
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn a_driver_whose_block_is_wrong_asks_the_daemon_of_its_containers() {
        let dir = tempfile::tempdir().expect("a directory");
        let mut config = Config::new(dir.path().join("state"), dir.path().join("alloc"));
        config.drivers.switch_off("docker");
        config.drivers.left_out.insert("docker".to_owned(), "unknown key".to_owned());
        let (records, socket) = (config.state_dir.join("docker"), dir.path().join("own.sock"));
        let daemon = tokio::net::UnixListener::bind(&socket).expect("a socket");
        docker::fixture::record_container(&records, &format!("unix://{}", socket.display()));

        let mut drivers = Drivers::new(&config);
        drivers.keep_for_tasks(&config, "docker");
        let docker = drivers.get("docker").expect("it is kept");
        tokio::select! {
            _ = daemon.accept() => {}
            _ = docker.fingerprint() => panic!("it has asked another daemon"),
        }
    }

    #[test]
    fn one_driver_removes_the_leftovers_of_all_executors() {
        let dir = tempfile::tempdir().expect("a directory");
        let mut config = Config::new(dir.path().join("state"), dir.path().join("alloc"));
        for row in DRIVERS.iter().filter(|row| !["exec", "java", "qemu"].contains(&row.keys.driver)) {
            config.drivers.switch_off(row.keys.driver);
        }
        config.drivers.set("mock_driver", MockOptions::default());
        let asked = Drivers::new(&config).one_per_state_dir();
        assert_eq!(Vec::from_iter(asked.iter().map(|driver| driver.name())), ["exec", "mock_driver"]);
    }

    #[test]
    fn by_default_only_raw_exec_is_unconfined_and_its_report_is_that_of_the_first_release() {
        let dir = tempfile::tempdir().expect("a directory");
        let mut config = Config::new(dir.path().join("state"), dir.path().join("alloc"));
        config.drivers.switch_off("docker");
        config.drivers.switch_off("podman");
        config.drivers.set("mock_driver", MockOptions::default());
        let mut drivers = Drivers::new(&config).by_name;
        let healthy = Fingerprint::healthy("any");
        assert!(drivers.values().all(|driver| !info_of(driver.as_ref(), &healthy, clock::now()).unconfined));
        drivers.retain(|_, driver| driver.is_unconfined());
        assert_eq!(Vec::from_iter(drivers.into_keys()), ["raw_exec"]);
    }
}
