//! Plugins that make and delete volumes: `mkdir`, which is built in, and programs of the operator.
//!
//! A program is called with one word, `fingerprint`, `create` or `delete`, and everything else in variables that begin
//! with `DHV_`; it answers with JSON. Bounds: [`PLUGIN_TIMEOUT`] a call, [`MAX_ANSWER`] bytes an answer.

use std::fs::{self, DirBuilder};
use std::io;
use std::os::unix::fs::{DirBuilderExt, PermissionsExt, chown};
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use model::DynamicVolume;
use serde::Deserialize;
use serde::de::DeserializeOwned;

use crate::VolumeSettings;
use crate::plugin_call::call;

/// Name of the plugin that is built in.
pub(super) const MKDIR: &str = "mkdir";
/// Its version, as the job language's clients know it.
pub(super) const MKDIR_VERSION: &str = "0.0.1";
/// The timeout of a plugin program.
const PLUGIN_TIMEOUT: Duration = Duration::from_secs(60);
/// Longest answer of a program, in bytes.
const MAX_ANSWER: usize = 64 << 10;

/// An error from a volume plugin.
#[derive(Debug, thiserror::Error)]
pub enum PluginError {
    /// There is no such plugin.
    #[error("this node has no host volume plugin {0:?}")]
    Unknown(String),
    /// A parameter that `mkdir` does not have, or not so.
    #[error("plugin mkdir: {0}")]
    Parameter(String),
    /// The id of a volume cannot be the name of a directory.
    #[error("volume id {0:?} is not a valid directory name")]
    Id(String),
    /// The directory cannot be made or removed.
    #[error("plugin mkdir: {path}", path = path.display())]
    Directory {
        /// The directory.
        path: PathBuf,
        /// The system's answer.
        source: io::Error,
    },
    /// A program could not be run, took too long or failed.
    #[error("host volume plugin {plugin}: {reason}")]
    Program {
        /// Its name.
        plugin: String,
        /// The cause of the failure, with its stderr output.
        reason: String,
    },
}

/// A plugin of this node.
#[derive(Debug)]
pub(super) enum Plugin {
    Mkdir,
    Program { name: String, path: PathBuf },
}

/// A plugin's description of a volume that it created.
#[derive(Debug, Deserialize)]
pub(super) struct Made {
    pub(super) path: String,
    #[serde(default)]
    pub(super) bytes: i64,
}

#[derive(Deserialize)]
struct Version {
    version: String,
}

/// Asks a program for its version.
pub(crate) async fn version(
    settings: &VolumeSettings,
    name: &str,
    path: &Path,
) -> Result<String, PluginError> {
    Ok(run::<Version>(settings, name, path, "fingerprint", Vec::new()).await?.version)
}

pub(crate) fn is_program(path: &Path) -> bool {
    fs::metadata(path).is_ok_and(|found| found.is_file() && found.permissions().mode() & 0o111 != 0)
}

impl Plugin {
    /// Finds a plugin by its name.
    pub(super) fn find(settings: &VolumeSettings, name: &str) -> Result<Self, PluginError> {
        if name == MKDIR {
            return Ok(Self::Mkdir);
        }
        let path = settings.plugin_dir.join(name);
        let plain = !name.is_empty() && !name.contains('/') && !name.starts_with('.');
        if plain && is_program(&path) {
            return Ok(Self::Program { name: name.to_owned(), path });
        }
        Err(PluginError::Unknown(name.to_owned()))
    }

    /// Makes a volume; one that is there already may be changed. `created` is the path of one that is only to be restored.
    pub(super) async fn create(
        &self,
        settings: &VolumeSettings,
        volume: &DynamicVolume,
        created: Option<&str>,
    ) -> Result<Made, PluginError> {
        match self {
            Self::Mkdir => make_dir(&own_dir(settings, volume)?, volume),
            Self::Program { name, path } => {
                let mut variables = variables(volume, created);
                variables.extend([
                    ("DHV_CAPACITY_MIN_BYTES", volume.min_bytes.to_string()),
                    ("DHV_CAPACITY_MAX_BYTES", volume.max_bytes.to_string()),
                ]);
                let mut made: Made = run(settings, name, path, "create", variables).await?;
                // Executors and container engines have working directories of their own.
                if Path::new(&made.path).is_relative()
                    && let Ok(absolute) = std::path::absolute(&made.path)
                {
                    made.path = absolute.to_string_lossy().into_owned();
                }
                Ok(made)
            }
        }
    }

    /// Deletes a volume; one that is gone is fine.
    pub(super) async fn delete(
        &self,
        settings: &VolumeSettings,
        volume: &DynamicVolume,
        created: &str,
    ) -> Result<(), PluginError> {
        match self {
            Self::Mkdir => {
                let path = own_dir(settings, volume)?;
                match sandbox::mount_table::remove_tree(&path) {
                    Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
                    other => other.map_err(|source| PluginError::Directory { path, source }),
                }
            }
            Self::Program { name, path } => {
                let variables = variables(volume, Some(created));
                execute(settings, name, path, "delete", variables).await.map(drop)
            }
        }
    }
}

/// The directory that `mkdir` makes for a volume.
fn own_dir(settings: &VolumeSettings, volume: &DynamicVolume) -> Result<PathBuf, PluginError> {
    let plain = |c: char| c.is_ascii_alphanumeric() || c == '-';
    if volume.id.is_empty() || !volume.id.chars().all(plain) {
        return Err(PluginError::Id(volume.id.clone()));
    }
    Ok(settings.dir.join(&volume.id))
}

fn make_dir(path: &Path, volume: &DynamicVolume) -> Result<Made, PluginError> {
    let (mut mode, mut uid, mut gid) = (0o700, None, None);
    for (key, value) in &volume.parameters {
        let wrong = || PluginError::Parameter(format!("{key} = {value:?} is not a valid number"));
        match key.as_str() {
            "mode" => mode = u32::from_str_radix(value, 8).map_err(|_| wrong())? & 0o7777,
            "uid" => uid = Some(value.parse().map_err(|_| wrong())?),
            "gid" => gid = Some(value.parse().map_err(|_| wrong())?),
            other => {
                let text = format!("there is no parameter {other:?}; mode, uid and gid are");
                return Err(PluginError::Parameter(text));
            }
        }
    }
    let made =
        DirBuilder::new().recursive(true).mode(0o711).create(path.parent().unwrap_or(path)).and_then(|()| {
            match DirBuilder::new().mode(mode).create(path) {
                Err(error) if error.kind() == io::ErrorKind::AlreadyExists => Ok(()),
                other => other,
            }?;
            // Whatever our umask.
            fs::set_permissions(path, fs::Permissions::from_mode(mode))?;
            chown(path, uid, gid)
        });
    made.map_err(|source| PluginError::Directory { path: path.to_owned(), source })?;
    Ok(Made { path: path.to_string_lossy().into_owned(), bytes: 0 })
}

fn variables(volume: &DynamicVolume, created: Option<&str>) -> Vec<(&'static str, String)> {
    let parameters = serde_json::to_string(&volume.parameters).unwrap_or_default();
    let mut variables = vec![
        ("DHV_NAMESPACE", volume.namespace.clone()),
        ("DHV_VOLUME_NAME", volume.name.clone()),
        ("DHV_VOLUME_ID", volume.id.clone()),
        ("DHV_NODE_ID", volume.node_id.clone()),
        ("DHV_NODE_POOL", volume.node_pool.clone()),
        ("DHV_PARAMETERS", parameters),
    ];
    variables.extend(created.map(|path| ("DHV_CREATED_PATH", path.to_owned())));
    variables
}

/// Runs a program and reads its answer.
async fn run<T: DeserializeOwned>(
    settings: &VolumeSettings,
    name: &str,
    path: &Path,
    operation: &str,
    variables: Vec<(&'static str, String)>,
) -> Result<T, PluginError> {
    let answer = execute(settings, name, path, operation, variables).await?;
    serde_json::from_slice(&answer).map_err(|error| PluginError::Program {
        plugin: name.to_owned(),
        reason: format!("{operation}: the answer cannot be read: {error}"),
    })
}

async fn execute(
    settings: &VolumeSettings,
    name: &str,
    path: &Path,
    operation: &str,
    variables: Vec<(&'static str, String)>,
) -> Result<Vec<u8>, PluginError> {
    let failed = |reason: String| PluginError::Program {
        plugin: name.to_owned(),
        reason: format!("{operation}: {reason}"),
    };
    let mut command = tokio::process::Command::new(path);
    command.arg(operation).env("DHV_OPERATION", operation).envs(variables);
    command.env("DHV_VOLUMES_DIR", &settings.dir);
    command.env("DHV_PLUGIN_DIR", &settings.plugin_dir);
    let output = call(&mut command, &[], Stdio::piped(), PLUGIN_TIMEOUT, MAX_ANSWER).await;
    let output = output.map_err(|error| failed(error.to_string()))?;
    if !output.status.success() {
        let answer: serde_json::Value = serde_json::from_slice(&output.stdout).unwrap_or_default();
        let error: String = answer["error"].as_str().unwrap_or_default().chars().take(1_024).collect();
        let stderr = String::from_utf8_lossy(&output.stderr).trim().to_owned();
        let mut reasons = vec![output.status.to_string(), error, stderr];
        reasons.retain(|reason| !reason.is_empty());
        return Err(failed(reasons.join(": ")));
    }
    Ok(output.stdout)
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::MetadataExt;

    use super::*;

    fn volume(id: &str, parameters: &[(&str, &str)]) -> DynamicVolume {
        let pair = |(key, value): &(&str, &str)| ((*key).to_owned(), (*value).to_owned());
        DynamicVolume {
            id: id.to_owned(),
            name: "data".to_owned(),
            min_bytes: 7,
            parameters: parameters.iter().map(pair).collect(),
            ..DynamicVolume::default()
        }
    }

    #[tokio::test]
    #[ignore = "needs root"]
    async fn mkdir_makes_a_directory_of_its_own_and_removes_it() {
        let dir = tempfile::tempdir().expect("directory");
        let settings = VolumeSettings::below(dir.path());
        let plugin = Plugin::find(&settings, "mkdir").expect("plugin");
        let wanted = volume("a-1", &[("mode", "0750"), ("uid", "65534")]);
        for _ in 0..2 {
            let made = plugin.create(&settings, &wanted, None).await.expect("made");
            let found = fs::metadata(&made.path).expect("directory");
            assert_eq!((found.mode() & 0o7777, found.uid()), (0o750, 65_534));
        }
        for _ in 0..2 {
            plugin.delete(&settings, &wanted, "/etc").await.expect("deleted");
        }
        assert!(fs::read_dir(&settings.dir).expect("list").next().is_none());
        for bad in [volume("../up", &[]), volume("", &[]), volume("a", &[("size", "1")])] {
            assert!(plugin.create(&settings, &bad, None).await.is_err(), "{bad:?}");
        }
    }

    #[tokio::test]
    async fn programs_are_asked_by_their_protocol() {
        let dir = tempfile::tempdir().expect("directory");
        let settings = VolumeSettings::below(dir.path());
        fs::create_dir(&settings.plugin_dir).expect("plugins");
        let program = settings.plugin_dir.join("own");
        let script = "#!/bin/sh\ncase $1 in\nfingerprint) echo '{\"version\":\"1.2.3\"}';;\n\
            create) mkdir -p $DHV_VOLUMES_DIR/$DHV_VOLUME_ID\n\
            echo \"{\\\"path\\\":\\\"$DHV_VOLUMES_DIR/$DHV_VOLUME_ID\\\",\\\"bytes\\\":$DHV_CAPACITY_MIN_BYTES}\";;\n\
            delete) echo $DHV_CREATED_PATH is busy >&2; exit 3;;\nesac\n";
        fs::write(&program, script).expect("program");
        assert!(Plugin::find(&settings, "own").is_err(), "it is not executable yet");
        fs::set_permissions(&program, fs::Permissions::from_mode(0o755)).expect("mode");
        assert_eq!(version(&settings, "own", &program).await.expect("version"), "1.2.3");
        let plugin = Plugin::find(&settings, "own").expect("plugin");
        let made = plugin.create(&settings, &volume("b", &[]), None).await.expect("made");
        assert_eq!((Path::new(&made.path).is_dir(), made.bytes), (true, 7));
        let refused =
            plugin.delete(&settings, &volume("b", &[]), "/x").await.expect_err("refused").to_string();
        assert!(refused.contains("delete: exit status: 3: /x is busy"), "{refused}");
        assert!(Plugin::find(&settings, "../own").is_err());
    }
}
