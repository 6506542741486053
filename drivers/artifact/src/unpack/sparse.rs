//! Sparse files in PAX archives (GNU's formats 0.0, 0.1 and 1.0), which the `tar` crate does not expand.
//!
//! An entry stores only the extents that hold data. A map lists the offset and length of each, for a million at most.

use std::ffi::OsStr;
use std::io::{self, Read};
use std::ops::Range;
use std::os::unix::ffi::OsStrExt;
use std::path::PathBuf;

use tar::Entry;

const MAX_MAP_NUMBERS: usize = 2_000_000;
const MAX_DIGITS: usize = 20;
const BLOCK_BYTES: usize = 512;

/// The content of a sparse file, with zeros for its holes.
pub(super) struct SparseFile<R> {
    /// The real path, if the entry's own is a placeholder.
    pub(super) path: Option<PathBuf>,
    data: R,
    /// The extents still to read, the next one last.
    extents: Vec<Range<u64>>,
    position: u64,
}

/// Opens an entry if it is a sparse file.
pub(super) fn open<'e, 'a, R: Read>(
    entry: &'e mut Entry<'a, R>,
) -> io::Result<Option<SparseFile<&'e mut Entry<'a, R>>>> {
    let (mut path, mut size, mut version, mut map) = (None, None, 0, Vec::new());
    // Records that the library cannot parse, such as binary attributes, are not needed.
    for record in entry.pax_extensions()?.into_iter().flatten().flatten() {
        let value = record.value_bytes();
        match record.key().unwrap_or_default() {
            "GNU.sparse.name" => path = Some(PathBuf::from(OsStr::from_bytes(value))),
            "GNU.sparse.size" | "GNU.sparse.realsize" => size = Some(number(value)?),
            "GNU.sparse.major" => version = number(value)?,
            "GNU.sparse.map" | "GNU.sparse.offset" | "GNU.sparse.numbytes" => {
                value.split(|byte| *byte == b',').try_for_each(|digits| push(&mut map, digits))?;
            }
            _ => {}
        }
    }
    let Some(size) = size else { return Ok(None) };
    match version {
        0 => {}
        1 => map = read_map(&mut *entry)?,
        _ => return Err(invalid()),
    }

    // An empty extent at the end stands for a final hole.
    map.extend([size, 0]);
    let (mut extents, mut end) = (Vec::new(), 0);
    for pair in map.chunks(2) {
        let &[offset, length] = pair else { return Err(invalid()) };
        if offset < end {
            return Err(invalid());
        }
        end = offset.checked_add(length).ok_or_else(invalid)?;
        extents.push(offset..end);
    }
    extents.reverse();
    Ok(Some(SparseFile { path, data: entry, extents, position: 0 }))
}

/// Reads the blocks that precede the data in format 1.0: the count of extents and then the map, one number on each line.
fn read_map(data: &mut impl Read) -> io::Result<Vec<u64>> {
    let (mut numbers, mut digits) = (Vec::<u64>::new(), Vec::new());
    loop {
        let mut block = [0; BLOCK_BYTES];
        data.read_exact(&mut block)?;
        for byte in block {
            if byte == b'\n' {
                push(&mut numbers, &digits)?;
                digits.clear();
                if numbers.len() as u64 > numbers[0].saturating_mul(2) {
                    return Ok(numbers.split_off(1));
                }
            } else if digits.len() < MAX_DIGITS {
                digits.push(byte);
            } else {
                return Err(invalid());
            }
        }
    }
}

fn push(map: &mut Vec<u64>, digits: &[u8]) -> io::Result<()> {
    if map.len() > MAX_MAP_NUMBERS {
        return Err(invalid());
    }
    map.push(number(digits)?);
    Ok(())
}

fn number(digits: &[u8]) -> io::Result<u64> {
    String::from_utf8_lossy(digits).parse().map_err(|_| invalid())
}

fn invalid() -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, "the map of a sparse file is invalid or too long")
}

impl<R: Read> Read for SparseFile<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while self.extents.last().is_some_and(|extent| extent.end <= self.position) {
            self.extents.pop();
        }
        let Some(extent) = self.extents.last() else { return Ok(0) };

        let is_hole = self.position < extent.start;
        let end = if is_hole { extent.start } else { extent.end };
        let length = usize::try_from(end - self.position).unwrap_or(usize::MAX).min(buffer.len());
        if is_hole {
            buffer[..length].fill(0);
        } else {
            self.data.read_exact(&mut buffer[..length])?;
        }
        self.position += length as u64;
        Ok(length)
    }
}
