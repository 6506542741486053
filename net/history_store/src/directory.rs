//! The files of the history: appending to the open segment, sealing it, filling holes, and deleting the oldest.

use std::fs::{self, DirBuilder, File};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};

use history::{Record, fold_repeats};
use model::{DateTrust, Nanos, Timestamp};
use os::fs::{DirBuilderExt as _, OpenOptionsExt as _};

use crate::segment::{Segment, Span};
use crate::{Retention, frame};

/// The size at which a segment is sealed, unless the whole history is to be smaller than eight of them.
const SEGMENT_BYTES: u64 = 1 << 20;
/// The history does not grow into the last of a disk, which the log needs.
const RESERVED_BYTES: u64 = 512 << 20;
/// A quiet cluster seals a segment after this part of the age, so that it can be deleted on time.
const SEGMENTS_PER_AGE: i64 = 30;

#[derive(Debug)]
pub(crate) struct Directory {
    path: PathBuf,
    retention: Retention,
    /// In the order of their spans.
    pub(crate) sealed: Vec<Segment>,
    pub(crate) open: Segment,
    /// The time of the first record in the open segment.
    opened: Timestamp,
    /// An estimate of the bytes in the open segment that may be repeats.
    foldable_bytes: u64,
}

impl Directory {
    /// Reads the names of the segments, and seals the one that an earlier server has left open.
    pub(crate) fn open(path: &Path, retention: Retention) -> io::Result<Self> {
        DirBuilder::new().recursive(true).mode(0o700).create(path)?;
        let mut sealed = Vec::new();
        for entry in fs::read_dir(path)?.collect::<io::Result<Vec<_>>>()? {
            let name = entry.file_name().to_string_lossy().into_owned();
            if let Some(segment) = Segment::from_sealed_name(&name, entry.metadata()?.len()) {
                sealed.push(segment);
            } else if let Some(after) = name.strip_suffix(".open").and_then(|after| after.parse().ok()) {
                sealed.extend(recover(&entry.path(), after)?);
            }
        }

        sealed.sort_by_key(|segment| (segment.span.after, segment.span.through));
        let through = sealed.iter().map(|segment| segment.span.through).max().unwrap_or(0);
        let open = Segment::empty(Span { after: through, through });
        Ok(Self {
            path: path.to_owned(),
            retention,
            sealed,
            open,
            opened: Timestamp::NEVER,
            foldable_bytes: 0,
        })
    }

    /// Adds the records of whole entries. Those of entries that it has seen before, as after a restart, are dropped.
    pub(crate) fn append(&mut self, mut records: Vec<Record>) -> io::Result<()> {
        records.retain(|record| record.position.0 > self.open.span.through);
        let (Some(first), Some(last)) = (records.first(), records.last()) else { return Ok(()) };
        let bytes = frame::encode(&records);

        if let Err(error) = self.write_open(&bytes) {
            // Another server may have been luckier.
            self.skip_to(last.position.0).and(Err(error))?;
        }
        if self.open.bytes == 0 {
            (self.opened, self.foldable_bytes) = (first.time, 0);
        }
        let foldable = records.iter().filter(|record| record.can_fold()).count();
        self.foldable_bytes += (bytes.len() / records.len() * foldable) as u64;
        self.open.bytes += bytes.len() as u64;
        (self.open.span.through, self.open.last_time) = (last.position.0, last.time);

        if self.open.bytes >= self.segment_bytes() { self.fold_or_seal() } else { Ok(()) }
    }

    fn write_open(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.make_room(bytes.len() as u64)?;
        let mut file = File::options().create(true).append(true).mode(0o600).open(self.open_path())?;
        file.write_all(bytes).inspect_err(|_| drop(file.set_len(self.open.bytes)))
    }

    /// Folds the repeats of the open segment, which stays open if that frees half of it.
    fn fold_or_seal(&mut self) -> io::Result<()> {
        // Reading a segment back costs more than writing it did, and a burst of placements has nothing to gain.
        if self.foldable_bytes < self.open.bytes / 4 {
            return self.seal();
        }

        let records = frame::decode_all(&fs::read(self.open_path())?);
        let count = records.len();
        let folded = fold_repeats(records);
        if folded.len() < count {
            let bytes = frame::encode(&folded);
            files::write_atomic(&self.open_path(), &bytes, 0o600)?;
            self.open.bytes = bytes.len() as u64;
        }
        if self.open.bytes > self.segment_bytes() / 2 { self.seal() } else { Ok(()) }
    }

    /// Begins a new segment. If the old one cannot be sealed, it becomes a hole.
    fn seal(&mut self) -> io::Result<()> {
        let (path, through) = (self.open_path(), self.open.span.through);
        let segment = std::mem::replace(&mut self.open, Segment::empty(Span { after: through, through }));
        if segment.span.is_empty() {
            return files::remove(&path);
        }

        let sealed = File::open(&path).and_then(|file| file.sync_data());
        sealed
            .and_then(|()| fs::rename(&path, self.path_of(&segment)))
            .inspect_err(|_| drop(files::remove(&path)))?;
        self.sealed.push(segment);
        Ok(())
    }

    /// Notes that the entries up to `index` will not come, and leaves a hole for those that it has not seen.
    pub(crate) fn skip_to(&mut self, index: u64) -> io::Result<()> {
        if index <= self.open.span.through {
            return Ok(());
        }
        let sealed = self.seal();
        self.open.span = Span { after: index, through: index };
        sealed
    }

    /// Returns the spans that it lacks, the newest first.
    pub(crate) fn holes(&self) -> Vec<Span> {
        let (mut holes, mut after) = (Vec::new(), 0);
        for segment in self.sealed.iter().chain([&self.open]) {
            holes.extend(Some(Span { after, through: segment.span.after }).filter(|hole| !hole.is_empty()));
            after = after.max(segment.span.through);
        }
        holes.reverse();
        holes
    }

    /// Stores another server's records of a span, as far as that is a hole here.
    pub(crate) fn fill(&mut self, span: Span, mut records: Vec<Record>) -> io::Result<()> {
        let Some(span) = self.holes().into_iter().find_map(|hole| hole.overlap(span)) else { return Ok(()) };
        records.retain(|record| span.contains(record.position.0));
        let bytes = frame::encode(&records);
        let last_time = records.last().map_or(Timestamp::NEVER, |record| record.time);
        let segment = Segment { span, last_time, bytes: bytes.len() as u64 };

        // Only older records make room for these. Where that is not enough, the history ends here.
        let is_older = |other: &&Segment| other.span.through <= span.after;
        let older: u64 = self.sealed.iter().filter(is_older).map(|other| other.bytes).sum();
        if self.bytes() - older + segment.bytes > self.limit() {
            return self.forget_through(span.through);
        }

        self.make_room(segment.bytes)?;
        if span.through > self.forgotten() {
            files::write_atomic(&self.path_of(&segment), &bytes, 0o600)?;
            self.sealed.insert(self.sealed.partition_point(|other| other.span.after < span.after), segment);
        }
        Ok(())
    }

    /// Deletes what is too old or too much.
    pub(crate) fn expire(&mut self, now: Timestamp, trust: DateTrust) -> io::Result<()> {
        if self.open.bytes > 0
            && now.distance(self.opened) > Nanos(self.retention.max_age.0 / SEGMENTS_PER_AGE)
        {
            self.seal()?;
        }

        // Segments that a wrong clock has dated ahead go with their neighbours, and one that it has dated back takes none along.
        let max_age = self.retention.max_age;
        let dated = self.sealed.iter().filter(|segment| segment.bytes > 0 && segment.last_time <= now);
        let newest_old = dated.take_while(|segment| now.since(segment.last_time) > max_age).last();
        if let Some(newest) = newest_old.filter(|_| trust.earliest_end(max_age) <= now) {
            self.forget_through(newest.span.through)?;
        }
        self.make_room(0)
    }

    fn make_room(&mut self, wanted: u64) -> io::Result<()> {
        let limit = self.limit();
        if wanted > limit {
            return Err(io::Error::new(
                io::ErrorKind::FileTooLarge,
                "these records alone are more than it may keep",
            ));
        }

        while self.bytes() + wanted > limit {
            match self.sealed.iter().find(|segment| segment.bytes > 0) {
                Some(oldest) => self.forget_through(oldest.span.through)?,
                None => self.seal()?,
            }
        }
        Ok(())
    }

    /// Replaces everything up to an index by one empty segment, so that it does not count as a hole.
    fn forget_through(&mut self, through: u64) -> io::Result<()> {
        let count = self.sealed.partition_point(|segment| segment.span.through <= through);
        let marker = Segment::empty(Span { after: 0, through });
        for old in self.sealed.splice(..count, [marker]).collect::<Vec<_>>() {
            files::remove(&self.path_of(&old))?;
        }
        File::create(self.path_of(&marker)).map(drop)
    }

    /// The last index of what was deleted.
    fn forgotten(&self) -> u64 {
        let marker = self.sealed.first().filter(|first| first.span.after == 0 && first.bytes == 0);
        marker.map_or(0, |marker| marker.span.through)
    }

    fn limit(&self) -> u64 {
        let free = os::fs::free_bytes(&self.path).unwrap_or(u64::MAX);
        let affordable = self.bytes().saturating_add(free.saturating_sub(RESERVED_BYTES));
        self.retention.max_bytes.min(affordable.max(2 * SEGMENT_BYTES))
    }

    fn segment_bytes(&self) -> u64 {
        SEGMENT_BYTES.min(self.retention.max_bytes / 8)
    }

    fn bytes(&self) -> u64 {
        self.open.bytes + self.sealed.iter().map(|segment| segment.bytes).sum::<u64>()
    }

    pub(crate) fn open_path(&self) -> PathBuf {
        self.path.join(self.open.open_name())
    }

    pub(crate) fn path_of(&self, sealed: &Segment) -> PathBuf {
        self.path.join(sealed.sealed_name())
    }
}

/// Seals a segment that was open. What its end lacks comes again from the log, or from other servers.
fn recover(path: &Path, after: u64) -> io::Result<Option<Segment>> {
    let bytes = fs::read(path)?;
    let mut records = frame::decode_all(&bytes);
    let is_torn = frame::encode(&records).len() != bytes.len();
    let torn_entry = records.last().filter(|_| is_torn).map(|last| last.position.0);
    records.retain(|record| Some(record.position.0) != torn_entry);

    let Some(last) = records.last() else { return files::remove(path).map(|()| None) };
    let bytes = frame::encode(&records);
    let segment = Segment {
        span: Span { after, through: last.position.0 },
        last_time: last.time,
        bytes: bytes.len() as u64,
    };
    if is_torn {
        files::write_atomic(path, &bytes, 0o600)?;
    }
    fs::rename(path, path.with_file_name(segment.sealed_name()))?;
    Ok(Some(segment))
}
