//! Opening the file: its format, and what becomes of one that is broken.

use std::path::{Path, PathBuf};

use redb::{Database, ReadableDatabase, ReadableTable};

use super::read::TABLE;

pub(super) const FILE: &str = "client.redb";
/// Version of what the values hold.
pub(super) const FORMAT: &[u8] = b"1";
/// Its key in the table.
pub(super) const FORMAT_KEY: &str = "format";
pub(super) const CACHE_BYTES: usize = 1 << 20;

/// Failure to open the database.
#[derive(Debug, thiserror::Error)]
pub enum StateError {
    /// It cannot be made or read.
    #[error("cannot open the client's state in {path}", path = path.display())]
    Open {
        /// The file.
        path: PathBuf,
        /// The database's answer.
        source: Box<redb::Error>,
    },
    /// Another build wrote it.
    #[error("{path} has format {found:?}, which this build does not read", path = path.display())]
    Format {
        /// The file.
        path: PathBuf,
        /// The format found.
        found: String,
    },
}

/// Opens the database in `state_dir`. A broken one is put aside, because the executors know better.
pub(super) fn open(state_dir: &Path) -> Result<Database, StateError> {
    let path = state_dir.join(FILE);
    match open_file(&path) {
        Err(StateError::Open { source, .. }) if is_broken(&source) => {
            let aside = state_dir.join(format!("{FILE}.unreadable"));
            tracing::warn!(%source, path = %path.display(), aside = %aside.display(), "state is unreadable; starting without it");
            let failed = |error: std::io::Error| open_error(&path, redb::Error::Io(error));
            std::fs::rename(&path, &aside).map_err(failed)?;
            open_file(&path)
        }
        other => other,
    }
}

/// Wraps a database error in a [`StateError`].
pub(super) fn open_error(path: &Path, source: redb::Error) -> StateError {
    StateError::Open { path: path.to_path_buf(), source: Box::new(source) }
}

fn open_file(path: &Path) -> Result<Database, StateError> {
    let failed = |source: redb::Error| open_error(path, source);
    let database = create_private(path).map_err(failed)?;
    let found = format(&database).map_err(failed)?;
    match found {
        Some(found) if found != FORMAT => Err(StateError::Format {
            path: path.to_path_buf(),
            found: String::from_utf8_lossy(&found).into_owned(),
        }),
        _ => Ok(database),
    }
}

/// Whether the file itself is bad; anything else may pass, or is for people to repair.
fn is_broken(error: &redb::Error) -> bool {
    match error {
        redb::Error::Corrupted(_) => true,
        redb::Error::Io(error) => {
            matches!(error.kind(), std::io::ErrorKind::InvalidData | std::io::ErrorKind::UnexpectedEof)
        }
        _ => false,
    }
}

/// Reads the format, or writes ours into an empty database. One that has it is not written to: its disk may be full.
fn format(database: &Database) -> Result<Option<Vec<u8>>, redb::Error> {
    let found = match database.begin_read()?.open_table(TABLE) {
        Ok(table) => table.get(FORMAT_KEY)?.map(|value| value.value().to_vec()),
        Err(redb::TableError::TableDoesNotExist(_)) => None,
        Err(error) => return Err(error.into()),
    };
    if found.is_none() {
        let write = database.begin_write()?;
        write.open_table(TABLE)?.insert(FORMAT_KEY, FORMAT)?;
        write.commit()?;
    }
    Ok(found)
}

/// Opens or creates a database that only the agent's user can read: it holds tokens.
pub(super) fn create_private(path: &Path) -> Result<Database, redb::Error> {
    let database = Database::builder().set_cache_size(CACHE_BYTES).create(path)?;
    std::fs::set_permissions(path, std::os::unix::fs::PermissionsExt::from_mode(0o600))?;
    Ok(database)
}
