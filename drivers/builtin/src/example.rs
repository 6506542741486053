//! `example`: a whole driver in one file, to be copied for a new one. Its tasks are files that a runtime of the host runs, here `sh`.
//!
//! Limits: it passes the conformance suite, but has no row in `DRIVERS`, so no agent offers it. It isolates nothing: see `exec` for that.

use std::path::PathBuf;

use driver::config::{ConfigError, ConfigErrors, DriverKeys, Field, Kind, decode};
use driver::{
    BoxFuture, Capabilities, ConfigMap, ExecRequest, ExecSession, Fingerprint, FsIsolation, StartError,
    TaskConfig, TaskError, TaskHandle, TaskId,
};
use executor::link::Program;
use executor::{CgroupPlan, LaunchSpec};
use fingerprint::find_program;

use crate::process::{self, DeniedIds, ProcessDriver, ProcessKind, Tasks, host_command};

/// The runtime. [`find_program`] looks for it in the agent's `PATH`, which may lead to another than the task's.
const RUNTIME: &str = "sh";

/// The driver's name and the keys that it takes.
///
/// The other kinds are `Bool`, `Int { min, max }`, `Duration` and `TextMap`. What [`decode`] returns has a getter for each:
/// `bool`, `int`, `duration`, `text_map`. Each returns an `Option`, which is `None` for a key that is not given.
pub const KEYS: DriverKeys = DriverKeys {
    driver: "example",
    task: &[Field::required("script", Kind::Text), Field::optional("args", Kind::TextList)],
    plugin: &[Field::optional("runtime_args", Kind::TextList)],
};

/// The operator's settings: the `config` block of `plugin "example"`. The `plugin` block itself switches the driver on.
///
/// A driver without settings has `plugin: &[]`, and keeps this struct without fields for its row in `DRIVERS`.
#[derive(Clone, Debug, Default)]
pub struct ExampleSettings {
    runtime_args: Vec<String>,
}

impl ExampleSettings {
    /// Reads the block.
    ///
    /// # Errors
    /// Every mistake, each with its place.
    pub fn decode(config: &ConfigMap) -> Result<Self, ConfigErrors> {
        Ok(Self { runtime_args: decode(KEYS.plugin, config)?.text_list("runtime_args").unwrap_or_default() })
    }
}

/// The `config` block of a task.
struct Config {
    script: String,
    args: Vec<String>,
}

impl Config {
    /// Reads the block. Unknown keys, missing ones and wrong types are found by [`decode`].
    fn decode(config: &ConfigMap) -> Result<Self, ConfigErrors> {
        let decoded = decode(KEYS.task, config)?;
        let script = decoded.text("script").unwrap_or_default();
        if script.is_empty() {
            return Err(ConfigError::new("config.script", "must not be empty").into());
        }
        Ok(Self { script, args: decoded.text_list("args").unwrap_or_default() })
    }
}

/// The driver. [`ProcessDriver`] waits for tasks, stops, signals and measures them, and finds them again after a restart of the agent.
pub type Example = ProcessDriver<ExampleKind>;

/// The part of the driver that is its own.
#[derive(Debug)]
pub struct ExampleKind {
    settings: ExampleSettings,
}

impl Example {
    /// Makes a driver that holds no task yet. Each task gets an `executor`, which keeps its state below `state_root`.
    #[must_use]
    pub fn new(settings: ExampleSettings, executor: Program, state_root: PathBuf) -> Self {
        Self::of(ExampleKind { settings }, executor, state_root)
    }
}

impl ProcessKind for ExampleKind {
    fn name(&self) -> &'static str {
        KEYS.driver
    }

    /// With `FsIsolation::None`, `alloc exec` asks for the capability `alloc-node-exec`.
    fn capabilities(&self) -> Capabilities {
        Capabilities { send_signals: true, exec: true, fs_isolation: FsIsolation::None }
    }

    /// An undetected driver keeps tasks off this node. Constraints of jobs see the attributes.
    fn fingerprint(&self) -> BoxFuture<'_, Fingerprint> {
        Box::pin(async {
            let Some(runtime) = find_program(RUNTIME, &[]) else {
                return Fingerprint::undetected(&format!("{RUNTIME} is not in PATH"));
            };
            let mut found = Fingerprint::healthy(KEYS.driver);
            found.attributes.insert(format!("driver.{}.path", KEYS.driver), process::text(&runtime));
            found
        })
    }

    fn validate(&self, config: &ConfigMap) -> Result<(), ConfigErrors> {
        Config::decode(config).map(drop)
    }

    fn start<'a>(
        &'a self,
        tasks: &'a Tasks,
        task: TaskConfig,
    ) -> BoxFuture<'a, Result<TaskHandle, StartError>> {
        Box::pin(async move {
            let config = Config::decode(&task.config)?;
            let settings = self.settings.clone();
            tasks.start(task, move |task| launch_spec(settings, config, &task)).await
        })
    }

    fn exec<'a>(
        &'a self,
        tasks: &'a Tasks,
        id: &'a TaskId,
        request: ExecRequest,
    ) -> BoxFuture<'a, Result<ExecSession, TaskError>> {
        Box::pin(tasks.exec(id, request, host_command::candidates))
    }
}

/// Returns what the executor is to start. It runs on a thread that may block.
///
/// [`StartError::Fatal`] fails the task; after [`StartError::Recoverable`] its restart policy applies.
fn launch_spec(
    settings: ExampleSettings,
    config: Config,
    task: &TaskConfig,
) -> Result<LaunchSpec, StartError> {
    let missing = |what: &str| StartError::Fatal(format!("{what} not found"));
    let runtime = find_program(RUNTIME, &[]).ok_or_else(|| missing(RUNTIME))?;
    // An absolute path stays as it is. Artifacts and templates usually write below `local/`. A driver that starts the task's own program
    // takes `host_command::resolve` instead.
    let script = Some(task.dirs.task.join(&config.script)).filter(|path| path.is_file());
    let script = script.ok_or_else(|| missing(&format!("script {:?}", config.script)))?;
    let user = task.user.as_deref().filter(|user| !user.is_empty());
    // This denies nobody, not even root. `raw_exec` shows how to deny ids; only `exec` and `java` heed `user.denylist` (`exec/rights.rs`).
    let identity = process::check_user(&DeniedIds::default(), user)?;
    Ok(LaunchSpec {
        program: process::text(&runtime),
        args: [settings.runtime_args, vec![process::text(&script)], config.args].concat(),
        env: task.env.clone().into_iter().collect(),
        cwd: process::text(&task.dirs.task),
        // Without one the task runs as the agent's user.
        identity: user.is_some().then_some(identity),
        oom_score_adj: 0,
        // The job's limits of CPU and memory, where the node has cgroups. `false`: they are not required, so the task also runs without.
        cgroup: process::own_group(task, process::limits(task), false).unwrap_or(CgroupPlan::None),
        logs: process::logs(task),
        kill_timeout: task.kill_timeout,
        network: process::network(task),
        isolation: None,
    })
}
