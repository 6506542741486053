//! Hashes of a state and of what an entry did to it, to tell whether two servers agree.

use std::io::{self, Write};

use model::{Alloc, Name};

use super::WriteError;
use super::alloc_row::AllocRow;
use crate::{Applied, Change, State};

/// Mixes bytes in words of eight; what is left over waits for the next call.
struct HashWriter {
    lanes: [u64; 2],
    word: [u8; 8],
    filled: usize,
    length: u64,
}

impl HashWriter {
    const fn new() -> Self {
        Self { lanes: [1, 2], word: [0; 8], filled: 0, length: 0 }
    }

    fn mix(&mut self, word: [u8; 8]) {
        let word = u64::from_le_bytes(word);
        self.lanes[0] = model::splitmix(self.lanes[0] ^ word);
        self.lanes[1] = model::splitmix(self.lanes[1].rotate_left(23) ^ word ^ self.lanes[0]);
    }

    /// Takes bytes that reach to the end of a word at most.
    fn fill(&mut self, bytes: &[u8]) {
        self.word[self.filled..self.filled + bytes.len()].copy_from_slice(bytes);
        self.filled += bytes.len();
        if self.filled == self.word.len() {
            self.end_word();
        }
    }

    fn end_word(&mut self) {
        self.mix(self.word);
        self.word = [0; 8];
        self.filled = 0;
    }

    fn finish(mut self) -> u128 {
        self.end_word();
        self.mix(self.length.to_le_bytes());
        u128::from(self.lanes[0]) << 64 | u128::from(self.lanes[1])
    }
}

impl Write for HashWriter {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let (begun, rest) =
            bytes.split_at(bytes.len().min((self.word.len() - self.filled) % self.word.len()));
        self.fill(begun);
        let (words, end) = rest.as_chunks();
        words.iter().for_each(|word| self.mix(*word));
        self.fill(end);
        self.length += bytes.len() as u64;
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl State {
    /// A hash of every record. Servers that applied the same entries have the same; it is no protection against
    /// forgery. Costs as much as a snapshot.
    #[must_use]
    pub fn hash(&self) -> u128 {
        let mut hash = HashWriter::new();
        match self.write_snapshot(&mut hash) {
            Ok(()) => hash.finish(),
            // Only a record beyond the frame limit leads here: the same on every server.
            Err(_) => u128::from(self.index),
        }
    }
}

impl Applied {
    /// A hash of the answer and of everything that changed. Servers that carried out the same entry on the same state have
    /// the same.
    ///
    /// Of the job that an allocation runs, only the version counts: its record goes on without the allocation, and a server
    /// that began from a snapshot knows only the newest one.
    #[must_use]
    pub fn hash(&self) -> u128 {
        let mut bytes = Vec::new();
        // What has no form in bytes is left out: the same on every server.
        let _ = self.write(&mut bytes);
        let mut hash = HashWriter::new();
        let _ = hash.write(&bytes);
        hash.finish()
    }

    fn write(&self, out: &mut Vec<u8>) -> Result<(), WriteError> {
        write!(out, "{:?}", self.reply)?;
        for change in &self.changes {
            if let Change::Alloc { alloc, by_client } = change {
                write_alloc(out, alloc, *by_client)?;
            } else {
                write!(out, "{change:?}")?;
            }
        }
        Ok(())
    }
}

fn write_alloc(out: &mut Vec<u8>, alloc: &Alloc, by_client: bool) -> Result<(), WriteError> {
    let job = &alloc.job;
    let version = (&job.namespace, &job.id, job.create_index, job.version, by_client);
    let row = AllocRow::of(alloc, 0, 0, Some(Name::clone(&alloc.node_name)));
    msgpack::write_compact(out, &(version, row))?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use model::ClientStatus;

    use super::*;

    #[test]
    fn what_an_entry_did_depends_on_the_allocation_but_not_on_later_records_of_its_job() {
        let job = testkit::job("web");
        let placed = testkit::alloc(&Arc::new(job.clone()), 1, &testkit::node(1));
        let alloc = |job: &model::Job| Alloc { job: Arc::new(job.clone()), ..placed.clone() };
        let hash = |alloc: Alloc| {
            let changes = vec![Change::Alloc { alloc: Arc::new(alloc), by_client: true }];
            let excerpt = crate::Excerpt::default();
            Applied { index: 7, cause: crate::Cause::Other, reply: Ok(crate::Reply::Done), changes, excerpt }
                .hash()
        };
        let first = hash(alloc(&job));
        let later = model::Job { modify_index: job.modify_index + 1, ..job.clone() };
        assert_eq!(hash(alloc(&later)), first);
        let newer = model::Job { version: job.version + 1, ..job.clone() };
        assert_ne!(hash(alloc(&newer)), first);
        assert_ne!(hash(Alloc { client: ClientStatus::Failed, ..alloc(&job) }), first);
    }

    #[test]
    fn a_hash_depends_on_the_bytes_and_not_on_how_they_are_cut() {
        let bytes: Vec<u8> = (0..=40).collect();
        let hash = |cuts: &[usize], bytes: &[u8]| {
            let mut hash = HashWriter::new();
            let mut rest = bytes;
            for &cut in cuts {
                let (now, later) = rest.split_at(cut);
                hash.write_all(now).unwrap();
                rest = later;
            }
            hash.write_all(rest).unwrap();
            hash.finish()
        };
        let whole = hash(&[], &bytes);
        for cuts in [[1, 7, 8], [3, 3, 3], [8, 8, 8], [0, 40, 0], [9, 15, 17]] {
            assert_eq!(hash(&cuts, &bytes), whole, "{cuts:?}");
        }
        assert_ne!(hash(&[], &bytes[..40]), whole);
    }
}
