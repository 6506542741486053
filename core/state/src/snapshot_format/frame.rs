//! Frames: rows of one kind with their number and size.

use std::any::Any;
use std::io::{Read, Write};

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::{ReadError, WriteError};
use crate::FEATURE_LEVEL;
use crate::codec::MAX_ENTRY_BYTES;

/// A frame is written out once it has this many bytes.
pub const FRAME_BYTES: usize = 64 << 10;
/// Largest frame that is read: a frame of [`FRAME_BYTES`] and one row of any size that the log lets through.
pub const MAX_FRAME_BYTES: usize = MAX_ENTRY_BYTES + (1 << 20);
/// Rows for which room is made before they are decoded: the count in a frame's head may be a lie.
const RESERVED_ROWS: usize = 512;
/// First bytes of every snapshot.
pub(super) const MAGIC: [u8; 8] = *b"NCTLSTAT";

/// The kind of the rows in a frame.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Kind {
    Root = 1,
    Namespaces,
    NodePools,
    Nodes,
    JobVersions,
    Submissions,
    Summaries,
    JobRecords,
    Evals,
    Deployments,
    Passes,
    Allocs,
    Services,
    Acl,
    Variables,
    RootKeys,
    Volumes,
    VolumeClaims,
    Pieces,
    End,
}

impl Kind {
    const ALL: [Self; 20] = [
        Self::Root,
        Self::Namespaces,
        Self::NodePools,
        Self::Nodes,
        Self::JobVersions,
        Self::Submissions,
        Self::Summaries,
        Self::JobRecords,
        Self::Evals,
        Self::Deployments,
        Self::Passes,
        Self::Allocs,
        Self::Services,
        Self::Acl,
        Self::Variables,
        Self::RootKeys,
        Self::Volumes,
        Self::VolumeClaims,
        Self::Pieces,
        Self::End,
    ];

    /// Returns its display name.
    pub(super) const fn name(self) -> &'static str {
        match self {
            Self::Root => "Cluster",
            Self::Namespaces => "Namespace",
            Self::NodePools => "NodePool",
            Self::Nodes => "Node",
            Self::JobVersions => "JobVersion",
            Self::Submissions => "JobSubmission",
            Self::Summaries => "JobSummary",
            Self::JobRecords => "JobRecord",
            Self::Evals => "Eval",
            Self::Deployments => "Deployment",
            Self::Passes => "PlacementMetrics",
            Self::Allocs => "Alloc",
            Self::Services => "ServiceRegistrations",
            Self::Acl => "ACL",
            Self::Variables => "Variable",
            Self::RootKeys => "RootKeyMeta",
            Self::Volumes => "HostVolume",
            Self::VolumeClaims => "HostVolumeClaim",
            Self::Pieces => "RestorePiece",
            Self::End => "End",
        }
    }

    fn of(byte: u8) -> Result<Self, ReadError> {
        Self::ALL.into_iter().find(|kind| *kind as u8 == byte).ok_or(ReadError::UnknownKind { found: byte })
    }
}

/// Rows of one kind that are not written yet.
pub(super) struct FrameWriter {
    kind: Kind,
    rows: u32,
    bytes: Vec<u8>,
}

impl FrameWriter {
    pub(super) const fn new(kind: Kind) -> Self {
        Self { kind, rows: 0, bytes: Vec::new() }
    }

    /// Adds a document, with named fields.
    pub(super) fn push_named(&mut self, row: &impl Serialize) -> Result<(), WriteError> {
        msgpack::write(&mut self.bytes, row)?;
        self.rows += 1;
        Ok(())
    }

    /// Adds a compact row.
    pub(super) fn push_compact(&mut self, row: &impl Serialize) -> Result<(), WriteError> {
        msgpack::write_compact(&mut self.bytes, row)?;
        self.rows += 1;
        Ok(())
    }

    pub(super) const fn is_full(&self) -> bool {
        self.bytes.len() >= FRAME_BYTES
    }

    /// Writes the rows, if there are any.
    pub(super) fn flush(&mut self, out: &mut dyn Write) -> Result<(), WriteError> {
        if self.rows == 0 {
            return Ok(());
        }
        let too_large = |_| WriteError::FrameTooLarge { bytes: self.bytes.len() };
        let size = u32::try_from(self.bytes.len()).map_err(too_large)?;
        if self.bytes.len() > MAX_FRAME_BYTES {
            return Err(WriteError::FrameTooLarge { bytes: self.bytes.len() });
        }
        out.write_all(&[self.kind as u8])?;
        out.write_all(&self.rows.to_le_bytes())?;
        out.write_all(&size.to_le_bytes())?;
        out.write_all(&self.bytes)?;
        self.rows = 0;
        self.bytes.clear();
        Ok(())
    }
}

/// The header that precedes the rows of a frame.
pub(super) struct Head {
    pub(super) kind: Kind,
    pub(super) rows: u32,
    /// Size of the rows, in bytes.
    pub(super) bytes: u32,
}

impl Head {
    pub(super) fn read(input: &mut dyn Read) -> Result<Self, ReadError> {
        let mut head = [0; 9];
        input.read_exact(&mut head)?;
        let [kind, rows @ .., a, b, c, d] = head;
        let bytes = u32::from_le_bytes([a, b, c, d]);
        if bytes as usize > MAX_FRAME_BYTES {
            return Err(ReadError::FrameTooLarge { bytes: bytes as usize });
        }
        Ok(Self { kind: Kind::of(kind)?, rows: u32::from_le_bytes(rows), bytes })
    }
}

/// The feature level of a state whose written form begins with `bytes`; 0 where that is none.
pub(crate) fn level_of_start(bytes: &[u8]) -> u8 {
    bytes.strip_prefix(&MAGIC).and_then(|rest| rest.first()).copied().unwrap_or(0)
}

/// Reads what every written state begins with, and returns its feature level.
pub(super) fn read_start(input: &mut dyn Read) -> Result<u8, ReadError> {
    let mut head = [0; MAGIC.len() + 1];
    input.read_exact(&mut head)?;
    let [magic @ .., level] = head;
    if magic != MAGIC {
        return Err(ReadError::NoSnapshot);
    }
    if level > FEATURE_LEVEL {
        return Err(ReadError::Newer { found: level });
    }
    Ok(level)
}

/// A frame that was read.
pub(super) struct Frame {
    pub(super) kind: Kind,
    rows: Rows,
}

enum Rows {
    Bytes {
        count: u32,
        bytes: Vec<u8>,
    },
    /// A list of the type that they are taken as.
    Decoded(Box<dyn Any + Send>),
}

impl Frame {
    /// Reads the next frame.
    pub(super) fn read(input: &mut dyn Read) -> Result<Self, ReadError> {
        let Head { kind, rows: count, bytes: size } = Head::read(input)?;
        let mut bytes = vec![0; size as usize];
        input.read_exact(&mut bytes)?;
        Ok(Self { kind, rows: Rows::Bytes { count, bytes } })
    }

    /// Decodes the rows ahead of [`Self::each`], which has to take them as the same type.
    pub(super) fn decoded<T: DeserializeOwned + Send + 'static>(self) -> Result<Self, ReadError> {
        let Rows::Bytes { count, .. } = self.rows else { return Ok(self) };
        let kind = self.kind;

        let mut rows = Vec::with_capacity((count as usize).min(RESERVED_ROWS));
        self.every(|row: T| rows.push(row))?;
        Ok(Self { kind, rows: Rows::Decoded(Box::new(rows)) })
    }

    /// As [`Self::decoded`], with a function that takes one row from the beginning of some bytes.
    pub(super) fn decoded_by<T: Send + 'static>(
        self,
        mut next_row: impl FnMut(&mut &[u8]) -> Result<T, msgpack::Error>,
    ) -> Result<Self, ReadError> {
        let Rows::Bytes { count, bytes } = &self.rows else { return Ok(self) };
        let mut rows = Vec::with_capacity((*count as usize).min(RESERVED_ROWS));
        let mut rest = bytes.as_slice();
        for _ in 0..*count {
            rows.push(next_row(&mut rest)?);
        }
        if !rest.is_empty() {
            return Err(ReadError::Trailing);
        }
        Ok(Self { kind: self.kind, rows: Rows::Decoded(Box::new(rows)) })
    }

    /// The rows that were decoded ahead as this type; none if they were not.
    pub(super) fn ahead<T: 'static>(&self) -> &[T] {
        match &self.rows {
            Rows::Decoded(rows) => rows.downcast_ref::<Vec<T>>().map_or(&[][..], Vec::as_slice),
            Rows::Bytes { .. } => &[],
        }
    }

    /// As [`Frame::each`], for rows that can always be taken.
    pub(super) fn every<T: DeserializeOwned + 'static, R>(
        self,
        mut take: impl FnMut(T) -> R,
    ) -> Result<(), ReadError> {
        self.each(|row| {
            take(row);
            Ok(())
        })
    }

    /// Hands over every row; all bytes must belong to one.
    pub(super) fn each<T: DeserializeOwned + 'static>(
        self,
        mut take: impl FnMut(T) -> Result<(), ReadError>,
    ) -> Result<(), ReadError> {
        let (count, bytes) = match self.rows {
            Rows::Bytes { count, bytes } => (count, bytes),
            Rows::Decoded(rows) => {
                let rows = rows.downcast::<Vec<T>>().expect("rows are taken as what they were decoded as");
                return rows.into_iter().try_for_each(take);
            }
        };

        let mut reader = msgpack::Reader::new(&bytes);
        for _ in 0..count {
            take(reader.read()?)?;
        }
        if reader.has_trailing_bytes() { Err(ReadError::Trailing) } else { Ok(()) }
    }
}
