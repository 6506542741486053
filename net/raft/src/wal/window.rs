//! Reads a segment from its beginning to its end through one small buffer.
//!
//! Fresh memory for a whole segment costs more than reading and checking it. Limits: the buffer has [`BYTES`], or the
//! length of the longest record.

use std::io;

use super::record::{self, Record};
use crate::disk::DiskFile;

/// Bytes that are read at a time; the processor's cache holds them until they are checked.
const BYTES: usize = 256 << 10;

/// A file, and the part of it that was read last.
pub(super) struct Window<'a> {
    file: &'a dyn DiskFile,
    /// The length of the file, in bytes.
    pub(super) end: usize,
    /// The offset in the file at which `bytes` begin.
    start: usize,
    bytes: Vec<u8>,
}

impl<'a> Window<'a> {
    pub(super) fn new(file: &'a dyn DiskFile) -> io::Result<Self> {
        let end = usize::try_from(file.len()?).map_err(|_| io::ErrorKind::FileTooLarge)?;
        Ok(Self { file, end, start: 0, bytes: Vec::new() })
    }

    /// Returns bytes from the offset `at` on: `least` or more, unless the file ends before.
    pub(super) fn bytes(&mut self, at: usize, least: usize) -> io::Result<&[u8]> {
        let left = self.end.saturating_sub(at);
        if at < self.start || at + least.min(left) > self.start + self.bytes.len() {
            self.bytes.resize(least.max(BYTES).min(left), 0);
            self.start = at;
            if self.file.read_at(&mut self.bytes, at as u64)? < self.bytes.len() {
                return Err(io::ErrorKind::UnexpectedEof.into());
            }
        }
        Ok(&self.bytes[at - self.start..])
    }

    /// Returns the record at the offset `at`, if there is a valid one whose position is `position`. Its `next` counts
    /// from `at`.
    pub(super) fn record(&mut self, at: usize, position: u64) -> io::Result<Option<Record<'_>>> {
        let Some(size) = record::claimed_size(self.bytes(at, record::HEADER)?, position) else {
            return Ok(None);
        };
        Ok(record::get(self.bytes(at, size)?, 0, position))
    }

    /// Returns the offset of the first word of eight bytes from `at` on that is not zero.
    pub(super) fn next_word(&mut self, mut at: usize) -> io::Result<Option<usize>> {
        while at + 8 <= self.end {
            let (words, _) = self.bytes(at, 8)?.as_chunks::<8>();
            match words.iter().position(|word| *word != [0; 8]) {
                Some(found) => return Ok(Some(at + found * 8)),
                None => at += words.len() * 8,
            }
        }
        Ok(None)
    }
}
