//! Taking the root keys out of an archive.

use std::fs::{self, OpenOptions};
use std::io::{BufWriter, Write as _};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};

use super::{Origin, RedactError, Saved, load, write};

/// Takes the root keys out of the archive at `path`, and tells whether there were any. The file is replaced as a whole,
/// or stays as it is.
///
/// # Errors
/// It cannot be read, or the new file not be written.
pub fn redact(path: &Path) -> Result<bool, RedactError> {
    let Saved { meta, state } = load(path)?;
    if meta.root_keys.is_none() {
        return Ok(false);
    }
    let mut name = path.as_os_str().to_owned();
    name.push(".redacted");
    let unfinished = PathBuf::from(name);
    let origin = Origin { region: meta.region, term: meta.term, created: meta.created };
    let written = || -> Result<(), RedactError> {
        let mut options = OpenOptions::new();
        let file = options.write(true).create(true).truncate(true).mode(0o600).open(&unfinished)?;
        let mut out = BufWriter::new(file);
        write(&state, &origin, None, &mut out)?;
        out.flush()?;
        out.get_ref().sync_all()?;
        Ok(fs::rename(&unfinished, path)?)
    };
    written().inspect_err(|_| {
        // What cannot be removed was never made.
        let _ = fs::remove_file(&unfinished);
    })?;
    Ok(true)
}
