//! The file of contexts: `contexts.json` in the configuration directory.
//!
//! It holds tokens, so only its owner may read it. A file that cannot be parsed is never overwritten.

use std::collections::BTreeMap;
use std::fs::{DirBuilder, File};
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};

use os::fs::{DirBuilderExt as _, OpenOptionsExt as _};
use serde::{Deserialize, Serialize};

use super::{NONE, SavedContext};
use crate::{CommandError, Environment, PROGRAM};

const FILE_NAME: &str = "contexts.json";
const MAX_FILE_BYTES: u64 = 16 << 20;

/// All contexts of a user.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default, deny_unknown_fields)]
pub struct Contexts {
    /// Name of the context that commands use by default.
    pub current: Option<String>,
    /// The contexts.
    #[serde(rename = "Contexts")]
    pub by_name: BTreeMap<String, SavedContext>,
}

/// An error from reading or changing contexts.
#[derive(Debug, thiserror::Error)]
pub enum ContextError {
    #[error("there is no context {0:?}")]
    NotFound(String),
    #[error("context {0:?} already exists")]
    Exists(String),
    #[error("cannot save contexts: neither HOME nor XDG_CONFIG_HOME is set")]
    NoHome,
    #[error("cannot read {path}")]
    Read { path: PathBuf, source: io::Error },
    #[error("cannot parse {path}")]
    Parse { path: PathBuf, source: serde_json::Error },
    #[error("cannot write {path}")]
    Write { path: PathBuf, source: io::Error },
}

impl Contexts {
    /// Reads the user's contexts. Without a file there are none.
    pub fn load(env: &Environment) -> Result<Contexts, ContextError> {
        let Some(path) = env.config_dir().map(|dir| dir.join(FILE_NAME)).filter(|path| path.exists()) else {
            return Ok(Contexts::default());
        };
        let text = File::open(&path)
            .and_then(|file| io::read_to_string(file.take(MAX_FILE_BYTES)))
            .map_err(|source| ContextError::Read { path: path.clone(), source })?;

        match text.trim_start_matches('\u{feff}').trim_end() {
            "" => Ok(Contexts::default()),
            json => serde_json::from_str(json).map_err(|source| ContextError::Parse { path, source }),
        }
    }

    /// Changes the user's contexts, one process at a time.
    pub fn update<T>(
        env: &Environment,
        change: impl FnOnce(&mut Contexts) -> Result<T, ContextError>,
    ) -> Result<T, ContextError> {
        let dir = env.config_dir().ok_or(ContextError::NoHome)?;
        let path = dir.join(FILE_NAME);
        let write_error = |source| ContextError::Write { path: path.clone(), source };

        let _lock = lock(&dir).map_err(write_error)?;
        let mut contexts = Contexts::load(env)?;
        let outcome = change(&mut contexts)?;

        contexts.write(&path).map_err(write_error)?;
        Ok(outcome)
    }

    /// Returns the context of a name.
    pub fn get(&self, name: &str) -> Result<&SavedContext, ContextError> {
        self.by_name.get(name).ok_or_else(|| ContextError::NotFound(name.to_owned()))
    }

    fn write(&self, path: &Path) -> io::Result<()> {
        // A symbolic link stays one.
        let target = path.canonicalize().unwrap_or_else(|_| path.to_owned());
        files::write_atomic(&target, serde_json::to_string_pretty(self)? + "\n", 0o600)
    }
}

impl From<ContextError> for CommandError {
    fn from(error: ContextError) -> CommandError {
        let message = format!("Error: {}", text::with_causes(&error));
        match error {
            ContextError::NotFound(_) => CommandError::not_found(message)
                .hint(format!("'{PROGRAM} context list' shows the saved ones.")),
            ContextError::Exists(_) => CommandError::conflict(message).hint("Add -force to replace it."),
            ContextError::Parse { .. } => CommandError::invalid(message)
                .hint(format!("Correct the file, or bypass it with -context {NONE}.")),
            ContextError::NoHome | ContextError::Read { .. } | ContextError::Write { .. } => {
                CommandError::io(message)
            }
        }
    }
}

fn lock(dir: &Path) -> io::Result<File> {
    DirBuilder::new().recursive(true).mode(0o700).create(dir)?;

    // Windows cannot lock a file that is open only for appending.
    let file =
        File::options().read(true).append(true).create(true).mode(0o600).open(dir.join(".contexts.lock"))?;
    file.lock()?;
    Ok(file)
}
