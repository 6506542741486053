//! Commands that are too long for one entry of the log: cut into parts, and put together again below the machine.
//!
//! ```text
//! one batch of a leader, neighbours in the log: │ part 0 │ part 1 │ … │ the last part: the machine is given the whole
//!                                               └── anything else comes instead: the leader lost the rest, all is dropped
//! ```
//! Only committed parts are put together, so that every server drops the same ones. Snapshots end before the first part of
//! an unfinished command: the log goes on to hold it. Limits: one command at a time, of [`MAX_COMMAND_BYTES`].

use std::ops::Range;

use bytes::{Bytes, BytesMut};

use crate::wal::LogId;
use crate::{Encoded, MAX_COMMAND_BYTES};

/// The position of an entry among the parts of a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Part {
    /// Its place, from 0.
    pub(crate) number: u32,
    /// The number of parts, at least two.
    pub(crate) count: u32,
}

impl Part {
    /// Returns the part that an entry says that it holds, if there can be such a one.
    pub(crate) fn new(number: u32, count: u32) -> Option<Self> {
        (count > 1 && number < count).then_some(Self { number, count })
    }

    pub(crate) const fn is_last(self) -> bool {
        self.number + 1 == self.count
    }
}

/// Cuts a command into entries of at most `most` bytes; one that fits stays whole.
pub(crate) fn cut(command: Encoded, most: usize) -> Vec<Encoded> {
    if command.bytes.len() <= most {
        return vec![command];
    }
    let Encoded { bytes, mut decoded, .. } = command;
    let count = bytes.len().div_ceil(most) as u32;
    let part = |number: u32| {
        let from = number as usize * most;
        let part = Part { number, count };
        let decoded = if part.is_last() { decoded.take() } else { None };
        Encoded { bytes: bytes.slice(from..bytes.len().min(from + most)), decoded, part: Some(part) }
    };
    (0..count).map(part).collect()
}

/// The parts so far of an incomplete command.
#[derive(Debug, Default)]
pub(crate) struct Unfinished {
    /// The last entry before it.
    before: Option<LogId>,
    /// The entry of its last part.
    last: Option<LogId>,
    parts: Vec<Bytes>,
    bytes: usize,
}

impl Unfinished {
    /// Whether there is any part.
    pub(crate) fn is_empty(&self) -> bool {
        self.parts.is_empty()
    }

    /// Returns the last entry before the first part.
    pub(crate) fn before(&self) -> Option<LogId> {
        self.before
    }

    /// Returns whether the entry `id` goes on with what is here; a first part goes on with nothing.
    pub(crate) fn goes_on(&self, id: LogId, part: Part) -> bool {
        let neighbours = |last: LogId| last.leader_id == id.leader_id && last.index + 1 == id.index;
        part.number as usize == self.parts.len()
            && self.last.is_none_or(neighbours)
            && self.bytes < MAX_COMMAND_BYTES
    }

    /// Takes the part of the entry `id`, before which `before` was the last entry; returns the command once it is whole.
    pub(crate) fn add(
        &mut self,
        id: LogId,
        part: Part,
        command: Encoded,
        before: Option<LogId>,
    ) -> Option<Encoded> {
        if self.parts.is_empty() {
            self.before = before;
        }
        self.last = Some(id);
        self.bytes += command.bytes.len();
        self.parts.push(command.bytes);
        part.is_last().then(|| {
            let mut whole = BytesMut::with_capacity(self.bytes);
            self.parts.iter().for_each(|part| whole.extend_from_slice(part));
            Encoded { bytes: whole.freeze(), decoded: command.decoded, part: None }
        })
    }

    /// Takes the next command of a log that is only read, and returns it if it is whole, or the command that it completes.
    pub(crate) fn assemble(&mut self, id: LogId, command: Encoded) -> Option<Encoded> {
        let Some(part) = command.part else { return Some(command) };
        if !self.goes_on(id, part) {
            self.take();
        }
        // The beginning of the log may hold the end of a command.
        if !self.goes_on(id, part) {
            return None;
        }

        let whole = self.add(id, part, command, None)?;
        self.take();
        Some(whole)
    }

    /// Forgets all parts and returns the indexes of their entries.
    pub(crate) fn take(&mut self) -> Range<u64> {
        let unfinished = std::mem::take(self);
        let end = unfinished.last.map_or(0, |last| last.index + 1);
        end - unfinished.parts.len() as u64..end
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ServerId;
    use crate::wal::LeaderId;

    fn id(term: u64, index: u64) -> LogId {
        LogId { leader_id: LeaderId { term, node_id: ServerId(1) }, index }
    }

    #[test]
    fn a_command_is_cut_only_where_it_is_too_long_and_is_whole_again_at_its_last_part() {
        assert_eq!(cut(Encoded::new("abcd"), 4).len(), 1);
        for length in 5..=13_usize {
            let text: Vec<u8> = (0..length as u8).collect();
            let parts = cut(Encoded::with_decoded(text.clone(), std::sync::Arc::new(7)), 4);
            assert_eq!(parts.len(), length.div_ceil(4));
            let (mut unfinished, last) = (Unfinished::default(), parts.len() - 1);
            for (number, one) in parts.into_iter().enumerate() {
                let (at, part) = (id(1, 10 + number as u64), one.part.expect("a part"));
                assert!(one.bytes.len() <= 4 && unfinished.goes_on(at, part));
                let whole = unfinished.add(at, part, one, Some(id(1, 9)));
                assert_eq!(whole.is_some(), number == last);
                if let Some(whole) = whole {
                    assert_eq!((&whole.bytes[..], whole.decoded::<i32>().as_deref()), (&text[..], Some(&7)));
                }
            }
            assert_eq!(unfinished.before(), Some(id(1, 9)));
            assert_eq!(unfinished.take(), 10..11 + last as u64);
            assert!(unfinished.is_empty());
        }
    }

    #[test]
    fn only_the_next_part_of_the_same_leader_goes_on() {
        let parts = cut(Encoded::new("0123456789"), 4);
        let part = |number: usize| parts[number].part.expect("a part");
        let mut unfinished = Unfinished::default();
        assert!(!unfinished.goes_on(id(1, 5), part(1)), "the first one is missing");
        assert!(unfinished.add(id(1, 5), part(0), parts[0].clone(), None).is_none());
        assert!(unfinished.goes_on(id(1, 6), part(1)));
        for (at, number) in [(id(2, 6), 1), (id(1, 7), 1), (id(1, 6), 0), (id(1, 6), 2)] {
            assert!(!unfinished.goes_on(at, part(number)), "{at} {number}");
        }
        assert_eq!(unfinished.take(), 5..6);
    }
}
