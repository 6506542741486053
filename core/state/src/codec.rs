//! Log entries as bytes: the feature level that they need, then MessagePack with named fields.
//!
//! Bounds: an encoded entry has at most [`MAX_ENTRY_BYTES`]. The log keeps one of more than [`WHOLE_BYTES`] in parts, which
//! servers of level 0 do not know, so that it needs [`PARTS_LEVEL`] whatever its command. A reader refuses an entry beyond
//! its own level, even where it could decode it: the fields that it does not know would be lost.

use std::collections::BTreeMap;

use model::link::AllocPush;
use model::{Job, Placement};
use serde::Deserialize;
use serde::de::{DeserializeOwned, IgnoredAny};

use crate::{Command, Entry, FEATURE_LEVEL};

/// Largest encoded entry in bytes.
pub const MAX_ENTRY_BYTES: usize = 64 << 20;
/// Largest entry that the log keeps as a whole, in bytes.
pub const WHOLE_BYTES: usize = (1 << 20) - 1024;
/// Feature level of the servers that know parts of entries.
const PARTS_LEVEL: u8 = 1;
/// Bytes that are reserved before encoding: most entries and jobs fit.
const USUAL_BYTES: usize = 2 << 10;

/// An error from encoding an entry.
#[derive(Debug, thiserror::Error)]
pub enum EncodeError {
    /// It is too large for the log.
    #[error("log entry of {bytes} bytes exceeds {MAX_ENTRY_BYTES}")]
    TooLarge {
        /// Its encoded size.
        bytes: usize,
    },
    /// A value has no MessagePack form.
    #[error("cannot encode log entry")]
    Format(#[from] msgpack::EncodeError),
}

/// An error from decoding an entry.
#[derive(Debug, thiserror::Error)]
pub enum DecodeError {
    /// There are no bytes.
    #[error("log entry is empty")]
    Empty,
    /// There are too many bytes.
    #[error("log entry of {bytes} bytes exceeds {MAX_ENTRY_BYTES}")]
    TooLarge {
        /// The size in bytes.
        bytes: usize,
    },
    /// A newer version wrote them.
    #[error("log entry needs feature level {found}, this version knows {FEATURE_LEVEL}")]
    Newer {
        /// The level that it needs.
        found: u8,
    },
    /// Bytes follow the entry.
    #[error("unexpected bytes follow the log entry")]
    Trailing,
    /// They are damaged, or hold a command that this version does not know.
    #[error("cannot decode log entry")]
    Format(#[from] msgpack::Error),
}

/// Encodes an entry.
///
/// # Errors
/// [`EncodeError::TooLarge`] names the size.
pub fn encode(entry: &Entry) -> Result<Vec<u8>, EncodeError> {
    let mut bytes = Vec::with_capacity(USUAL_BYTES + bytes_of_placements(&entry.command));
    bytes.push(entry.command.level());
    msgpack::write(&mut bytes, entry)?;
    if bytes.len() > MAX_ENTRY_BYTES {
        return Err(EncodeError::TooLarge { bytes: bytes.len() });
    }
    if bytes.len() > WHOLE_BYTES {
        bytes[0] = bytes[0].max(PARTS_LEVEL);
    }
    // The log keeps recent entries in memory, and counts their length.
    bytes.shrink_to_fit();
    Ok(bytes)
}

/// Estimates the bytes of a command's placements. A buffer that grew to them would be copied, to pages that are all new.
fn bytes_of_placements(command: &Command) -> usize {
    let Command::ApplyPlans(group) = command else { return 0 };
    let runs = group.commits.iter().flat_map(|commit| &commit.plan.placements);
    let bytes =
        |one: &Placement| 128 * one.assigned.ports.len() + if one.scores.len() > 1 { 720 } else { 96 };
    runs.flat_map(|run| &run.placements).map(bytes).sum()
}

/// Returns the size of a job in the log, in bytes.
#[must_use]
pub fn size_of(job: &Job) -> usize {
    let mut bytes = Vec::with_capacity(USUAL_BYTES);
    // What has no such form is refused when it is to be written.
    let _ = msgpack::write(&mut bytes, job);
    bytes.len()
}

/// The feature level that a server needs to keep an encoded entry and to carry it out.
#[must_use]
pub fn level_of(bytes: &[u8]) -> u8 {
    bytes.first().copied().unwrap_or(0)
}

/// Decodes an entry, which must be all of `bytes`.
///
/// # Errors
/// [`DecodeError`] says what is wrong; nothing is skipped or guessed.
pub fn decode(bytes: &[u8]) -> Result<Entry, DecodeError> {
    let (&level, rest) = bytes.split_first().ok_or(DecodeError::Empty)?;
    if bytes.len() > MAX_ENTRY_BYTES {
        return Err(DecodeError::TooLarge { bytes: bytes.len() });
    }
    if level > FEATURE_LEVEL {
        return Err(DecodeError::Newer { found: level });
    }

    let mut reader = msgpack::Reader::new(rest);
    let entry = reader.read()?;
    if reader.has_trailing_bytes() { Err(DecodeError::Trailing) } else { Ok(entry) }
}

/// Encodes the allocations that a client offers for adoption.
///
/// # Errors
/// A value has no MessagePack form.
pub fn encode_allocs(allocs: &AllocPush) -> Result<Vec<u8>, msgpack::EncodeError> {
    msgpack::to_vec(allocs)
}

/// Decodes what [`encode_allocs`] wrote.
///
/// # Errors
/// The bytes are something else.
pub fn decode_allocs(bytes: &[u8]) -> Result<AllocPush, msgpack::Error> {
    msgpack::from_slice(bytes)
}

/// An entry of the log that this version cannot carry out. The log's checksums exclude damage: a newer version wrote it.
#[derive(Debug, thiserror::Error)]
#[error(
    "entry {index} of the log ({command}) was written by a newer version of nomadctl, and this version does not \
     understand it: install the newer version again and start the server, nothing is lost"
)]
pub struct UnknownEntry {
    /// Its place in the log.
    pub index: u64,
    /// The name of its command, as far as it can be read.
    pub command: String,
    /// The decoding error, which lists everything that this version knows and is too long to show to users.
    pub reason: DecodeError,
}

/// Decodes the entry at `index` of the log.
///
/// # Errors
/// It is beyond this version; whoever reads the log must not go on behind it.
pub fn decode_logged(index: u64, bytes: &[u8]) -> Result<Entry, UnknownEntry> {
    decode(bytes).map_err(|reason| UnknownEntry { index, command: name_of(bytes), reason })
}

/// Commands that are groups of commands.
const GROUPS: [&str; 8] = ["Acl", "Variables", "Keyring", "Volume", "Quota", "Csi", "Intention", "Restart"];

/// The name of the command in an entry of any version; in a group that of its member, too: `Acl.UpsertRoles`.
fn name_of(bytes: &[u8]) -> String {
    let Some(name) = peek(bytes).and_then(variant_name).or_else(|| peek(bytes)) else {
        return "its command cannot be read".to_owned();
    };

    if GROUPS.contains(&name.as_str())
        && let Some(mut group) = peek::<Variant<_>>(bytes)
        && let Some(member) = group.remove(&name).and_then(variant_name)
    {
        return format!("command {name}.{member}");
    }
    format!("command {name}")
}

/// A variant of any enum: a map of one entry, from its name to its content.
type Variant<T> = BTreeMap<String, T>;

fn variant_name(variant: Variant<IgnoredAny>) -> Option<String> {
    variant.into_keys().next()
}

/// Reads the command of an entry as something simpler.
fn peek<T: DeserializeOwned>(bytes: &[u8]) -> Option<T> {
    #[derive(Deserialize)]
    struct Peeked<T> {
        command: T,
    }
    msgpack::from_slice::<Peeked<T>>(bytes.get(1..)?).ok().map(|peeked| peeked.command)
}
