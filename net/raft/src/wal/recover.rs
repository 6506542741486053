//! Reads the log again after a start.
//!
//! ```text
//! all segments but the last: every byte must be right, and the next one must begin where it ends
//! the last: right up to its last record; behind that, a torn tail may be cut off, unless a later record proves that
//!           what is damaged had been synced
//! ```
//! Limits: segments are read through a [`Window`]. Segments older than a gap in their sequence are leftovers of a purge
//! whose removal was not durable, and go.

use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;

use super::entry::{Entry, LogId};
use super::index::{EntrySource, RecordLocation};
use super::log::Limits;
use super::replay::LogState;
use super::segment::{self, HEADER, Header};
use super::window::Window;
use crate::OpenError;
use crate::disk::{Disk, DiskFile};

/// An unfinished write at the end of the log, which was cut off.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Torn {
    /// The file.
    pub(crate) file: String,
    /// The offset at which the complete records end, in bytes.
    pub(crate) offset: u64,
}

/// The result of recovering the log.
pub(super) struct Recovered {
    pub(super) state: LogState,
    pub(super) files: BTreeMap<u64, Arc<dyn DiskFile>>,
    /// The sequence of the next segment.
    pub(super) next: u64,
    /// The position of the next segment's first byte.
    pub(super) base: u64,
    pub(super) torn: Option<Torn>,
}

/// Reads everything, cuts a torn tail off and returns the state.
pub(super) async fn recover(
    disk: &dyn Disk,
    incarnation: u128,
    limits: Limits,
) -> Result<Recovered, OpenError> {
    let sequences = tidy(disk)?;
    let state = LogState::new(limits.cache_bytes, limits.cache_from);
    let mut found = Recovered { state, files: BTreeMap::new(), next: 1, base: 0, torn: None };
    let last = sequences.last().copied();
    let mut ended = 0;
    for (i, sequence) in sequences.into_iter().enumerate() {
        let name = segment::name(sequence);
        let file = disk.open(&name).map_err(OpenError::io("open", &name))?;
        if Some(sequence) == last {
            // Only there can a sync have failed.
            file.forget_cached();
        }
        let (header, mut window) = begin(file.as_ref(), sequence, incarnation)?;
        if i > 0 && header.base != found.base {
            let reason = format!("the log ends there, but {name} begins at position {}", header.base);
            return Err(OpenError::corrupt(segment::name(sequence - 1), ended, reason));
        }
        let end = replay(&mut found.state, &header, &mut window)?;
        ended = end as u64;
        if end < window.end {
            let dirty = check_tail(&header, &mut window, end)?;
            if dirty && Some(sequence) != last {
                return Err(OpenError::corrupt(name, end as u64, "the record there is damaged"));
            }
            file.truncate(end as u64).map_err(OpenError::io("truncate", &name))?;
            file.sync().await.map_err(OpenError::io("sync", &name))?;
            found.torn = dirty.then(|| Torn { file: name.clone(), offset: end as u64 });
        }
        found.base = header.base + end as u64;
        found.next = sequence + 1;
        found.files.insert(sequence, file);
    }
    settle(&mut found)?;
    Ok(found)
}

/// Reads the entries of a log and how far they are committed, and changes nothing.
pub(crate) fn look(disk: &dyn Disk, incarnation: u128) -> Result<(Vec<Entry>, Option<LogId>), OpenError> {
    let names = disk.list().map_err(OpenError::io("list", "."))?;
    let mut state = LogState::new(usize::MAX, 0);
    for sequence in sequences(&names).1 {
        let name = segment::name(sequence);
        let file = disk.open(&name).map_err(OpenError::io("open", &name))?;
        let (header, mut window) = begin(file.as_ref(), sequence, incarnation)?;
        replay(&mut state, &header, &mut window)?;
    }
    state.settle();
    let indexes = state.index.first().zip(state.index.last()).map(|(first, last)| first.index..=last.index);
    let entry = |index| match state.index.get(index) {
        Some(EntrySource::Cached(entry)) => Some(entry),
        Some(EntrySource::Stored(..)) | None => None,
    };
    Ok((indexes.into_iter().flatten().filter_map(entry).collect(), state.committed))
}

/// The sequences of the segments that are leftovers of a purge, and of those that count, in order.
fn sequences(names: &[String]) -> (Vec<u64>, Vec<u64>) {
    let mut leftovers: Vec<u64> = names.iter().filter_map(|name| segment::sequence(name)).collect();
    leftovers.sort_unstable();
    let gap = (1..leftovers.len()).rev().find(|i| leftovers[*i] != leftovers[i - 1] + 1).unwrap_or(0);
    let kept = leftovers.split_off(gap);
    (leftovers, kept)
}

/// Removes leftovers and returns the sequences of the segments that count, in order.
fn tidy(disk: &dyn Disk) -> Result<Vec<u64>, OpenError> {
    let names = disk.list().map_err(OpenError::io("list", "."))?;
    let (leftovers, kept) = sequences(&names);
    let leftovers = leftovers.into_iter().map(segment::name);
    let unfinished = names.into_iter().filter(|name| name.starts_with("wal-") && name.ends_with(".tmp"));
    for name in leftovers.chain(unfinished) {
        disk.remove(&name).map_err(OpenError::io("remove", &name))?;
    }
    Ok(kept)
}

/// Reads the header of a segment.
fn begin(file: &dyn DiskFile, sequence: u64, incarnation: u128) -> Result<(Header, Window<'_>), OpenError> {
    let mut window = Window::new(file).map_err(unreadable(sequence))?;
    let bytes = window.bytes(0, HEADER).map_err(unreadable(sequence))?;
    let header = Header::decode(bytes, sequence, incarnation)?;
    Ok((header, window))
}

fn unreadable(sequence: u64) -> impl FnOnce(io::Error) -> OpenError {
    move |error| OpenError::io("read", segment::name(sequence))(error)
}

/// Applies the valid records of a segment and returns where they end.
fn replay(state: &mut LogState, header: &Header, window: &mut Window<'_>) -> Result<usize, OpenError> {
    let mut at = HEADER;
    while let Some(found) = window.record(at, header.base + at as u64).map_err(unreadable(header.sequence))? {
        let place =
            RecordLocation { segment: header.sequence, offset: at as u64, len: found.payload.len() as u32 };
        state
            .replay(found.kind, found.payload, place)
            .map_err(|reason| OpenError::corrupt(segment::name(header.sequence), at as u64, reason))?;
        at += found.next;
    }
    if at < header.head as usize {
        return Err(OpenError::corrupt(
            segment::name(header.sequence),
            at as u64,
            "the record there is damaged",
        ));
    }
    Ok(at)
}

/// Looks behind the last valid record for a proof that it was not the last one; returns whether anything is there.
fn check_tail(header: &Header, window: &mut Window<'_>, end: usize) -> Result<bool, OpenError> {
    let mut from = end;
    while let Some(at) = window.next_word(from).map_err(unreadable(header.sequence))? {
        from = at + 8;
        let proof = window.record(at, header.base + at as u64).map_err(unreadable(header.sequence))?;
        if proof.is_some_and(|later| later.durable > header.base + end as u64) {
            return Err(OpenError::corrupt(
                segment::name(header.sequence),
                end as u64,
                "the record there is damaged, and a later one proves that it was durable",
            ));
        }
    }
    Ok(from > end)
}

fn settle(found: &mut Recovered) -> Result<(), OpenError> {
    let state = &mut found.state;
    if let Some(missing) = state.settle() {
        let oldest = found.files.keys().next().copied().unwrap_or(0);
        let reason = format!("entry {missing} is missing: an older log file was removed");
        return Err(OpenError::corrupt(segment::name(oldest), 0, reason));
    }
    Ok(())
}
