//! Reading an archive, with every byte checked.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufReader, Read};
use std::path::Path;

use flate2::read::GzDecoder;
use model::Name;
use state::State;
use state::apply::MAX_RESTORE_BYTES;
use state::snapshot_format::{Census, census};

use super::summed::{Summed, sum_of};
use super::{FORMAT, MAX_META, MAX_SUMS, META, Meta, ReadError, STATE, SUMS};

/// A state with what its archive says of itself.
#[derive(Debug, Clone)]
pub struct Saved {
    /// The archive's metadata.
    pub meta: Meta,
    /// The state.
    pub state: State,
}

/// A summary of an archive's contents, without its records.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Inspected {
    /// The archive's metadata.
    pub meta: Meta,
    /// The cluster that it was saved from; empty if the server belonged to none.
    pub cluster_id: Name,
    /// Rows and bytes by kind, largest first.
    pub census: Vec<Census>,
}

impl Inspected {
    /// Returns the number of root keys that were lost when the others were saved; 0 if it was saved without keys.
    #[must_use]
    pub fn lost_root_keys(&self) -> u64 {
        let known: u64 =
            self.census.iter().filter(|count| count.kind == "RootKeyMeta").map(|count| count.rows).sum();
        self.meta.root_keys.as_ref().map_or(0, |keys| known.saturating_sub(keys.count as u64))
    }

    /// Returns the number of variables.
    #[must_use]
    pub fn variables(&self) -> u64 {
        self.census.iter().filter(|count| count.kind == "Variable").map(|count| count.rows).sum()
    }
}

/// Loads the state that a file holds; no server is needed.
///
/// # Errors
/// [`ReadError`]: the file cannot be opened, was cut or damaged, or is of another format.
pub fn load(path: &Path) -> Result<Saved, ReadError> {
    read(open(path)?)
}

/// Reads an archive.
///
/// # Errors
/// As [`load`].
pub fn read(input: impl Read) -> Result<Saved, ReadError> {
    let (meta, state) = walk(input, |content| Ok(State::read_snapshot(content)?))?;
    Ok(Saved { meta, state })
}

/// Looks at what a file holds and checks all of it, without building the state.
///
/// # Errors
/// As [`load`], but a record that cannot be decoded is not noticed.
pub fn inspect(path: &Path) -> Result<Inspected, ReadError> {
    let (mut meta, (cluster_id, census)) = walk(open(path)?, |content| Ok(census(content)?))?;
    if let Some(keys) = &mut meta.root_keys {
        keys.data.clear();
    }
    Ok(Inspected { meta, cluster_id, census })
}

fn open(path: &Path) -> Result<BufReader<File>, ReadError> {
    let file = File::open(path).map_err(|source| ReadError::Open { path: path.to_owned(), source })?;
    Ok(BufReader::new(file))
}

/// Reads the files of an archive in order; `take` gets the content of the state.
fn walk<T>(
    input: impl Read,
    take: impl FnOnce(&mut dyn Read) -> Result<T, ReadError>,
) -> Result<(Meta, T), ReadError> {
    // What is compressed may be much larger than its file: more than this is not even unpacked.
    let limit = MAX_RESTORE_BYTES + MAX_META + 4 * MAX_SUMS;
    let mut tar = tar::Archive::new(GzDecoder::new(input).take(limit));
    let (mut meta, mut found, mut written) = (None, None, None);
    let mut sums = BTreeMap::new();
    let mut take = Some(take);
    for entry in tar.entries().map_err(ReadError::Decompress)? {
        let mut entry = entry.map_err(ReadError::Decompress)?;
        let name = entry.path().map_err(ReadError::Decompress)?.to_string_lossy().into_owned();
        match name.as_str() {
            META if meta.is_none() => {
                let text = small(&mut entry, META, MAX_META)?;
                sums.insert(META, sum_of(&text));
                meta = Some(described(&text)?);
            }
            STATE if meta.is_some() && found.is_none() => {
                if entry.size() > MAX_RESTORE_BYTES {
                    return Err(ReadError::TooLarge { limit: MAX_RESTORE_BYTES });
                }
                let mut content = Summed::new(&mut entry);
                let take = take.take().expect("one state is read");
                found = Some(take(&mut content).map_err(cut)?);
                io::copy(&mut content, &mut io::sink()).map_err(ReadError::Decompress)?;
                sums.insert(STATE, content.sum());
            }
            SUMS if written.is_none() => {
                let text = small(&mut entry, SUMS, MAX_SUMS)?;
                written = Some(String::from_utf8_lossy(&text).into_owned());
            }
            other => return Err(ReadError::Layout(format!("{other:?} is not expected there"))),
        }
    }
    // The sum of the compressed stream stands at its very end.
    io::copy(&mut tar.into_inner(), &mut io::sink()).map_err(ReadError::Decompress)?;
    check(written, &sums)?;
    let missing = |file: &str| ReadError::Layout(format!("{file} is missing"));
    Ok((meta.ok_or_else(|| missing(META))?, found.ok_or_else(|| missing(STATE))?))
}

fn small(entry: &mut impl Read, name: &str, limit: u64) -> Result<Vec<u8>, ReadError> {
    let mut text = Vec::new();
    entry.take(limit + 1).read_to_end(&mut text).map_err(ReadError::Decompress)?;
    if text.len() as u64 > limit {
        return Err(ReadError::Layout(format!("{name} is longer than {limit} bytes")));
    }
    Ok(text)
}

fn described(text: &[u8]) -> Result<Meta, ReadError> {
    // The format comes first, so that a newer layout is named instead of called damaged.
    let document: serde_json::Value = serde_json::from_slice(text)?;
    // Nomad's archives have the same files and version number, but list Raft's members and name no region.
    if document.get("Configuration").is_some() && document.get("Region").is_none() {
        return Err(ReadError::FromNomad);
    }
    let found = document.get("Version").and_then(serde_json::Value::as_u64).unwrap_or(0);
    let found = u32::try_from(found).unwrap_or(u32::MAX);
    if found != FORMAT {
        return Err(ReadError::Format { found });
    }
    Ok(serde_json::from_value(document)?)
}

/// A state that cannot be read because its archive was cut is a cut archive.
fn cut(error: ReadError) -> ReadError {
    match error {
        ReadError::State(state::snapshot_format::ReadError::Io(source)) => ReadError::Decompress(source),
        other => other,
    }
}

fn check(written: Option<String>, sums: &BTreeMap<&str, String>) -> Result<(), ReadError> {
    let written = written.ok_or_else(|| ReadError::Layout(format!("{SUMS} is missing")))?;
    for (file, sum) in sums {
        if !written.lines().any(|line| line == format!("{sum}  {file}")) {
            return Err(ReadError::Checksum { file: (*file).to_owned() });
        }
    }
    Ok(())
}
