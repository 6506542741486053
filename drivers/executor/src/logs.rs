//! Log pipes and rotating log files of one task.
//!
//! A task is never held up for ever: what cannot be written (disk full, directory gone) is counted and dropped.
//! Files are opened beneath the log directory without following links, because a task may write there too. Bytes
//! are kept whole and in order: a file ends at the first line break near its size, or else at that size.

use std::fs::File;
use std::io::{self, Write};
use std::os::fd::{AsFd, BorrowedFd, OwnedFd};
use std::os::unix::fs::FileExt as _;
use std::path::Path;
use std::sync::Arc;

use rustix::io::Errno;
use sandbox::beneath::{Links, Root};

const BUFFER: usize = 16 << 10;
/// Reads per wake-up of one stream, so that a flood on one does not starve requests and the other.
const READS: usize = 16;
/// Names looked at in a log directory.
const MAX_NAMES: usize = 100_000;
/// Lines up to this length are never split between two files, which would garble them for log shippers.
const MAX_WHOLE_LINE: u64 = 32 << 10;

/// One stream: the read end of a pipe, and the files that it fills.
#[derive(Debug)]
pub(crate) struct Stream {
    pipe: Option<OwnedFd>,
    files: RotatingFiles,
}

impl Stream {
    /// Opens a stream; returns it with the write end for the task.
    pub(crate) fn open(files: RotatingFiles) -> io::Result<(Self, OwnedFd)> {
        let (read, write) = sandbox::streams::pipe()?;
        rustix::io::ioctl_fionbio(&read, true)?;
        Ok((Self { pipe: Some(read), files }, write))
    }

    /// Returns the descriptor to poll, until the pipe is at its end.
    pub(crate) fn fd(&self) -> Option<BorrowedFd<'_>> {
        self.pipe.as_ref().map(AsFd::as_fd)
    }

    /// Moves what the pipe holds now into the files.
    pub(crate) fn drain(&mut self) {
        let mut buffer = [0_u8; BUFFER];
        for _ in 0..READS {
            let Some(pipe) = &self.pipe else { return };
            match rustix::io::read(pipe, &mut buffer) {
                Ok(0) => self.pipe = None,
                Ok(read) => self.files.append(&buffer[..read]),
                Err(Errno::AGAIN) => return,
                Err(Errno::INTR) => {}
                Err(_) => self.pipe = None,
            }
        }
    }

    /// Returns the bytes that could not be written.
    pub(crate) fn lost(&self) -> u64 {
        self.files.lost
    }
}

/// The files `<prefix>.<index>` of one stream: a bounded number, each of a bounded size.
#[derive(Debug)]
pub struct RotatingFiles {
    dir: Arc<Root>,
    prefix: String,
    max_files: u64,
    max_bytes: u64,
    index: u64,
    file: Option<File>,
    size: u64,
    /// Whether the next byte goes to a new file.
    is_full: bool,
    lost: u64,
}

impl RotatingFiles {
    /// Continues after the newest file that is there; older ones beyond the bound are removed.
    ///
    /// # Errors
    /// When the directory cannot be opened, or something else than a file is in the newest one's place.
    pub fn open(dir: &Path, prefix: &str, max_files: u32, max_bytes: u64) -> io::Result<Self> {
        let dir = Arc::new(Root::open(dir)?);
        let names = dir.names(MAX_NAMES)?;
        Self::among(dir, &names, prefix, max_files, max_bytes)
    }

    /// As [`RotatingFiles::open`] for both streams of a task, with one look at their directory.
    pub(crate) fn open_both(
        dir: &Path,
        [stdout, stderr]: [&str; 2],
        max_files: u32,
        max_bytes: u64,
    ) -> io::Result<[Self; 2]> {
        let dir = Arc::new(Root::open(dir)?);
        let names = dir.names(MAX_NAMES)?;
        let open = |prefix: &str| Self::among(Arc::clone(&dir), &names, prefix, max_files, max_bytes);
        Ok([open(stdout)?, open(stderr)?])
    }

    fn among(
        dir: Arc<Root>,
        names: &[String],
        prefix: &str,
        max_files: u32,
        max_bytes: u64,
    ) -> io::Result<Self> {
        let mut indexes: Vec<u64> = names.iter().filter_map(|name| index_of(name, prefix)).collect();
        indexes.sort_unstable();
        let mut files = Self {
            dir,
            prefix: prefix.to_owned(),
            max_files: u64::from(max_files.max(1)),
            max_bytes: max_bytes.max(1),
            index: indexes.last().copied().unwrap_or(0),
            file: None,
            size: 0,
            is_full: false,
            lost: 0,
        };
        // The first file exists as soon as the task runs, so that a reader finds it.
        files.open_current()?;
        let keep_from = (files.index + 1).saturating_sub(files.max_files);
        for index in indexes.into_iter().filter(|index| *index < keep_from) {
            // A file that cannot be removed only costs space.
            let _ = files.dir.remove_file(&files.name(index));
        }
        Ok(files)
    }

    /// Returns the position of the next byte in the stream, in which every full file counts with the maximum size.
    #[must_use]
    pub fn position(&self) -> u64 {
        self.position_of(if self.is_full { self.size.max(self.max_bytes) } else { self.size })
    }

    fn position_of(&self, offset: u64) -> u64 {
        self.index.saturating_mul(self.max_bytes).saturating_add(offset)
    }

    /// Appends `bytes`, which belong at `position`, except for those that the files already have. Returns the position after them.
    pub fn append_at(&mut self, mut position: u64, mut bytes: &[u8]) -> u64 {
        let end = self.position_of(self.size);
        while position < end && !bytes.is_empty() {
            let present = usize::try_from(end - position).unwrap_or(usize::MAX).min(bytes.len());
            let offset = position % self.max_bytes;
            let (length, fills) = self.fit(offset, &bytes[..present]);
            position = position.saturating_add(if fills { self.max_bytes - offset } else { length as u64 });
            bytes = &bytes[length..];
        }
        if bytes.is_empty() {
            return position;
        }

        self.append(bytes);
        self.position()
    }

    /// Returns the bytes that could not be written.
    #[must_use]
    pub fn lost(&self) -> u64 {
        self.lost
    }

    /// Appends bytes, going on to new files as they fill.
    pub fn append(&mut self, mut bytes: &[u8]) {
        while !bytes.is_empty() {
            match self.append_some(bytes) {
                Ok(written) => bytes = &bytes[written..],
                Err(_) => {
                    self.lost = self.lost.saturating_add(bytes.len() as u64);
                    // Tried again with the next output: the disk may have room then.
                    self.file = None;
                    return;
                }
            }
        }
    }

    fn append_some(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.file.is_none() {
            self.open_current()?;
        }
        if self.is_full {
            self.rotate()?;
        }
        let (length, fills) = self.fit(self.size, bytes);
        let file = self.file.as_mut().ok_or(io::ErrorKind::NotFound)?;
        let written = file.write(&bytes[..length])?;
        if written == 0 {
            return Err(io::ErrorKind::WriteZero.into());
        }
        self.size += written as u64;
        self.is_full = fills && written == length;
        Ok(written)
    }

    /// Returns how many of `bytes` go into a file of `size`, and whether they end it.
    fn fit(&self, size: u64, bytes: &[u8]) -> (usize, bool) {
        let distance = |offset: u64| usize::try_from(offset.saturating_sub(size)).unwrap_or(usize::MAX);
        let room = distance(self.max_bytes);
        let length = bytes.len().min(room);

        let line_break = (distance(self.last_line_start())..length).find(|at| bytes[*at] == b'\n');
        line_break.map_or((length, length == room), |at| (at + 1, true))
    }

    /// Returns the offset from which on a line break ends a file.
    fn last_line_start(&self) -> u64 {
        self.max_bytes - MAX_WHOLE_LINE.min(self.max_bytes / 8)
    }

    fn ends_with_line_break(&self) -> bool {
        let file = self.dir.open_file(Path::new(&self.name(self.index)), Links::Refused);
        let mut last = [0];
        file.and_then(|file| file.read_exact_at(&mut last, self.size.saturating_sub(1))).is_ok()
            && last == *b"\n"
    }

    fn rotate(&mut self) -> io::Result<()> {
        self.index += 1;
        self.open_current()?;
        if let Some(oldest) = self.index.checked_sub(self.max_files) {
            let _ = self.dir.remove_file(&self.name(oldest));
        }
        Ok(())
    }

    fn open_current(&mut self) -> io::Result<()> {
        let file = self.dir.append_file(Path::new(&self.name(self.index)), 0o644)?;
        self.size = file.metadata()?.len();
        self.is_full = self.size >= self.max_bytes
            || (self.size > self.last_line_start() && self.ends_with_line_break());
        self.file = Some(file);
        Ok(())
    }

    fn name(&self, index: u64) -> String {
        format!("{}.{index}", self.prefix)
    }
}

fn index_of(name: &str, prefix: &str) -> Option<u64> {
    name.strip_prefix(prefix)?.strip_prefix('.')?.parse().ok()
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    fn contents(dir: &Path) -> String {
        let mut names: Vec<_> =
            fs::read_dir(dir).expect("directory").map(|e| e.expect("entry").file_name()).collect();
        names.sort();
        let text = |name| fs::read_to_string(dir.join(name)).expect("text");
        names.iter().map(|name| format!("{}={} ", name.to_string_lossy(), text(name))).collect()
    }

    #[test]
    fn files_are_filled_to_the_byte_and_the_oldest_go() {
        let dir = tempfile::tempdir().expect("directory");
        let mut files = RotatingFiles::open(dir.path(), "web.stdout", 2, 4).expect("files");
        assert_eq!(contents(dir.path()), "web.stdout.0= ");
        files.append(b"abcdefg");
        assert_eq!(contents(dir.path()), "web.stdout.0=abcd web.stdout.1=efg ");
        files.append(b"hijkl");
        assert_eq!(contents(dir.path()), "web.stdout.1=efgh web.stdout.2=ijkl ");
        assert_eq!((files.lost(), files.position()), (0, 12));
    }

    #[test]
    fn a_file_ends_at_a_line_break_near_its_size() {
        let dir = tempfile::tempdir().expect("directory");
        let open = || RotatingFiles::open(dir.path(), "a", 5, 16).expect("files");
        open().append(b"one\n1234567890\ntwo\n1234567890\n");
        open().append(b"three");
        assert_eq!(contents(dir.path()), "a.0=one\n1234567890\n a.1=two\n1234567890\n a.2=three ");
    }

    #[test]
    fn a_later_start_continues_the_newest_file_and_keeps_the_bound() {
        let dir = tempfile::tempdir().expect("directory");
        for index in [0, 1, 9, 10] {
            fs::write(dir.path().join(format!("a.stdout.{index}")), "x").expect("file");
        }
        fs::write(dir.path().join("a.stdout.txt"), "other").expect("file");
        let mut files = RotatingFiles::open(dir.path(), "a.stdout", 2, 3).expect("files");
        files.append(b"yy");
        assert_eq!(contents(dir.path()), "a.stdout.10=xyy a.stdout.9=x a.stdout.txt=other ");
    }

    #[test]
    fn each_of_two_streams_continues_its_own_files() {
        let dir = tempfile::tempdir().expect("directory");
        fs::write(dir.path().join("a.stderr.4"), "x").expect("file");
        let [mut stdout, mut stderr] =
            RotatingFiles::open_both(dir.path(), ["a.stdout", "a.stderr"], 2, 9).expect("files");
        stdout.append(b"out");
        stderr.append(b"err");
        assert_eq!(contents(dir.path()), "a.stderr.4=xerr a.stdout.0=out ");
    }

    #[test]
    fn a_link_in_the_place_of_a_log_file_is_not_followed() {
        let outer = tempfile::tempdir().expect("directory");
        let logs = outer.path().join("logs");
        fs::create_dir(&logs).expect("directory");
        std::os::unix::fs::symlink("../victim", logs.join("a.stdout.1")).expect("link");
        assert!(RotatingFiles::open(&logs, "a.stdout", 5, 3).is_err());
        fs::remove_file(logs.join("a.stdout.1")).expect("remove");
        let mut files = RotatingFiles::open(&logs, "a.stdout", 5, 3).expect("files");
        std::os::unix::fs::symlink("../victim", logs.join("a.stdout.1")).expect("link");
        files.append(b"abcdef");
        assert!(!outer.path().join("victim").exists());
        assert_eq!(files.lost, 3);
    }

    #[test]
    fn output_goes_on_when_the_directory_comes_back_short() {
        let dir = tempfile::tempdir().expect("directory");
        let mut files = RotatingFiles::open(dir.path(), "a", 5, 1 << 20).expect("files");
        let (mut stream, write) = {
            files.append(b"one ");
            Stream::open(files).expect("stream")
        };
        rustix::io::write(&write, b"two").expect("write");
        stream.drain();
        assert!(stream.fd().is_some());
        drop(write);
        stream.drain();
        assert!(stream.fd().is_none());
        assert_eq!((contents(dir.path()).as_str(), stream.lost()), ("a.0=one two ", 0));
    }
}
