//! Secret providers that are programs in `common_plugin_dir/secrets`.
//!
//! Limits: they are found when the agent starts, run as its user, and have [`TIMEOUT`] to print [`MAX_OUTPUT`] bytes.
//! Only the `error` of their response is ever shown, since other output may hold secrets.

use std::collections::BTreeMap;
use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use model::{Job, Name, Node};
use rustix::process::{Pid, Signal, kill_process_group};
use serde_json::Value;
use tokio::io::AsyncReadExt;
use tokio::process::{Child, Command};

use crate::Config;

const TIMEOUT: Duration = Duration::from_secs(10);
const MAX_OUTPUT: u64 = 1 << 20;
const MAX_ERROR: usize = 500;
/// Variables by which a job could have the loader or an interpreter run its own code as the agent's user.
const RESERVED: [&str; 17] = [
    "BASH*",
    "ENV",
    "GCONV_PATH",
    "GLIBC_*",
    "HOME",
    "IFS",
    "*JAVA_*OPTIONS",
    "LD_*",
    "NODE_OPTIONS",
    "NODE_PATH",
    "OPENSSL_*",
    "PATH",
    "PERL*",
    "PS4",
    "PYTHON*",
    "RUBY*",
    "SHELLOPTS",
];

/// An error from a secrets plugin.
#[derive(Debug, thiserror::Error)]
pub(crate) enum PluginError {
    #[error("this client has no secrets plugin {0:?}")]
    Unknown(String),
    #[error("a job may not set {0} for a plugin")]
    Reserved(String),
    #[error("cannot run the plugin")]
    Run(#[from] std::io::Error),
    #[error("the plugin timed out after {TIMEOUT:?}")]
    Timeout,
    #[error("the plugin did not print the expected JSON, of at most {MAX_OUTPUT} bytes")]
    Output,
    #[error("the plugin failed: {0}")]
    Failed(String),
}

/// Adds the node's built-in secret providers to its attributes.
pub(crate) fn describe(config: &Config, node: &mut Node) {
    if config.vault.is_some() {
        node.attributes.extend([
            (Name::from("vault.enabled"), Name::from("true")),
            (Name::from("plugins.secrets.vault.version"), Name::from("1.0.0")),
        ]);
    }
}

/// Asks a program for its version.
pub(crate) async fn version(program: &Path) -> Result<String, PluginError> {
    let response = run(program, &["fingerprint"], BTreeMap::new()).await?;
    response["version"].as_str().map(str::to_owned).ok_or(PluginError::Output)
}

/// Has a plugin fetch a path, and returns its `result`.
pub(super) async fn fetch(
    config: &Config,
    job: &Job,
    plugin: &str,
    path: &str,
    mut env: BTreeMap<String, String>,
) -> Result<Value, PluginError> {
    let program = config.secret_plugin_dir.join(plugin);
    if plugin.contains('/') || !program.is_file() {
        return Err(PluginError::Unknown(plugin.to_owned()));
    }
    let is_reserved = |name: &&String| {
        name.contains('=') || RESERVED.iter().any(|pattern| text::matches_wildcard(pattern, name))
    };
    if let Some(name) = env.keys().find(is_reserved) {
        return Err(PluginError::Reserved(name.clone()));
    }
    env.insert("NOMAD_JOB_ID".to_owned(), job.id.clone());
    env.insert("NOMAD_NAMESPACE".to_owned(), job.namespace.clone());
    let response = run(&program, &["fetch", path], env).await?;
    response.get("result").filter(|result| result.is_object()).cloned().ok_or(PluginError::Output)
}

async fn run(program: &Path, args: &[&str], env: BTreeMap<String, String>) -> Result<Value, PluginError> {
    let mut command = Command::new(program);
    command.args(args).envs(env).env("CPI_OPERATION", args[0]).process_group(0);
    let mut group = Group(command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::null()).spawn()?);
    let mut output = Vec::new();
    let finish = async {
        if let Some(stdout) = group.0.stdout.take() {
            stdout.take(MAX_OUTPUT).read_to_end(&mut output).await?;
        }
        group.0.wait().await
    };
    let status = tokio::time::timeout(TIMEOUT, finish).await.map_err(|_| PluginError::Timeout)??;
    let response: Value = serde_json::from_slice(&output).unwrap_or_default();
    match response["error"].as_str().unwrap_or_default() {
        "" if status.success() => Ok(response),
        "" => Err(PluginError::Failed(status.to_string())),
        error => Err(PluginError::Failed(error.chars().take(MAX_ERROR).collect())),
    }
}

/// A plugin that is killed with its children if it is given up.
struct Group(Child);

impl Drop for Group {
    fn drop(&mut self) {
        // It has an id only until it is reaped, so the group cannot be somebody else's.
        if let Some(leader) = self.0.id().and_then(|id| Pid::from_raw(id.try_into().ok()?)) {
            let _ = kill_process_group(leader, Signal::KILL);
        }
    }
}
