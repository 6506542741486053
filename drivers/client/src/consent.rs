//! The file by which an operator accepts directories that may lack data.

use std::path::PathBuf;
use std::time::{SystemTime, UNIX_EPOCH};

use crate::shared::Shared;

/// Its name in `state_dir`.
const FILE: &str = "accept-copy";

pub(crate) fn path(shared: &Shared) -> PathBuf {
    shared.config.state_dir.join(FILE)
}

/// Returns when it was given, if it was. Blocks.
pub(crate) fn given(shared: &Shared) -> Option<SystemTime> {
    path(shared).metadata().and_then(|file| file.modified()).ok()
}

/// Returns the date up to which copies are accepted. Blocks.
pub(crate) fn date(shared: &Shared) -> SystemTime {
    given(shared).unwrap_or(UNIX_EPOCH)
}

/// Removes the file once it has been used: copied with a new date, it would accept a later copy. Blocks.
pub(crate) fn remove(shared: &Shared) {
    if let Err(error) = std::fs::remove_file(path(shared)) {
        tracing::warn!(%error, "cannot remove {FILE}");
    }
}
