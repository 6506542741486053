//! From the daemon's log into the task's own log files. The log is read directly where that is possible
//! (`json_log.rs`), and otherwise through the API. Both give the same messages, so either resumes the other.
//!
//! Limits: writing blocks for as long as the disk takes for a message of at most 16 KiB; what the daemon's own log drops
//! (40 MB are kept unless the job says otherwise) before it is opened is lost; a daemon whose log cannot be read gives no
//! output.
//!
//! Attaching to the container would lose nothing, but a reader that stalls there blocks the container and even its killing.
//! That stream also has no times, and other bytes than the log, so no reading could resume where it broke off.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use driver::OutputGap;
use executor::RotatingFiles;
use jiff::Timestamp;
use text::with_causes;
use tokio::sync::watch;

use crate::answer::Cut;
use crate::api::{Api, Call, Error};
use crate::daemon::{Daemon, reason, status};
use crate::gaps::Gaps;
use crate::json_log::{JsonLog, Progress, SCAN_EVERY};
use crate::overrun::Overrun;
use crate::position::{Position, Positions, Reader};
use crate::record::{LogFiles, Record, Records};

/// Bytes between two savings of the position: much less than the daemon keeps.
const SAVE_EVERY: u64 = 64 << 10;
/// Pause before a log is read again that ended while its container runs.
const PAUSE: Duration = Duration::from_millis(500);
/// Pause between two checks for dropped output, while the copy is behind.
const CHECK_EVERY: Duration = Duration::from_secs(1);
/// The longest that such a check may hold up the copy.
const CHECK_TIMEOUT: Duration = Duration::from_millis(500);
/// Polls of the files without new output, after which the daemon is asked to announce the next: five seconds.
const IDLE_POLLS: u32 = 50;
/// The longest wait for that, in case the daemon misses it.
const IDLE_TIMEOUT: Duration = Duration::from_secs(30);
/// Output of so many past seconds is announced too: it may have come between the last poll and the request.
const IDLE_OVERLAP_SECS: i64 = 2;
/// Readings of the rest of a log, once the container has ended.
const LAST_TRIES: usize = 10;
/// The daemon's messages are at most so long; a longer line comes in several.
const MESSAGE: usize = 16 << 10;

/// Copies one container's output.
pub(crate) struct Copier {
    daemon: Arc<Daemon>,
    records: Records,
    record: Record,
    stdout: Stream,
    stderr: Stream,
    unsaved: u64,
    overrun: Overrun,
    gaps: Arc<Gaps>,
}

struct Stream {
    files: RotatingFiles,
    reader: Reader,
    /// The position of the next message in the files; an earlier agent may have written beyond it.
    cursor: u64,
    lost: u64,
}

impl Stream {
    fn open(files: &LogFiles, task: &str, stream: &str, position: Position) -> io::Result<Self> {
        let prefix = format!("{task}.{stream}");
        let files = RotatingFiles::open(&files.dir, &prefix, files.max_files, files.max_bytes)?;
        Ok(Self { files, reader: Reader::new(position), cursor: position.bytes, lost: 0 })
    }

    /// Writes a message unless it is there. Returns whether bytes were lost for good.
    fn add(&mut self, time_ns: u64, bytes: &[u8]) -> bool {
        if !self.reader.take(time_ns) {
            return false;
        }
        self.cursor = self.files.append_at(self.cursor, bytes);
        self.reader.reached(self.cursor);
        std::mem::replace(&mut self.lost, self.files.lost()) != self.lost
    }
}

/// Returns the positions at which a new container's output starts; makes the first files.
pub(crate) fn start_of(files: &LogFiles, task: &str) -> io::Result<Positions> {
    let at = |stream: &str| -> io::Result<Position> {
        let prefix = format!("{task}.{stream}");
        let files = RotatingFiles::open(&files.dir, &prefix, files.max_files, files.max_bytes)?;
        Ok(Position::start(files.position()))
    };
    Ok(Positions { stdout: at("stdout")?, stderr: at("stderr")? })
}

impl Copier {
    /// Opens the files of a container; `None` when its output is not wanted.
    pub(crate) fn open(
        daemon: Arc<Daemon>,
        records: Records,
        record: &Record,
        gaps: Arc<Gaps>,
    ) -> io::Result<Option<Self>> {
        let Some(files) = &record.logs else { return Ok(None) };
        let open = |stream, position| Stream::open(files, &record.task.task, stream, position);
        Ok(Some(Self {
            daemon,
            records,
            stdout: open("stdout", record.positions.stdout)?,
            stderr: open("stderr", record.positions.stderr)?,
            record: record.clone(),
            unsaved: 0,
            overrun: Overrun::default(),
            gaps,
        }))
    }

    /// Copies until the container has ended and everything is written.
    pub(crate) async fn run(mut self, mut ended: watch::Receiver<bool>) {
        loop {
            if let Some(log) = open_files(&self.daemon, &self.record.container).await {
                match self.copy_files(log, &mut ended).await {
                    Ok(()) => return self.save(),
                    Err(error) => {
                        tracing::warn!(task = %self.record.task, %error, "cannot read Docker's log files")
                    }
                }
            }
            if *ended.borrow() {
                break;
            }
            tokio::select! {
                copied = self.copy(true) => {
                    if let Err(reason) = copied && self.give_up(&reason) {
                        return;
                    }
                    // A sender that is gone is an ended container, too.
                    let _ = tokio::time::timeout(PAUSE, ended.changed()).await;
                }
                _ = ended.changed() => break,
            }
        }
        for _ in 0..LAST_TRIES {
            match self.copy(false).await {
                Ok(()) => return self.save(),
                Err(reason) if self.give_up(&reason) => return self.save(),
                Err(_) => tokio::time::sleep(PAUSE).await,
            }
        }
        self.gaps.add(OutputGap::Unreadable);
        self.save();
    }

    /// Says why a log cannot be read at all; `false` when a later try may succeed.
    fn give_up(&self, error: &CopyError) -> bool {
        let CopyError { reason, is_final } = error;
        if *is_final {
            tracing::warn!(task = %self.record.task, reason, "the output of the container cannot be read");
            // A logging driver that can never be read is the job's choice.
            if self.positions().newest_ns() > 0 {
                self.gaps.add(OutputGap::Unreadable);
            }
        }
        *is_final
    }

    fn begin_reading(&mut self) {
        for stream in [&mut self.stdout, &mut self.stderr] {
            stream.reader = Reader::new(stream.reader.position());
            stream.cursor = stream.reader.position().bytes;
        }
    }

    /// Copies from the daemon's files until the container has ended and everything is written.
    async fn copy_files(&mut self, mut log: JsonLog, ended: &mut watch::Receiver<bool>) -> io::Result<()> {
        let mut scanner = log.spawn_scanner();
        let mut empty_polls = 0;
        self.begin_reading();
        let mut resumed_at =
            Some(self.positions().newest_ns()).filter(|copied_ns| *copied_ns > 0 || log.may_lack_start);
        loop {
            // A sender that is gone is an ended container, too.
            let has_ended = ended.has_changed().is_err() || *ended.borrow();
            let progress = log.read()?;
            match progress {
                Progress::Entries(entries) => {
                    empty_polls = 0;
                    for entry in entries {
                        let Some(time_ns) = entry.time_ns() else { continue };
                        if resumed_at.take().is_some_and(|copied_ns| copied_ns < time_ns) {
                            self.warn_of_missing_files();
                        }
                        self.add(entry.is_stderr(), time_ns, entry.log.as_bytes());
                    }
                    tokio::task::yield_now().await;
                }
                Progress::Gap => self.warn_of_missing_files(),
                Progress::CaughtUp if has_ended => return Ok(()),
                Progress::CaughtUp if empty_polls >= IDLE_POLLS => {
                    scanner.abort_all();
                    tokio::select! {
                        // Also after a failure, so that a daemon that is away is not asked without a pause.
                        _ = await_output(&self.daemon, &self.record.container) => empty_polls = 0,
                        _ = tokio::time::timeout(IDLE_TIMEOUT, ended.changed()) => {}
                    }
                    scanner = log.spawn_scanner();
                }
                Progress::CaughtUp => {
                    empty_polls += 1;
                    // Either way there may be more to read.
                    let _ = tokio::time::timeout(SCAN_EVERY, ended.changed()).await;
                }
            }
        }
    }

    fn warn_of_missing_files(&self) {
        self.warn_of_loss(
            Timestamp::from_nanosecond(i128::from(self.positions().newest_ns())).unwrap_or_default(),
        );
    }

    /// Reads the daemon's log from the position on: to its end, or for as long as the container runs.
    async fn copy(&mut self, follow: bool) -> Result<(), CopyError> {
        let positions = self.positions();
        self.begin_reading();
        let path = format!(
            "/containers/{}/logs?follow={follow}&stdout=true&stderr=true&timestamps=true&tail=all&since={}",
            self.record.container,
            positions.since()
        );
        let failed = |error: Error| CopyError { reason: reason(&error), is_final: status(&error).is_some() };
        let later = |reason| CopyError { reason, is_final: false };
        let connection = self.daemon.connect().await.map_err(|error| later(error.to_string()))?;
        let mut log = connection.api.open(Call::new("GET", &path)).await.map_err(failed)?;
        self.overrun.note(positions.newest_ns(), Timestamp::now());
        if self.overrun.needs_check() {
            self.warn_of_gap(&connection.api).await;
        }

        let mut checks = tokio::time::interval(CHECK_EVERY);
        loop {
            tokio::select! {
                message = log.message(Cut::By(message_end)) => {
                    let Some(message) = message.map_err(failed)? else { return Ok(()) };
                    if let Some((time_ns, bytes)) = stamped(&message.bytes) { self.add(message.of_errors, time_ns, bytes); }
                    let copied_ns = self.positions().newest_ns();
                    self.overrun.note(copied_ns, Timestamp::now());
                }
                _ = checks.tick(), if follow && self.overrun.needs_check() => {
                    self.warn_of_gap(&connection.api).await;
                    checks.reset();
                }
            }
        }
    }

    /// Warns if the daemon's log has overrun the copy. A mark in the task's files would upset the positions in them.
    async fn warn_of_gap(&mut self, api: &Api) {
        let oldest = tokio::time::timeout(CHECK_TIMEOUT, oldest_time(api, &self.record.container)).await;
        if let Some(after) = self.overrun.check(oldest.ok().flatten()) {
            self.warn_of_loss(after);
        }
    }

    fn warn_of_loss(&self, after: Timestamp) {
        self.gaps.add(OutputGap::Overrun);
        tracing::warn!(task = %self.record.task, %after, "output may be lost or repeated: raise max-size in Docker's logging");
    }

    fn add(&mut self, of_errors: bool, time_ns: u64, bytes: &[u8]) {
        // Without a saved position, the next agent could not tell that the log has moved past it.
        let is_first = self.positions().newest_ns() == 0;
        let stream = if of_errors { &mut self.stderr } else { &mut self.stdout };
        let lost = stream.add(time_ns, bytes);
        self.unsaved += bytes.len() as u64;
        if lost {
            self.gaps.add(OutputGap::Unwritable);
        }
        if lost || (is_first && self.positions().newest_ns() > 0) || self.unsaved >= SAVE_EVERY {
            self.save();
        }
    }

    fn positions(&self) -> Positions {
        Positions { stdout: self.stdout.reader.position(), stderr: self.stderr.reader.position() }
    }

    fn save(&mut self) {
        self.unsaved = 0;
        self.record.positions = self.positions();
        if let Err(error) = self.records.checkpoint(&self.record) {
            tracing::warn!(task = %self.record.task, error = with_causes(&error), "cannot save the position in the output");
        }
    }
}

/// An error that kept a log from being read to its end.
struct CopyError {
    reason: String,
    is_final: bool,
}

/// Opens the files of a container's log, if they can be read directly. Podman's `json-file` is another format.
async fn open_files(daemon: &Daemon, container: &str) -> Option<JsonLog> {
    let connection = daemon.connect().await.ok()?;
    if !daemon.is_local() || connection.libpod.is_some() {
        return None;
    }
    JsonLog::open(&connection.inspect(container).await.ok()?)
}

/// Waits until a container writes something; `None` if the daemon cannot tell.
async fn await_output(daemon: &Daemon, container: &str) -> Option<()> {
    let since = Timestamp::now().as_second() - IDLE_OVERLAP_SECS;
    let path = format!(
        "/containers/{container}/logs?follow=true&stdout=true&stderr=true&timestamps=true&tail=1&since={since}"
    );
    let connection = daemon.connect().await.ok()?;
    let mut log = connection.api.open(Call::new("GET", &path)).await.ok()?;
    log.message(Cut::By(message_end)).await.ok()?.map(drop)
}

/// Returns the time of the first message that the daemon still has of a container.
async fn oldest_time(api: &Api, container: &str) -> Option<u64> {
    let path = format!("/containers/{container}/logs?stdout=true&stderr=true&timestamps=true&tail=all");
    let mut log = api.open(Call::new("GET", &path)).await.ok()?;
    let first = log.message(Cut::By(message_end)).await.ok()??;
    stamped(&first.bytes).map(|(time_ns, _)| time_ns)
}

/// Returns where the first message in a terminal's log ends: with its line, or, once it is full, before the time of the next.
///
/// That time is searched for, since a full message grows where the daemon replaces bytes that are no UTF-8, such as the half
/// of a character at its end.
fn message_end(log: &[u8]) -> Option<usize> {
    let line_end = log.iter().position(|byte| *byte == b'\n').map(|at| at + 1);
    let line = &log[..line_end.unwrap_or(log.len())];
    if line.len() <= MESSAGE {
        return line_end;
    }
    let full = MESSAGE + stamped(line).map_or(0, |(_, text)| line.len() - text.len());
    (full..line.len()).find(|at| stamped(&line[*at..]).is_some()).or(line_end)
}

/// Reads the time in front of a message, in nanoseconds since the epoch.
fn stamped(text: &[u8]) -> Option<(u64, &[u8])> {
    let end = text.iter().take(40).position(|byte| *byte == b' ')?;
    let time: Timestamp = std::str::from_utf8(&text[..end]).ok()?.parse().ok()?;
    Some((u64::try_from(time.as_nanosecond()).ok()?, &text[end + 1..]))
}

#[cfg(test)]
mod tests {
    use tokio::io::AsyncWriteExt;
    use tokio::task::JoinSet;

    use super::*;
    use crate::answer::Answer;

    /// Messages of one stream: time, text. Several have the same time, and one line comes in two.
    const LOG: [(u64, &str); 7] =
        [(5, "a\n"), (5, "b\n"), (5, "c\n"), (7, "long "), (7, "line\n"), (8, "d\n"), (9, "e\n")];

    #[test]
    fn an_agent_that_dies_anywhere_loses_and_doubles_nothing() {
        // A file of 17 bytes ends early, after the long line.
        for (max_bytes, saved) in (0..=LOG.len()).flat_map(|saved| [(4, saved), (17, saved)]) {
            for died in saved..=LOG.len() {
                let dir = tempfile::tempdir().expect("directory");
                let files = LogFiles { dir: dir.path().to_path_buf(), max_files: 99, max_bytes };
                let open = |position| Stream::open(&files, "web", "stdout", position).expect("files");
                let mut first = open(Position::default());
                let mut position = Position::default();
                for (number, (time, text)) in LOG[..died].iter().enumerate() {
                    assert!(!first.add(*time, text.as_bytes()));
                    if number + 1 == saved {
                        position = first.reader.position();
                    }
                }
                let mut second = open(position);
                for (time, text) in LOG {
                    second.add(time, text.as_bytes());
                }
                let numbers = 0..=second.files.position() / max_bytes;
                let text: String = numbers
                    .filter_map(|n| std::fs::read_to_string(dir.path().join(format!("web.stdout.{n}"))).ok())
                    .collect();
                assert_eq!(text, "a\nb\nc\nlong line\nd\ne\n", "saved after {saved}, died after {died}");
            }
        }
    }

    const TIME: &str = "2026-12-17T14:52:14.821681677Z";

    #[tokio::test]
    async fn a_long_line_of_a_terminal_is_passed_on_before_it_ends() {
        let texts = ["x".repeat(MESSAGE), "x".repeat(MESSAGE - 1) + "\u{fffd}", "y ".repeat(MESSAGE / 2)];
        let (mut daemon, source) = tokio::io::duplex(4 * MESSAGE);
        let mut log = Answer::new(Box::pin(source), JoinSet::new());
        daemon.write_all(format!("{TIME} ").as_bytes()).await.expect("room");
        for text in texts {
            daemon.write_all(format!("{text}{TIME} ").as_bytes()).await.expect("room");
            let next = tokio::time::timeout(Duration::from_secs(10), log.message(Cut::By(message_end)));
            let message = next.await.expect("no wait for a newline").expect("a log").expect("a message");
            assert_eq!(stamped(&message.bytes).map(|(_, bytes)| bytes), Some(text.as_bytes()));
        }
    }

    #[test]
    fn a_message_of_a_terminal_ends_in_the_same_place_however_much_has_come() {
        for text in ["x".repeat(MESSAGE), "x".repeat(MESSAGE - 1) + "\n", format!("at {TIME} \r\n")] {
            let first = format!("{TIME} {text}");
            let log = format!("{first}{TIME} y 1\r\n");
            for come in first.len() - 2..log.len() {
                assert!(message_end(&log.as_bytes()[..come]).is_none_or(|end| end == first.len()), "{come}");
            }
            assert_eq!(message_end(log.as_bytes()), Some(first.len()));
        }
    }
}
