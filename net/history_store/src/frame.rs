//! The bytes of a segment: for each record a marker, a length, a CRC-32, and the record as `MessagePack`.
//!
//! A reader that meets damage goes on at the next marker, so it costs only the records that it touches.

use history::Record;
use memchr::memmem;

/// No valid UTF-8, so that no user's text has it.
const MARKER: [u8; 4] = [0xc1, 0xff, b'H', 1];
const HEAD: usize = 12;

pub(crate) fn encode(records: &[Record]) -> Vec<u8> {
    let mut bytes = Vec::new();
    for record in records {
        let start = bytes.len();
        bytes.extend(MARKER.into_iter().chain([0; HEAD - MARKER.len()]));
        let written = msgpack::write(&mut bytes, record);

        let (head, payload) = bytes[start..].split_at_mut(HEAD);
        if let (Ok(()), Ok(length)) = (written, u32::try_from(payload.len())) {
            head[4..8].copy_from_slice(&length.to_le_bytes());
            head[8..].copy_from_slice(&crc32fast::hash(payload).to_le_bytes());
        } else {
            bytes.truncate(start);
        }
    }
    bytes
}

/// Returns the record whose frame begins at `start`, unless it is damaged.
pub(crate) fn decode_at(bytes: &[u8], start: usize) -> Option<Record> {
    let (head, rest) = bytes.get(start..)?.split_first_chunk::<HEAD>()?;
    let number = |at: usize| u32::from_le_bytes([head[at], head[at + 1], head[at + 2], head[at + 3]]);
    let payload = rest.get(..usize::try_from(number(4)).ok()?)?;
    (crc32fast::hash(payload) == number(8)).then(|| msgpack::from_slice(payload).ok())?
}

/// Returns where the frames begin that contain one of the needles, or all if there are none.
pub(crate) fn starts(bytes: &[u8], needles: &[Vec<u8>]) -> Vec<usize> {
    let all = || memmem::find_iter(bytes, &MARKER).collect::<Vec<_>>();
    if needles.is_empty() {
        return all();
    }

    // An id may contain the marker by chance, so the frame of a hit is the nearest one before it that is long enough.
    let finder = memmem::FinderRev::new(&MARKER);
    let frame_of = |hit: usize| {
        finder
            .rfind_iter(&bytes[..hit])
            .take(2)
            .find(|start| end_of(bytes, *start).is_some_and(|end| hit < end))
    };
    let mut starts = Vec::new();
    for needle in needles {
        let (finder, mut from) = (memmem::Finder::new(needle), 0);
        while let Some(hit) = bytes.get(from..).and_then(|rest| finder.find(rest)).map(|at| from + at) {
            let start = frame_of(hit);
            from = start.and_then(|start| end_of(bytes, start)).unwrap_or(hit + 1);
            starts.extend(start);
        }
    }
    starts.sort_unstable();
    starts.dedup();
    starts
}

fn end_of(bytes: &[u8], start: usize) -> Option<usize> {
    let length = u32::from_le_bytes(*bytes.get(start + MARKER.len()..)?.first_chunk()?);
    Some(start + HEAD + usize::try_from(length).ok()?).filter(|end| *end <= bytes.len())
}

/// Returns every record that is whole, the oldest first.
pub(crate) fn decode_all(bytes: &[u8]) -> Vec<Record> {
    starts(bytes, &[]).into_iter().filter_map(|start| decode_at(bytes, start)).collect()
}
