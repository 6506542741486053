//! Reading one log of a task, through broken connections and restarts of agents.
//!
//! Limits: a followed log is given up after an outage of [`MAX_OUTAGE`].

use std::time::{Duration, Instant};

use api::{ApiError, Client, FrameText, LogOrigin, LogQuery, LogStream};

use super::cursor::Cursor;
use super::{MAX_TAIL, Tail, last_lines};
use crate::follow::may_pass;
use crate::format::short_id;
use crate::{CommandError, Ui};

const MAX_OUTAGE: Duration = Duration::from_mins(5);
/// The length of an outage from which the user is told of it.
const NOTABLE_OUTAGE: Duration = Duration::from_secs(15);
const RETRY_INTERVAL: Duration = Duration::from_millis(500);
/// The silence after which a stream counts as broken. Agents send a heartbeat every second.
const MAX_SILENCE: Duration = Duration::from_secs(20);

/// One log of a task.
#[derive(Clone, Copy, Debug)]
pub struct Log<'a> {
    pub client: &'a Client,
    pub alloc: &'a str,
    pub task: &'a str,
    /// `stdout` or `stderr`.
    pub kind: &'static str,
}

/// The point up to which a log is read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReadMode {
    /// Its present end.
    Once,
    /// The end of its task. The agent must not refuse the first request.
    Follow,
    /// The end of its task, even if its node cannot be reached at first.
    FollowOnceReachable,
}

/// The reason why a stream is over.
enum StreamEnd {
    Finished,
    Silent,
}

impl Log<'_> {
    /// Passes the log, or its tail, to `write`. Stops early if the output is closed.
    pub async fn read(
        self,
        ui: &Ui,
        tail: Option<Tail>,
        mode: ReadMode,
        mut write: impl FnMut(&[u8]),
    ) -> Result<(), CommandError> {
        let failed = |error| CommandError::request("reading file", &error);
        let cursor = match (tail, mode) {
            (None, ReadMode::Once) => return self.read_plain(ui, write).await.map_err(failed),
            (None, ReadMode::Follow | ReadMode::FollowOnceReachable) => Cursor::default(),
            (Some(tail), _) => self.read_tail(tail, &mut write).await.map_err(failed)?,
        };
        if mode == ReadMode::Once {
            return Ok(());
        }
        self.follow(ui, cursor, mode, write).await.map_err(failed)
    }

    /// Returns the last lines of the log.
    pub(crate) async fn last_lines(self, count: u64) -> Result<String, ApiError> {
        let mut lines = Vec::new();
        self.read_tail(Tail::Lines(count), |bytes| lines.extend_from_slice(bytes)).await?;
        Ok(String::from_utf8_lossy(&lines).into_owned())
    }

    /// Without frames, a long log comes in half the time.
    async fn read_plain(self, ui: &Ui, mut write: impl FnMut(&[u8])) -> Result<(), ApiError> {
        let mut body = self.client.client().plain_logs(self.alloc, &self.query(LogOrigin::Start(0))).await?;
        while let Some(bytes) = body.chunk().await?
            && !ui.is_closed()
        {
            write(&bytes);
        }
        Ok(())
    }

    async fn read_tail(self, tail: Tail, mut write: impl FnMut(&[u8])) -> Result<Cursor, ApiError> {
        // Only a frame with data tells where the log ends.
        let tail = if tail == Tail::Bytes(0) { Tail::Lines(0) } else { tail };
        let mut stream =
            self.client.client().logs(self.alloc, &self.query(LogOrigin::End(tail.offset()))).await?;

        let (mut cursor, mut held_back) = (Cursor::default(), Vec::new());
        while let Some(frame) = stream.next().await? {
            let FrameText::Data(bytes) = frame else { continue };
            cursor.advance(&bytes, stream.position());
            match tail {
                Tail::Bytes(_) => write(&bytes),
                Tail::Lines(_) => {
                    held_back.extend(bytes);
                    held_back.drain(..held_back.len().saturating_sub(MAX_TAIL));
                }
            }
        }

        if let Tail::Lines(count) = tail {
            write(last_lines(&held_back, count));
        }
        Ok(cursor)
    }

    async fn follow(
        self,
        ui: &Ui,
        mut cursor: Cursor,
        mode: ReadMode,
        mut write: impl FnMut(&[u8]),
    ) -> Result<(), ApiError> {
        let (mut has_connected, mut has_warned) = (false, false);
        let mut outage_start = None;
        loop {
            // An older agent starts at `origin`, and the cursor drops what it repeats. Right after a tail, little is new.
            let resume = cursor.rewind();
            let follows_tail = resume.is_some() && !has_connected;
            let origin = if follows_tail { LogOrigin::End(MAX_TAIL as u64) } else { LogOrigin::Start(0) };
            let query = LogQuery { resume, follow: true, ..self.query(origin) };

            let result = match self.client.client().logs(self.alloc, &query).await {
                Ok(stream) => {
                    has_connected = true;
                    let on_progress = |bytes: &[u8]| {
                        (outage_start, has_warned) = (None, false);
                        write(bytes);
                    };
                    self.copy(ui, stream, &mut cursor, on_progress).await
                }
                Err(error @ ApiError::Status { .. })
                    if mode == ReadMode::Follow && !has_connected && outage_start.is_none() =>
                {
                    return Err(error);
                }
                Err(error) => Err(error),
            };
            let error = match result {
                Ok(StreamEnd::Finished) => return Ok(()),
                Ok(StreamEnd::Silent) => continue,
                Err(error) => error,
            };

            let outage = outage_start.get_or_insert_with(Instant::now).elapsed();
            if outage >= MAX_OUTAGE || !(may_pass(&error) || error.is_node_unreachable()) {
                return Err(error);
            }
            if outage >= NOTABLE_OUTAGE && !std::mem::replace(&mut has_warned, true) {
                self.warn(ui, &format!("still trying to reconnect: {error}"));
            }
            tokio::time::sleep(RETRY_INTERVAL).await;
        }
    }

    /// Passes on what is new in a stream, and an empty slice for each heartbeat.
    async fn copy(
        self,
        ui: &Ui,
        mut stream: LogStream,
        cursor: &mut Cursor,
        mut write: impl FnMut(&[u8]),
    ) -> Result<StreamEnd, ApiError> {
        while !ui.is_closed() {
            let Ok(frame) = tokio::time::timeout(MAX_SILENCE, stream.next()).await else {
                return Ok(StreamEnd::Silent);
            };
            match frame? {
                None => break,
                Some(FrameText::Alive) => write(&[]),
                Some(FrameText::Event(event)) => self.warn(ui, &event),
                Some(FrameText::Data(bytes)) => {
                    let unread = cursor.advance(&bytes, stream.position());
                    if unread.follows_gap {
                        self.warn(ui, "output may be missing here: its file was removed before it was read");
                    }
                    if !unread.bytes.is_empty() {
                        write(unread.bytes);
                    }
                }
            }
        }
        Ok(StreamEnd::Finished)
    }

    fn query(self, origin: LogOrigin) -> LogQuery {
        LogQuery { task: self.task.to_owned(), kind: self.kind, origin, resume: None, follow: false }
    }

    fn warn(self, ui: &Ui, message: &str) {
        ui.warn(&format!(
            "nomadctl: {} of task {:?} in {}: {message}",
            self.kind,
            self.task,
            short_id(self.alloc)
        ));
    }
}
