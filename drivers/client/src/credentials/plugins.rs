//! Secret providers that are programs in `common_plugin_dir/secrets`.
//!
//! Limits: they are found when the agent starts, run as its user, and have [`TIMEOUT`] to print [`MAX_OUTPUT`] bytes.
//! Only the `error` of their response is ever shown, since other output may hold secrets.

use std::collections::BTreeMap;
use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use model::{Job, Name, Node};
use serde_json::Value;
use tokio::process::Command;

use crate::Config;
use crate::plugin_call::{CallError, call};

const TIMEOUT: Duration = Duration::from_secs(10);
const MAX_OUTPUT: usize = 1 << 20;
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
    command.args(args).envs(env).env("CPI_OPERATION", args[0]);
    // Its stderr is never shown, and a helper that outlives the call would die of a closed pipe.
    let output =
        call(&mut command, &[], Stdio::null(), TIMEOUT, MAX_OUTPUT).await.map_err(|error| match error {
            CallError::Io(error) => PluginError::Run(error),
            CallError::Timeout(_) => PluginError::Timeout,
            CallError::TooLong(_) => PluginError::Output,
        })?;
    let response: Value = serde_json::from_slice(&output.stdout).unwrap_or_default();
    let error = match &response["error"] {
        Value::String(error) => error.clone(),
        error @ Value::Object(fields) if !fields.is_empty() => error.to_string(),
        _ => String::new(),
    };
    match error.as_str() {
        "" if output.status.success() => Ok(response),
        "" => Err(PluginError::Failed(output.status.to_string())),
        error => Err(PluginError::Failed(error.chars().take(MAX_ERROR).collect())),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_provider_and_its_helpers_may_write_to_stderr_at_any_time() {
        let script = r#"[ /dev/stderr -ef /dev/null ] && echo '{}'"#;
        run(Path::new("/bin/sh"), &["-c", script], BTreeMap::new()).await.expect("stderr is discarded");
    }
}
