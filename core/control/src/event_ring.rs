//! The last entries that were applied, for readers that want every one of them.
//!
//! ```text
//!  record ──▶ kept ──┬── a reader asks for the next one ──▶ handed out
//!                    └── too many, and no reader is that far behind ──▶ gone
//! ```
//!
//! A reader gets every entry after its beginning, in order, or [`Missed`]: it is never moved past one in silence.
//! Limits: [`MAX_CHANGES`] changes besides the newest entry; as many entries as the configuration says, and
//! [`MAX_LATE`] while a reader still needs them.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use state::{Applied, News, Snapshot};

/// Changes that are kept at most: each may hold a record that was replaced since.
pub const MAX_CHANGES: usize = 262_144;
/// Entries that are kept for readers that are late.
pub const MAX_LATE: usize = 16_384;

/// One applied entry, with the records that it changed.
#[derive(Debug, Clone)]
pub struct LoggedEvent {
    /// The changes that it made.
    pub applied: Arc<Applied>,
    /// A state that has those records as it left them, and no others.
    pub records: Snapshot,
    /// A state that has the records which it removed, as they were before; none if it removed nothing.
    pub removed: Option<Snapshot>,
}

/// Entries that a reader wants are not kept any more. It looks at everything anew, and begins again.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("events up to index {last} are not kept any more")]
pub struct Missed {
    /// The newest entry that is gone: all later ones are there.
    pub last: u64,
}

/// Names a reader.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct ReaderId(u64);

/// The machine.
#[derive(Debug, Default)]
pub struct EventRing {
    /// Entries kept for readers that come later.
    kept: usize,
    /// Oldest first.
    events: VecDeque<LoggedEvent>,
    /// Their total number of changes.
    changes: usize,
    /// Entries up to this index are gone, or were never here.
    gone: u64,
    /// The last entry that each reader has.
    readers: BTreeMap<ReaderId, u64>,
    last_reader: u64,
}

impl EventRing {
    /// An empty ring that keeps `kept` entries for readers that come later; with 0 it records nothing.
    #[must_use]
    pub fn new(kept: usize) -> Self {
        Self { kept, ..Self::default() }
    }

    /// Records what is new; `snapshot` is the state after it.
    pub fn record(&mut self, snapshot: &Snapshot, news: &News) {
        if self.kept == 0 {
            return;
        }
        if news.incomplete {
            self.events.clear();
            self.changes = 0;
            let first =
                news.applied.first().map_or(snapshot.index, |applied| applied.index.saturating_sub(1));
            self.gone = self.gone.max(first);
        }
        let known = self.events.len();
        for applied in news.applied.iter().filter(|applied| !applied.changes.is_empty()) {
            self.changes += applied.changes.len();
            let records = Snapshot::clone(snapshot);
            self.events.push_back(LoggedEvent { applied: Arc::clone(applied), records, removed: None });
        }
        let added = self.events.len() - known;
        // States are built only for what stays: of the thousands of entries that a restart replays, that is a few.
        self.trim();
        for event in self.events.iter_mut().rev().take(added) {
            event.records = event.applied.excerpt.written();
            event.removed = event.applied.excerpt.removed();
        }
    }

    /// Takes in a reader that has everything up to `index`. Also returns what is missing between that and the first
    /// entry that it will get.
    pub fn open(&mut self, index: u64) -> (ReaderId, Option<Missed>) {
        self.last_reader += 1;
        let reader = ReaderId(self.last_reader);
        self.readers.insert(reader, index.max(self.gone));
        (reader, (index < self.gone).then_some(Missed { last: self.gone }))
    }

    /// The next entry for a reader; none if it has all.
    ///
    /// # Errors
    /// The reader was too slow, and is forgotten.
    pub fn next(&mut self, reader: ReaderId) -> Result<Option<LoggedEvent>, Missed> {
        let missed = Missed { last: self.gone };
        let seen = self.readers.get_mut(&reader).ok_or(missed)?;
        if *seen < self.gone {
            self.readers.remove(&reader);
            return Err(missed);
        }
        let at = self.events.partition_point(|event| event.applied.index <= *seen);
        let next = self.events.get(at).cloned();
        if let Some(event) = &next {
            *seen = event.applied.index;
        }
        Ok(next)
    }

    /// Forgets a reader.
    pub fn close(&mut self, reader: ReaderId) {
        self.readers.remove(&reader);
        self.trim();
    }

    /// Lets go of the oldest entries beyond the limits.
    fn trim(&mut self) {
        let needed =
            self.readers.values().filter(|seen| **seen >= self.gone).min().copied().unwrap_or(u64::MAX);
        while let Some(oldest) = self.events.front() {
            let index = oldest.applied.index;
            let count = self.events.len();
            let limit = if index > needed { self.kept.max(MAX_LATE) } else { self.kept };
            if count <= limit && (self.changes <= MAX_CHANGES || count == 1) {
                return;
            }
            self.changes -= oldest.applied.changes.len();
            self.gone = index;
            self.events.pop_front();
        }
    }
}
