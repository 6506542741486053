//! A node with plugins, and tasks for them.

use std::path::{Path, PathBuf};
use std::sync::{Arc, LazyLock};
use std::time::Duration;

use driver::conformance::{self, Fixture, Script, eventually};
use driver::{Driver, Health, TaskConfig};
use executor::link::Program;
use parking_lot::Mutex;
use plugin::{Host, PluginConfig, Plugins};
use primitives::Core;
use sandbox::cgroup::{GroupName, Hierarchies};
use serde_json::{Value, json};
use tempfile::TempDir;

static PROGRAM: LazyLock<PathBuf> =
    LazyLock::new(|| plugin::fixture::build(Path::new(env!("CARGO_TARGET_TMPDIR"))));

pub(crate) struct Node {
    pub(crate) dir: TempDir,
    cgroup: String,
    running: Mutex<Option<Arc<Plugins>>>,
}

pub(crate) fn block(name: &str, config: Value) -> PluginConfig {
    let config = serde_json::from_value(config).expect("block");
    PluginConfig { name: name.to_owned(), path: PROGRAM.clone(), args: Vec::new(), config }
}

/// Waits for the first driver to be healthy.
pub(crate) async fn healthy(plugins: &Plugins) -> Arc<dyn Driver> {
    let driver = eventually(async || plugins.drivers().pop()).await;
    eventually(async || (driver.fingerprint().await.health == Health::Healthy).then_some(())).await;
    driver
}

impl Node {
    pub(crate) fn new() -> Self {
        let dir = TempDir::with_prefix("nomad-plugin-").expect("directory");
        let cgroup = dir.path().file_name().expect("name").to_string_lossy().into_owned();
        Self { dir, cgroup, running: Mutex::default() }
    }

    /// Starts plugins as a new agent would, after stopping those of the previous one.
    pub(crate) async fn restart(&self, blocks: Vec<PluginConfig>) -> Arc<Plugins> {
        let earlier = self.running.lock().take();
        if let Some(earlier) = earlier {
            earlier.shutdown().await;
        }
        let host = Host {
            state_dir: self.dir.path().join("state"),
            executor: Program::subcommand_of(conformance::program()),
            cores: vec![Core { id: 0, numa: 0, socket: 0, mhz: 1_000, disabled: false }],
            cpu_mhz: 1_000,
            denied_environment: vec!["HOME".to_owned()],
        };
        let plugins = Arc::new(Plugins::start(blocks, host).await);
        *self.running.lock() = Some(Arc::clone(&plugins));
        plugins
    }

    pub(crate) async fn driver_with(&self, quirks: &[&str]) -> Arc<dyn Driver> {
        healthy(
            &*self.restart(vec![block("shell", json!({ "quirks": quirks, "dir": self.dir.path() }))]).await,
        )
        .await
    }

    fn config(&self, config: Value) -> TaskConfig {
        conformance::task(self.dir.path(), &self.cgroup, config)
    }

    pub(crate) fn shell(&self, script: &str) -> TaskConfig {
        self.config(json!({ "script": script }))
    }
}

impl Fixture for Node {
    fn driver(&self) -> Arc<dyn Driver> {
        tokio::task::block_in_place(|| tokio::runtime::Handle::current().block_on(self.driver_with(&[])))
    }

    fn task(&self, script: &Script) -> Option<TaskConfig> {
        Some(match script.shell() {
            Some(text) => self.shell(&text),
            None if *script == Script::Missing => {
                self.config(json!({ "script": "", "shell": "no-such-program" }))
            }
            None => self.config(json!({ "script": "", "no_such_key": 1 })),
        })
    }

    fn survives(&self) -> bool {
        true
    }

    fn leftovers(&self, task: &TaskConfig) -> Vec<String> {
        let name = task.id.plain_name();
        let roots = Hierarchies::detect().expect("cgroups").roots();
        let mut paths: Vec<PathBuf> = roots.iter().map(|root| root.join(&self.cgroup).join(&name)).collect();
        paths.extend(
            ["task", "control"].map(|kind| self.dir.path().join(format!("state/shell/{name}.{kind}"))),
        );
        paths.push(task.logs.dir.join(".web.stdout.fifo"));
        paths.iter().filter(|path| path.exists()).map(|path| path.display().to_string()).collect()
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        self.running = Mutex::default();
        plugin::remove_leftovers(&self.dir.path().join("state"));
        let (hierarchies, name) =
            (Hierarchies::detect().expect("cgroups"), GroupName::new(&self.cgroup).expect("name"));
        let _ = sandbox::cgroup::sweep(&hierarchies, &name, |_| false, Duration::from_secs(10));
    }
}
