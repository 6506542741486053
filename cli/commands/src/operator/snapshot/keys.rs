//! Root keys in saved states: the flag that names their key, and the warning when they are left out.

use std::path::{Path, PathBuf};

use api::SnapshotKeys;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use frontend::{CommandError, Context};
use keyring::SnapshotKey;
use server::archive::Inspected;

/// The key that root keys are sealed with.
#[derive(clap::Args, Debug, Default)]
pub(super) struct KeyArgs {
    /// File with the key that encrypts the root keys in the snapshot. Default: server.snapshot_key_file in the servers'
    /// configuration
    #[arg(long, value_name = "file")]
    key_file: Option<PathBuf>,
}

impl KeyArgs {
    /// Whether a path leads to the key's file.
    pub(super) fn is_at(&self, path: &Path) -> bool {
        let key = self.key_file.as_ref().and_then(|file| file.canonicalize().ok());
        key.is_some() && key == path.canonicalize().ok()
    }

    /// Reads the key; `left_out` says that there are to be no root keys at all.
    pub(super) fn read(&self, left_out: bool) -> Result<SnapshotKeys, CommandError> {
        match &self.key_file {
            Some(_) if left_out => {
                Err(CommandError::usage("-key-file is for root keys, which another flag leaves out"))
            }
            None if left_out => Ok(SnapshotKeys::LeftOut),
            None => Ok(SnapshotKeys::Configured),
            Some(path) => {
                let key = SnapshotKey::read(path);
                let key = key.map_err(CommandError::because)?;
                Ok(SnapshotKeys::SealedWith(STANDARD.encode(key.secret())))
            }
        }
    }
}

/// Says what cannot be read after a restore, when root keys are not in a snapshot.
pub(super) fn warn_without_keys(context: &Context<'_>, inspected: &Inspected) {
    let lost = inspected.lost_root_keys();
    if lost > 0 {
        context.ui.warn(&format!(
            "Warning: this snapshot lacks root keys ({lost}) that no server has any more. Variables that they encrypt \
             cannot be read, so keep your older snapshots"
));
    }
    let variables = inspected.variables();
    if inspected.meta.root_keys.is_none() && variables > 0 {
        context.ui.warn(&format!(
            "Warning: this snapshot has no root keys. Restored on new servers, its variables ({variables}) cannot be read. \
             To take the keys along, make a key with `nomadctl operator snapshot key FILE` and save with -key-file=FILE, \
             or set server {{ snapshot_key_file }}"
        ));
    }
}
