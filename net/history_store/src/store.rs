//! The handle that a server shares: a queue for whoever applies the log, and the directory behind it.
//!
//! Limits: [`MAX_QUEUED`] records and allocations wait for the disk; beyond that, entries become a hole.

use std::fs::File;
use std::io::{self, Read as _};
use std::ops::ControlFlow;
use std::path::{Path, PathBuf};

use history::{Record, Scan, Source};
use model::{Blob, DateTrust, Nanos, Timestamp};
use parking_lot::{Mutex, MutexGuard};
use serde::{Deserialize, Serialize};

use crate::directory::Directory;
use crate::{Span, frame};

const MAX_QUEUED: usize = 500_000;
/// A long queue is written in parts of this many records and allocations, so that segments keep their size.
const PART: usize = 500;

/// The bounds of a history.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Retention {
    /// The age at which records are deleted.
    pub max_age: Nanos,
    /// The most bytes of all segments.
    pub max_bytes: u64,
}

impl Default for Retention {
    fn default() -> Self {
        Self { max_age: Nanos::from_mins(30 * 24 * 60), max_bytes: 1_000_000_000 }
    }
}

/// All records of a span, on their way to a server that lacks them.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Excerpt {
    span: Span,
    frames: Blob,
}

#[derive(Debug)]
enum Queued {
    /// The records of whole entries, with their weight.
    Records(Vec<Record>, usize),
    /// The entries up to this index will not come.
    Skip(u64),
}

#[derive(Debug, Default)]
struct Queue {
    items: Vec<Queued>,
    weight: usize,
}

impl Queue {
    fn skip_to(&mut self, index: u64) {
        self.items.pop_if(|last| matches!(last, Queued::Skip(earlier) if *earlier <= index));
        self.items.push(Queued::Skip(index));
    }
}

/// The history of one server. Only [`HistoryStore::record`] and [`HistoryStore::skip_to`] never touch the disk.
#[derive(Debug)]
pub struct HistoryStore {
    path: PathBuf,
    retention: Retention,
    queue: Mutex<Queue>,
    /// None until it could be opened.
    directory: Mutex<Option<Directory>>,
    failure: Mutex<Option<String>>,
}

impl HistoryStore {
    /// A history in a directory, which is opened or made at its first use.
    #[must_use]
    pub fn new(path: &Path, retention: Retention) -> Self {
        let (queue, directory, failure) = Default::default();
        Self { path: path.to_owned(), retention, queue, directory, failure }
    }

    /// Queues the records of one entry.
    pub fn record(&self, records: Vec<Record>) {
        let Some(index) = records.first().map(|record| record.position.0) else { return };
        let weight: usize = records.iter().map(|record| 1 + record.allocs.len()).sum();
        let mut queue = self.queue.lock();
        if queue.weight > MAX_QUEUED {
            return queue.skip_to(index);
        }

        queue.weight += weight;
        match queue.items.last_mut() {
            Some(Queued::Records(part, so_far)) if *so_far < PART => {
                part.extend(records);
                *so_far += weight;
            }
            _ => queue.items.push(Queued::Records(records, weight)),
        }
    }

    /// Notes that the state has jumped to an index, as it does with a snapshot.
    pub fn skip_to(&self, index: u64) {
        self.queue.lock().skip_to(index);
    }

    /// Writes what is queued, and deletes what is too old at `now`.
    pub fn maintain(&self, now: Timestamp, trust: DateTrust) {
        if let Some(Err(error)) = self.flushed().as_mut().map(|directory| directory.expire(now, trust)) {
            self.report(&Err(error));
        }
    }

    /// Writes what is queued.
    pub fn flush(&self) {
        drop(self.flushed());
    }

    /// Returns why the last write failed, if it did.
    #[must_use]
    pub fn failure(&self) -> Option<String> {
        self.failure.lock().clone()
    }

    /// Returns the spans of the log whose records it lacks, the newest first.
    #[must_use]
    pub fn holes(&self) -> Vec<Span> {
        self.flushed().as_ref().map(Directory::holes).unwrap_or_default()
    }

    /// Returns the newest part of another server's holes that it has, which is a segment at most.
    #[must_use]
    pub fn excerpt(&self, holes: &[Span]) -> Option<Excerpt> {
        let guard = self.flushed();
        let directory = guard.as_ref()?;
        let sealed = directory.sealed.iter().rev().map(|segment| (segment, directory.path_of(segment)));

        std::iter::once((&directory.open, directory.open_path())).chain(sealed).find_map(|(segment, path)| {
            let span = holes.iter().find_map(|hole| hole.overlap(segment.span))?;
            Some(Excerpt { span, frames: std::fs::read(path).ok()?.into() })
        })
    }

    /// Stores what another server has sent.
    pub fn fill(&self, excerpt: &Excerpt) {
        let records = frame::decode_all(&excerpt.frames.0);
        if let Some(directory) = self.flushed().as_mut() {
            self.report(&directory.fill(excerpt.span, records));
        }
    }

    /// Returns the directory once the queue is in it.
    fn flushed(&self) -> MutexGuard<'_, Option<Directory>> {
        let mut guard = self.directory.lock();
        let items = std::mem::take(&mut *self.queue.lock()).items;
        if guard.is_none() {
            match Directory::open(&self.path, self.retention) {
                Ok(directory) => *guard = Some(directory),
                Err(error) => self.report(&Err(error)),
            }
        }

        for item in items {
            match (guard.as_mut(), item) {
                (Some(directory), Queued::Records(records, _)) => self.report(&directory.append(records)),
                (Some(directory), Queued::Skip(index)) => self.report(&directory.skip_to(index)),
                (None, Queued::Records(records, _)) => {
                    self.keep_hole(records.last().map_or(0, |last| last.position.0))
                }
                (None, Queued::Skip(index)) => self.keep_hole(index),
            }
        }
        guard
    }

    /// Remembers what was lost, ahead of what has been queued since.
    fn keep_hole(&self, index: u64) {
        let items = &mut self.queue.lock().items;
        match items.first_mut() {
            Some(Queued::Skip(known)) => *known = index.max(*known),
            _ => items.insert(0, Queued::Skip(index)),
        }
    }

    /// Logs the first of a run of failures.
    fn report(&self, outcome: &io::Result<()>) {
        let was_failing =
            std::mem::replace(&mut *self.failure.lock(), outcome.as_ref().err().map(ToString::to_string))
                .is_some();
        if let (Err(error), false) = (outcome, was_failing) {
            tracing::warn!(%error, directory = %self.path.display(), "cannot write the history; the server goes on without");
        }
    }
}

impl Source for HistoryStore {
    fn scan(&self, scan: Scan<'_>, visit: &mut dyn FnMut(Record) -> ControlFlow<()>) {
        /// A folded record stands at its last repeat, at most this long after its first.
        const FOLDED: Nanos = Nanos::from_mins(60);

        // The open segment may be renamed at any time, so it is opened under the lock.
        let guard = self.flushed();
        let Some(directory) = guard.as_ref() else { return };
        let (open, sealed) = (File::open(directory.open_path()), directory.sealed.clone());
        drop(guard);

        let too_new =
            sealed.iter().rev().take_while(|segment| segment.last_time > scan.until + FOLDED).count();
        let wanted = sealed[..sealed.len() - too_new.saturating_sub(1)].iter().rev().filter(|segment| {
            segment.bytes > 0 && segment.last_time >= scan.since && segment.span.after < scan.before.0
        });
        let older = wanted.map(|segment| File::open(self.path.join(segment.sealed_name())));

        let mut bytes = Vec::new();
        for mut file in std::iter::once(open).chain(older).flatten() {
            bytes.clear();
            // What was read before an error is worth as much as ever.
            let _ = file.read_to_end(&mut bytes);
            let starts = frame::starts(&bytes, scan.needles).into_iter().rev();
            if starts.filter_map(|start| frame::decode_at(&bytes, start)).try_for_each(&mut *visit).is_break()
            {
                return;
            }
        }
    }
}
