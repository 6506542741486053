//! Composition of a written state, without reading its records.
//!
//! Limits: frames other than the root are skipped by their sizes; only their heads are looked at.

use std::io::{self, Read};

use model::Name;

use super::ReadError;
use super::alloc_row::RootRow;
use super::frame::{Head, Kind, read_start};

/// The amount of one kind of data in a written state.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Census {
    /// The name of the kind, such as `Node`.
    pub kind: &'static str,
    /// The number of rows.
    pub rows: u64,
    /// Their size, in bytes.
    pub bytes: u64,
}

/// Returns the cluster ID of a written state and counts its rows, largest kind first; kinds without rows are left out.
///
/// # Errors
/// [`ReadError`] when the input fails, is no state, or ends too early.
pub fn census(input: &mut dyn Read) -> Result<(Name, Vec<Census>), ReadError> {
    read_start(input)?;
    let mut counts: Vec<Census> = Vec::new();
    let mut root = Vec::new();
    loop {
        let head = Head::read(input)?;
        let mut rows = input.take(u64::from(head.bytes));
        let skipped = if head.kind == Kind::Root && root.is_empty() {
            io::copy(&mut rows, &mut root)?
        } else {
            io::copy(&mut rows, &mut io::sink())?
        };
        if skipped < u64::from(head.bytes) {
            return Err(ReadError::Incomplete);
        }
        if head.kind == Kind::End {
            counts.sort_by(|left, right| right.bytes.cmp(&left.bytes).then(left.kind.cmp(right.kind)));
            let decoded: RootRow = msgpack::Reader::new(&root).read()?;
            return Ok((decoded.cluster_id, counts));
        }
        let kind = head.kind.name();
        let bytes = u64::from(head.bytes);
        match counts.iter_mut().find(|count| count.kind == kind) {
            Some(count) => {
                count.rows += u64::from(head.rows);
                count.bytes += bytes;
            }
            None => counts.push(Census { kind, rows: u64::from(head.rows), bytes }),
        }
    }
}
