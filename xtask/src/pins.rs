//! Lock files in `xtask/pins`, which have a checksum for everything that is downloaded. `update.sh` there writes them.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};

use crate::run::root;

/// Returns the path of a lock file.
pub(crate) fn path(name: &str) -> PathBuf {
    root().join("xtask/pins").join(name)
}

/// Removes a folder and has `install` make it from the text of a lock file, unless it was made from that text.
pub(crate) fn install_once(
    lock: &Path,
    folder: &Path,
    install: impl FnOnce(&str) -> Result<()>,
) -> Result<()> {
    let text = fs::read_to_string(lock)
        .with_context(|| format!("cannot read {}, which xtask/pins/update.sh writes", lock.display()))?;
    let stamp = folder.join("installed.lock");
    if fs::read_to_string(&stamp).is_ok_and(|installed| installed == text) {
        return Ok(());
    }

    if folder.exists() {
        fs::remove_dir_all(folder)?;
    }
    install(&text)?;
    Ok(fs::write(stamp, text)?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_failure_or_a_changed_lock_file_installs_again() {
        let dir = tempfile::tempdir().unwrap();
        let (lock, folder) = (dir.path().join("lock"), dir.path().join("tool"));
        let mut attempts = Vec::new();

        for (text, succeeds) in [("1", false), ("1", true), ("1", true), ("2", true)] {
            fs::write(&lock, text).unwrap();
            let result = install_once(&lock, &folder, |text| {
                fs::create_dir(&folder)?;
                attempts.push(text.to_owned());
                succeeds.then_some(()).context("wrong checksum")
            });
            assert_eq!(result.is_ok(), succeeds);
        }
        assert_eq!(attempts, ["1", "1", "2"]);
    }
}
