//! The place where records are kept, as queries see it.

use std::ops::ControlFlow;

use model::Timestamp;

use crate::{Position, Record};

/// The records to look at. A source may pass others too, but must not leave one of these out.
#[derive(Debug, Clone, Copy)]
pub struct Scan<'a> {
    /// Those before this place.
    pub before: Position,
    /// Those from this time on.
    pub since: Timestamp,
    /// Those that began up to this time.
    pub until: Timestamp,
    /// Unless empty, those that contain one of these: a name as UTF-8, or the first bytes of an id. It lets a source skip
    /// records without decoding them.
    pub needles: &'a [Vec<u8>],
}

/// A store of records.
pub trait Source: Send + Sync {
    /// Passes records to `visit`, the newest first, until it breaks. What cannot be read is left out.
    fn scan(&self, scan: Scan<'_>, visit: &mut dyn FnMut(Record) -> ControlFlow<()>);
}

/// Records in memory, the oldest first.
impl Source for Vec<Record> {
    fn scan(&self, _: Scan<'_>, visit: &mut dyn FnMut(Record) -> ControlFlow<()>) {
        let _ = self.iter().rev().cloned().try_for_each(visit);
    }
}
