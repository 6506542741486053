//! Direct reading of a local daemon's `json-file` log.
//!
//! The daemon's own follower loses the files that are rotated away before it gets to them. Here each file is opened as it
//! appears, and so stays readable after the daemon has removed it.
//!
//! Limits: a file that comes and goes between two scans is missed; no scan is made while [`MAX_FILES`] wait to be read.

use std::collections::VecDeque;
use std::fs::{self, File};
use std::io::{self, BufRead, BufReader, Read, Seek};
use std::sync::Arc;
use std::time::Duration;

use files::if_present;
use jiff::Timestamp;
use os::fs::identity;
use parking_lot::Mutex;
use serde::Deserialize;
use serde_json::Value;
use tokio::task::JoinSet;

/// Less than the daemon takes to fill a file of the default size.
pub(crate) const SCAN_EVERY: Duration = Duration::from_millis(100);
const MAX_FILES: usize = 64;
/// Far more than a message of 16 KiB takes with escapes and labels.
const MAX_LINE: usize = 1 << 20;
/// Lines that one call of [`JsonLog::read`] takes.
const BATCH: usize = 256;

/// A message of the log.
#[derive(Deserialize)]
pub(crate) struct Entry {
    #[serde(default)]
    pub(crate) log: String,
    stream: String,
    time: String,
}

impl Entry {
    pub(crate) fn is_stderr(&self) -> bool {
        self.stream == "stderr"
    }

    pub(crate) fn time_ns(&self) -> Option<u64> {
        u64::try_from(self.time.parse::<Timestamp>().ok()?.as_nanosecond()).ok()
    }
}

/// The result of one read.
pub(crate) enum Progress {
    Entries(Vec<Entry>),
    /// Files may be missing at this place.
    Gap,
    /// Everything that the daemon has written so far was read.
    CaughtUp,
}

/// The open files that the reader has not reached.
struct Backlog {
    path: String,
    /// The number of files that the daemon keeps.
    kept: usize,
    /// Identity of the newest file found. It is open, here or in the reader, so no other file can get the same.
    newest: Option<(u64, u64)>,
    /// Oldest first, each with whether files may be missing before it.
    files: VecDeque<(File, bool)>,
}

impl Backlog {
    /// Opens the files that have appeared since the last scan.
    fn scan(&mut self) -> io::Result<()> {
        let current = self.current()?;
        if current.is_none() || current == self.newest || self.files.len() >= MAX_FILES {
            return Ok(());
        }

        // In the direction in which a rotation moves files, so that one may be met twice but is never passed.
        let mut found: Vec<(File, (u64, u64))> = Vec::new();
        let mut has_gap = self.newest.is_some();
        for age in 0..self.kept {
            let path = if age == 0 { self.path.clone() } else { format!("{}.{age}", self.path) };
            let Some(file) = if_present(File::open(path))? else { continue };
            let id = identity(&file.metadata()?);
            if Some(id) == self.newest {
                has_gap = false;
                break;
            }
            if found.iter().all(|(_, other)| *other != id) {
                found.push((file, id));
            }
        }

        // After a rotation in the meantime their order is unknown, and the next scan tries again.
        let first = found.first().map(|(_, id)| *id);
        if first == current && self.current()? == current {
            self.newest = current;
            self.files.extend(found.into_iter().rev().map(|(file, _)| (file, std::mem::take(&mut has_gap))));
        }
        Ok(())
    }

    /// Returns the identity of the file that the daemon writes to.
    fn current(&self) -> io::Result<Option<(u64, u64)>> {
        Ok(if_present(fs::metadata(&self.path))?.as_ref().map(identity))
    }
}

/// A container's log, read from its oldest file on.
pub(crate) struct JsonLog {
    backlog: Arc<Mutex<Backlog>>,
    file: BufReader<File>,
    /// The start of a line whose end is not written yet.
    line: Vec<u8>,
    /// Whether it had as many files as the daemon keeps when it was opened, so that older ones may be gone.
    pub(crate) may_lack_start: bool,
}

impl JsonLog {
    /// Opens the log of an inspected container; `None` unless it is readable and rotated by renaming alone.
    pub(crate) fn open(container: &Value) -> Option<Self> {
        let logging = &container["HostConfig"]["LogConfig"];
        let kept: usize = logging["Config"]["max-file"].as_str()?.parse().ok()?;
        let is_plain = logging["Config"]["compress"].as_str().is_none_or(|value| value == "false");
        if logging["Type"] != "json-file" || !is_plain || !(2..=MAX_FILES).contains(&kept) {
            return None;
        }

        let path = container["LogPath"].as_str()?.to_owned();
        let mut backlog = Backlog { path, kept, newest: None, files: VecDeque::new() };
        backlog.scan().ok()?;
        let may_lack_start = backlog.files.len() == kept;
        let (file, _) = backlog.files.pop_front()?;
        Some(Self {
            backlog: Arc::new(Mutex::new(backlog)),
            file: BufReader::new(file),
            line: Vec::new(),
            may_lack_start,
        })
    }

    /// Scans for new files until the result is dropped, also while the reader waits for a slow disk.
    pub(crate) fn spawn_scanner(&self) -> JoinSet<()> {
        let backlog = Arc::clone(&self.backlog);
        let mut scanner = JoinSet::new();
        scanner.spawn(async move {
            loop {
                tokio::time::sleep(SCAN_EVERY).await;
                // The reader reports an error that lasts.
                let _ = backlog.lock().scan();
            }
        });
        scanner
    }

    /// Reads on. Damaged lines, such as a full disk leaves, are skipped.
    pub(crate) fn read(&mut self) -> io::Result<Progress> {
        self.backlog.lock().scan()?;
        // Asked before reading: the daemon may add to a file until it makes the next.
        let is_complete = !self.backlog.lock().files.is_empty();
        if !self.file.fill_buf()?.is_empty() {
            return self.read_entries().map(Progress::Entries);
        }

        let next = if is_complete { self.backlog.lock().files.pop_front() } else { None };
        let has_gap = if let Some((file, has_gap)) = next {
            self.file = BufReader::new(file);
            has_gap
        } else if self.file.stream_position()? > self.file.get_ref().metadata()?.len() {
            // Somebody has emptied it, as logrotate does.
            self.file.rewind()?;
            true
        } else {
            return Ok(Progress::CaughtUp);
        };
        self.line.clear();
        Ok(if has_gap { Progress::Gap } else { Progress::Entries(Vec::new()) })
    }

    fn read_entries(&mut self) -> io::Result<Vec<Entry>> {
        let mut entries = Vec::new();
        for _ in 0..BATCH {
            self.file.by_ref().take(MAX_LINE as u64).read_until(b'\n', &mut self.line)?;
            if !self.line.ends_with(b"\n") && self.line.len() < MAX_LINE {
                break;
            }
            entries.extend(serde_json::from_slice::<Entry>(&self.line).ok());
            self.line.clear();
        }
        Ok(entries)
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use serde_json::json;

    use super::*;

    fn line(text: &str) -> String {
        format!("{}\n", json!({ "log": text, "stream": "stdout", "time": "2026-12-17T14:52:14.8Z" }))
    }

    fn open(dir: &Path, content: &str) -> JsonLog {
        fs::write(dir.join("log"), content).expect("file");
        let logging = json!({ "Type": "json-file", "Config": { "max-file": "2" } });
        JsonLog::open(&json!({ "LogPath": dir.join("log"), "HostConfig": { "LogConfig": logging } }))
            .expect("log")
    }

    fn rotate(dir: &Path, text: &str) {
        fs::rename(dir.join("log"), dir.join("log.1")).expect("rotation");
        fs::write(dir.join("log"), line(text)).expect("file");
    }

    fn rest(log: &mut JsonLog) -> String {
        let mut text = String::new();
        loop {
            match log.read().expect("read") {
                Progress::Entries(entries) => text.extend(entries.into_iter().map(|entry| entry.log)),
                Progress::Gap => text.push('?'),
                Progress::CaughtUp => return text,
            }
        }
    }

    #[test]
    fn a_log_that_is_full_when_it_is_opened_may_lack_its_start() {
        let dir = tempfile::tempdir().expect("directory");
        assert!(!open(dir.path(), &line("a")).may_lack_start);
        rotate(dir.path(), "b");
        assert!(open(dir.path(), &line("b")).may_lack_start);
    }

    #[test]
    fn files_that_the_daemon_has_removed_are_read_unless_no_scan_saw_them() {
        let dir = tempfile::tempdir().expect("directory");
        let mut log = open(dir.path(), &line("a"));
        for text in ["b", "c", "d", "e"] {
            rotate(dir.path(), text);
            log.backlog.lock().scan().expect("scan");
        }
        assert_eq!(rest(&mut log), "abcde");

        for text in ["f", "g", "h"] {
            rotate(dir.path(), text);
        }
        assert_eq!(rest(&mut log), "?gh");
    }

    #[test]
    fn reading_survives_damage_half_lines_and_truncation() {
        let dir = tempfile::tempdir().expect("directory");
        let whole = format!("damaged\n{}{}", line("a"), line("b"));
        let mut log = open(dir.path(), &whole[..whole.len() - 9]);
        assert_eq!(rest(&mut log), "a");
        for (content, expected) in [(whole, "b"), (line("c"), "?c")] {
            fs::write(dir.path().join("log"), content).expect("file");
            assert_eq!(rest(&mut log), expected);
        }
    }
}
