//! Tasks for the tests of drivers: creating them, running them, and waiting for what they do.

use std::collections::BTreeMap;
use std::panic::Location;
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use super::Script;
use crate::signal::Signal;
use crate::{Driver, LogConfig, Resources, TaskConfig, TaskDirs, TaskId};

const DEADLINE: Duration = Duration::from_secs(90);
const FAMILY: &str = "setsid sleep 60 & echo $!; (setsid sh -c 'echo $$; exec sleep 60' &); \
                      sleep 60 & echo $!; sleep 0.1; echo family; wait";

impl Script {
    /// Returns the shell script that does it; `None` for a task that must not start.
    #[must_use]
    pub fn shell(&self) -> Option<String> {
        Some(match self {
            Self::Exit(code) => format!("exit {code}"),
            Self::Run => "exec sleep 60".to_owned(),
            Self::Graceful => "trap 'exit 0' INT; echo ready; while :; do sleep 0.01; done".to_owned(),
            Self::Stubborn => "trap '' INT TERM; echo ready; while :; do sleep 0.01; done".to_owned(),
            Self::Family => FAMILY.to_owned(),
            Self::Print(out, err) => format!("echo {out}; echo {err} >&2"),
            Self::Hog => "head -c 200000000 /dev/zero | tail".to_owned(),
            Self::Missing | Self::BadConfig => return None,
        })
    }
}

/// Returns the task `web` of a new allocation below `dir`.
///
/// # Panics
/// If `config` is no object or a directory cannot be created.
#[must_use]
pub fn task(dir: &Path, cgroup_parent: &str, config: serde_json::Value) -> TaskConfig {
    static NEXT: AtomicU64 = AtomicU64::new(0);
    let alloc = format!("alloc-{}", NEXT.fetch_add(1, Ordering::Relaxed));
    let root = dir.join(&alloc);
    let [shared, logs, task, local, secrets] = ["alloc", "alloc/logs", "web", "web/local", "web/secrets"]
        .map(|name| {
            std::fs::create_dir_all(root.join(name)).expect("directory");
            root.join(name)
        });
    TaskConfig {
        id: TaskId { alloc, task: "web".to_owned() },
        config: serde_json::from_value(config).expect("a block"),
        env: BTreeMap::new(),
        user: None,
        resources: Resources { cpu_mhz: 100, core_mhz: 1_000, memory_mb: 64, ..Resources::default() },
        dirs: TaskDirs { alloc: root, shared, task, local, secrets },
        logs: LogConfig { disabled: false, dir: logs, max_files: 10, max_file_size_mb: 1 },
        kill_signal: Some(Signal::INTERRUPT),
        kill_timeout: Duration::from_secs(5),
        ports: Vec::new(),
        labels: BTreeMap::new(),
        may_pull: true,
        cgroup_parent: Some(cgroup_parent.to_owned()),
        mounts: Vec::new(),
        devices: Vec::new(),
        network: None,
    }
}

/// Returns the first log file of a task's stdout.
#[must_use]
pub fn stdout(task: &TaskConfig) -> String {
    log(task, "stdout")
}

fn log(task: &TaskConfig, stream: &str) -> String {
    std::fs::read_to_string(task.logs.dir.join(format!("{}.{stream}.0", task.id.task))).unwrap_or_default()
}

/// Runs a task, destroys it, and returns what it printed.
///
/// # Panics
/// Unless it succeeds.
pub async fn run_to_end(driver: &dyn Driver, task: TaskConfig) -> String {
    driver.start(task.clone()).await.expect("start");
    let exit = driver.wait(&task.id).await.expect("exit");
    assert!(exit.is_success(), "{exit:?}: {}{}", stdout(&task), log(&task, "stderr"));
    driver.destroy(&task.id).await.expect("destroy");
    stdout(&task)
}

/// Asks until there is an answer.
///
/// # Panics
/// If there is none within 90 seconds.
#[track_caller]
pub fn eventually<T>(mut ask: impl AsyncFnMut() -> Option<T>) -> impl Future<Output = T> {
    let (caller, start) = (Location::caller(), Instant::now());
    async move {
        loop {
            if let Some(answer) = ask().await {
                return answer;
            }
            assert!(start.elapsed() < DEADLINE, "timed out at {caller}");
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    }
}
