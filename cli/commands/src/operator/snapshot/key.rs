//! `operator snapshot key`.

use std::fs::OpenOptions;
use std::io::{ErrorKind, Write as _};
use std::path::PathBuf;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use frontend::{CommandError, CommandResult, Context, Exit};
use keyring::SnapshotKey;
use os::fs::OpenOptionsExt as _;
use serde_json::json;

/// Size of a key in bytes.
const KEY_BYTES: usize = 32;

/// Create a key that encrypts the root keys in snapshots
///
/// A snapshot saved with this key holds everything needed for a restore on new servers. Store the key apart from the
/// snapshots and back it up: without it, nobody can read the root keys in a snapshot. If the file already exists, it is
/// left unchanged and the name of its key is shown.
#[derive(clap::Args, Debug)]
pub(crate) struct KeyArgs {
    /// Key file to write; it is readable only by its owner
    #[arg(value_name = "file")]
    file: PathBuf,
}

impl KeyArgs {
    pub(crate) fn run(&self, context: &Context<'_>) -> CommandResult {
        let name = self.file.display();
        let failed = |error| CommandError::io(format!("Error writing {name}: {error}"));
        let opened = OpenOptions::new().write(true).create_new(true).mode(0o600).open(&self.file);
        let is_new = match opened {
            Ok(mut file) => {
                let mut key = [0; KEY_BYTES];
                aws_lc_rs::rand::fill(&mut key)
                    .map_err(|_| CommandError::failed("Error generating a key"))?;
                writeln!(file, "{}", STANDARD.encode(key)).map_err(failed)?;
                file.sync_all().map_err(failed)?;
                true
            }
            Err(error) if error.kind() == ErrorKind::AlreadyExists => false,
            Err(error) => return Err(failed(error)),
        };
        let key = SnapshotKey::read(&self.file);
        let key = key.map_err(CommandError::because)?.name();
        context.ui.print(&if is_new {
            format!("Key {key} written to {name}. Keep a copy apart from the snapshots: they cannot be read whole without it")
        } else {
            format!("{name} holds the key {key} already")
        });
        context.ui.document(&json!({ "File": name.to_string(), "Name": key, "Created": is_new }));
        Ok(Exit::OK)
    }
}
