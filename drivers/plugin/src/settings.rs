//! The plugins to run, and what they are told about the node.

use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use driver::ConfigMap;
use executor::link::Program;
use primitives::Core;

/// A `plugin` block with its program.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PluginConfig {
    /// Label of the block.
    pub name: String,
    /// The program, with or without its extension. It may be missing for now.
    pub path: PathBuf,
    /// Its arguments.
    pub args: Vec<String>,
    /// The `config` block.
    pub config: ConfigMap,
}

impl PluginConfig {
    /// Finds the executable as it is installed now.
    ///
    /// # Errors
    /// A message for the operator.
    pub fn program(&self) -> Result<PathBuf, String> {
        let name = self.path.file_name().unwrap_or_default().to_string_lossy();
        find_program(self.path.parent().unwrap_or(&self.path), &name)
    }

    /// Returns the file to launch after `last`. Other extensions no longer count: during an upgrade they are backups or downloads.
    pub(crate) fn program_after(&self, last: &Path) -> PathBuf {
        if self.path.is_file() { self.path.clone() } else { last.to_owned() }
    }
}

/// The node that plugins run on.
#[derive(Clone, Debug)]
pub struct Host {
    /// Directory for their sockets and for the records of their tasks.
    pub state_dir: PathBuf,
    /// The program that collects logs.
    pub executor: Program,
    /// The node's cores.
    pub cores: Vec<Core>,
    /// The node's CPU in MHz.
    pub cpu_mhz: u32,
    /// Variables of the agent that plugins do not inherit.
    pub denied_environment: Vec<String>,
}

/// Finds the executable whose file name, with or without its extension, is `name`.
fn find_program(dir: &Path, name: &str) -> Result<PathBuf, String> {
    let paths = std::fs::read_dir(dir).into_iter().flatten().flatten().map(|entry| entry.path());
    let named = |path: &PathBuf| [path.file_name(), path.file_stem()].contains(&Some(name.as_ref()));
    let found = paths.filter(|path| named(path) && path.is_file()).min();
    let path = found
        .ok_or_else(|| format!("it is not built in, and {} has no program of that name", dir.display()))?;
    match path.metadata() {
        Ok(file) if file.permissions().mode() & 0o111 != 0 => Ok(path),
        _ => Err(format!("{} is not executable", path.display())),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_relaunch_does_not_fall_back_to_a_backup() {
        let dir = tempfile::tempdir().expect("directory");
        let [path, script, backup] = ["sd", "sd.sh", "sd.bak"].map(|name| dir.path().join(name));
        let config =
            PluginConfig { name: "sd".to_owned(), path, args: Vec::new(), config: ConfigMap::default() };
        std::fs::write(&backup, "").expect("file");
        assert_eq!(config.program_after(&config.path), config.path);
        assert_eq!(config.program_after(&script), script);
        std::fs::write(&config.path, "").expect("file");
        assert_eq!(config.program_after(&backup), config.path);
    }
}
