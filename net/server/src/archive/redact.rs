//! Taking the root keys out of an archive.

use std::io::{BufWriter, IntoInnerError};
use std::path::Path;

use files::AtomicFile;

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

    let origin = Origin { region: meta.region, term: meta.term, created: meta.created };
    let file = AtomicFile::create(path, 0o600)?;
    let mut out = BufWriter::new(file.as_file());
    write(&state, &origin, None, &mut out)?;
    out.into_inner().map_err(IntoInnerError::into_error)?;

    file.commit()?;
    Ok(true)
}
