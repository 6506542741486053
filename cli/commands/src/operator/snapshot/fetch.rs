//! Fetching a saved state into a file that is whole or not there.
//!
//! Limits: an archive of at most [`MAX_ARCHIVE`] bytes.

use std::fs::File;
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use api::{Client, SnapshotKeys};
use base64::Engine as _;
use files::AtomicFile;
use frontend::{CommandError, Context};
use server::archive;
use server::archive::Inspected;
use sha2::{Digest as _, Sha256};

use super::coverage::Coverage;

/// Largest archive that is fetched, in bytes.
const MAX_ARCHIVE: u64 = 4 << 30;

/// Fetches the state into `path` and returns what it holds. The file appears once all of it is there and was checked.
pub(super) async fn fetch(
    context: &Context<'_>,
    client: &Client,
    stale: bool,
    keys: &SnapshotKeys,
    path: &Path,
) -> Result<Inspected, CommandError> {
    let doing = "generating snapshot";
    let asked = client.operator().save_snapshot(stale, keys).await;
    let mut response = asked.map_err(|error| CommandError::request(doing, &error))?;
    let digest = response.headers.get("digest").and_then(|value| value.to_str().ok()).map(str::to_owned);

    let file = AtomicFile::create(path, 0o600).map_err(|error| failed("creating", path, &error))?;
    let mut sum = Sha256::new();
    let mut length = 0_u64;
    while let Some(bytes) = response.chunk().await.map_err(|error| CommandError::request(doing, &error))? {
        length += bytes.len() as u64;
        if length > MAX_ARCHIVE {
            return Err(CommandError::failed(format!("Error {doing}: more than {MAX_ARCHIVE} bytes")));
        }
        sum.update(&bytes);
        file.as_file().write_all(&bytes).map_err(|error| failed("writing", path, &error))?;
    }

    let found = format!("sha-256={}", base64::engine::general_purpose::STANDARD.encode(sum.finalize()));
    if digest.is_some_and(|digest| digest != found) {
        return Err(CommandError::failed(format!("Error {doing}: what arrived is not what was sent")));
    }
    let inspected = archive::inspect(file.path());
    let inspected = inspected.map_err(|error| CommandError::failed(format!("Error {doing}: {error}")))?;
    if matches!(keys, SnapshotKeys::SealedWith(_)) && inspected.meta.root_keys.is_none() {
        return Err(CommandError::failed(format!(
            "Error {doing}: the servers are too old to put root keys into it; upgrade them, or save without -key-file"
        )));
    }

    if let Ok(old) = Coverage::read(path)
        && let Err(reason) = Coverage::of(&inspected).supersede(&old)
    {
        let kept =
            keep_copy(path, context.clock.now_ns()).map_err(|error| failed("copying", path, &error))?;
        context.ui.warn(&format!("Warning: keeping the previous snapshot as {}: {reason}", kept.display()));
    }

    file.commit().map_err(|error| failed("writing", path, &error))?;
    Ok(inspected)
}

/// Copies a snapshot that is about to be replaced. A rename would leave nothing at `path` after a crash.
fn keep_copy(path: &Path, now_ns: i64) -> io::Result<PathBuf> {
    let mut name = path.as_os_str().to_owned();
    name.push(format!(".{now_ns}.kept"));
    let kept = PathBuf::from(name);

    let copy = AtomicFile::create(&kept, 0o600)?;
    io::copy(&mut File::open(path)?, &mut copy.as_file())?;
    copy.commit()?;
    Ok(kept)
}

fn failed(doing: &str, path: &Path, error: &io::Error) -> CommandError {
    CommandError::io(format!("Error {doing} {}: {error}", path.display()))
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn a_kept_snapshot_outlasts_later_saves() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("backup.snap");
        fs::write(&path, "good").unwrap();

        let kept = keep_copy(&path, 1).unwrap();
        fs::write(&path, "worse").unwrap();
        keep_copy(&path, 2).unwrap();

        assert_eq!(fs::read_to_string(kept).unwrap(), "good");
        assert_eq!(fs::read_to_string(path).unwrap(), "worse");
    }
}
