//! The file of the database: changes go into the one that is open, and after a failure everything goes into a new one.
//!
//! After a failed write or sync nobody knows what the disk holds, and the database takes nothing more. So a new file is
//! written from memory and takes the place of the old one when it is whole, which also is how a full disk passes.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use files::AtomicFile;
use model::Timestamp;
use redb::Database;

use super::open::{FILE, FORMAT, FORMAT_KEY, StateError, create_private, open, open_error};
use super::read::{TABLE, entries};

/// Values by key.
pub(super) type Entries = BTreeMap<String, Vec<u8>>;

/// A batch of data to write.
#[derive(Debug)]
pub(super) enum Writes {
    /// New values; none removes a key.
    Changes(Vec<(String, Option<Vec<u8>>)>),
    /// All there is, into a new file.
    Everything(Entries),
}

/// The file of a client's state. All of its methods block.
#[derive(Debug)]
pub(super) struct StateFile {
    dir: PathBuf,
    database: Database,
}

impl StateFile {
    /// Opens the one in `dir` and returns what it holds.
    pub(super) fn open(dir: &Path) -> Result<(Self, Entries), StateError> {
        let database = open(dir)?;
        let mut found = entries(&database).map_err(|error| open_error(&dir.join(FILE), error))?;
        found.remove(FORMAT_KEY);
        Ok((Self { dir: dir.to_path_buf(), database }, found))
    }

    /// Returns when the one in `dir` was last written; never if that is not known.
    pub(super) fn last_write(dir: &Path) -> Timestamp {
        dir.join(FILE).metadata().and_then(|file| file.modified()).map_or(Timestamp::NEVER, Timestamp::from)
    }

    /// Writes and syncs.
    pub(super) fn write(&mut self, writes: &Writes) -> Result<(), redb::Error> {
        match writes {
            Writes::Changes(changes) => {
                let changes = changes.iter().map(|(key, value)| (key.as_str(), value.as_deref()));
                commit(&self.database, changes)
            }
            Writes::Everything(entries) => {
                self.database = write_new(&self.dir.join(FILE), entries)?;
                Ok(())
            }
        }
    }
}

/// Replaces the file with one that holds `entries`.
fn write_new(path: &Path, entries: &Entries) -> Result<Database, redb::Error> {
    let file = AtomicFile::create(path, 0o600)?;
    let database = create_private(file.path())?;
    let all = entries.iter().map(|(key, value)| (key.as_str(), Some(value.as_slice())));
    commit(&database, all.chain([(FORMAT_KEY, Some(FORMAT))]))?;

    file.commit()?;
    Ok(database)
}

fn commit<'a>(
    database: &Database,
    changes: impl Iterator<Item = (&'a str, Option<&'a [u8]>)>,
) -> Result<(), redb::Error> {
    let mut changes = changes.peekable();
    if changes.peek().is_none() {
        return Ok(());
    }
    let write = database.begin_write()?;
    {
        let mut table = write.open_table(TABLE)?;
        for (key, value) in changes {
            match value {
                Some(value) => table.insert(key, value)?,
                None => table.remove(key)?,
            };
        }
    }
    write.commit()?;
    Ok(())
}
