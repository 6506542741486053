//! Reading on as files grow.
//!
//! ```text
//! a piece is there ──▶ it is sent
//! none, a later file is there ──▶ what came to this one meanwhile, then the later file
//! none at all ──▶ the end; when followed, look again every 100 ms and give a sign every second
//! ```

use std::fs::File;
use std::io::{self, Read as _, Seek as _, SeekFrom};
use std::sync::Arc;
use std::time::{Duration, Instant};

use axum::body::Body;
use bytes::Bytes;
use model::AllocId;

use super::{Position, frame};
use crate::cluster::LocalClient;

/// The interval at which a followed file is polled.
const POLL: Duration = Duration::from_millis(100);
/// The interval between heartbeats of an idle stream.
const SIGN: Duration = Duration::from_secs(1);
/// Most bytes of a frame.
const FRAME: usize = 64 << 10;
/// Bytes of plain text that are sent at a time.
const PLAIN: usize = 256 << 10;

/// The source and options of a stream.
pub(crate) struct Follow {
    pub(crate) alloc: AllocId,
    pub(crate) source: Source,
    pub(crate) follow: bool,
    /// Whether a followed log ends with its task.
    pub(crate) until_end: bool,
    pub(crate) position: Position,
    pub(crate) plain: bool,
}

/// The source of the bytes.
pub(crate) enum Source {
    /// One file, by its path.
    File(String),
    /// The rotated files of a task's log.
    Log {
        /// The task.
        task: String,
        /// `stdout` or `stderr`.
        kind: &'static str,
    },
}

/// Starts a stream.
///
/// # Errors
/// What keeps the file from being read.
pub(crate) async fn stream(local: Arc<dyn LocalClient>, wanted: Follow) -> io::Result<Body> {
    let open = move || Reader::open(local, wanted);
    let reader = tokio::task::spawn_blocking(open).await.map_err(io::Error::other)??;
    let pieces = futures::stream::try_unfold(Some(reader), |reader| async move {
        let Some(reader) = reader else { return Ok(None) };
        reader.next().await
    });
    Ok(Body::from_stream(pieces))
}

/// The result of one read of the files.
enum ReadOutcome {
    Piece(Bytes),
    /// The last piece.
    Last(Bytes),
    Nothing,
}

/// A place in a file, or in a sequence of rotated files.
struct Reader {
    local: Arc<dyn LocalClient>,
    wanted: Follow,
    file: Option<File>,
    number: u64,
    offset: u64,
    last_sign: Instant,
}

type Next = Option<(Bytes, Option<Reader>)>;

impl Reader {
    fn open(local: Arc<dyn LocalClient>, wanted: Follow) -> io::Result<Self> {
        let files = match &wanted.source {
            Source::File(path) => vec![(0, local.open(wanted.alloc, path)?.metadata()?.len())],
            Source::Log { task, kind } => logs(&*local, wanted.alloc, task, kind)?,
        };
        let (number, offset) = wanted.position.within(&files);
        let mut reader = Self { local, wanted, file: None, number, offset, last_sign: Instant::now() };
        // What cannot be read is refused while there is still an answer to refuse it with.
        reader.present()?;
        Ok(reader)
    }

    /// The next piece to send; none at the end of a stream that is not followed.
    async fn next(mut self) -> io::Result<Next> {
        loop {
            let look = move || {
                // Asked first: what the task has written before its end is there by then.
                let goes_on = self.goes_on();
                let found = self.look();
                (self, found, goes_on)
            };
            let (reader, found, goes_on) =
                tokio::task::spawn_blocking(look).await.map_err(io::Error::other)?;
            self = reader;
            match found? {
                ReadOutcome::Piece(piece) => {
                    self.last_sign = Instant::now();
                    return Ok(Some((piece, Some(self))));
                }
                ReadOutcome::Last(piece) => return Ok(Some((piece, None))),
                ReadOutcome::Nothing if !goes_on => return Ok(None),
                ReadOutcome::Nothing => {}
            }
            if !self.wanted.plain && self.last_sign.elapsed() >= SIGN {
                self.last_sign = Instant::now();
                return Ok(Some((frame::ALIVE, Some(self))));
            }
            tokio::time::sleep(POLL).await;
        }
    }

    /// Whether to look again when there is nothing more.
    fn goes_on(&self) -> bool {
        match &self.wanted.source {
            Source::Log { task, .. } if self.wanted.until_end => {
                self.wanted.follow && self.local.is_running(self.wanted.alloc, task) == Some(true)
            }
            _ => self.wanted.follow,
        }
    }

    /// Reads a piece, going on to a later file where there is one.
    fn look(&mut self) -> io::Result<ReadOutcome> {
        loop {
            if let Some(piece) = self.piece()? {
                return Ok(ReadOutcome::Piece(piece));
            }
            let Source::Log { task, kind } = &self.wanted.source else { return self.event() };
            let later = logs(&*self.local, self.wanted.alloc, task, kind)?;
            let Some((later, _)) = later.into_iter().find(|(number, _)| *number > self.number) else {
                return Ok(ReadOutcome::Nothing);
            };
            // Nothing is written to this file once there is a later one, but something may have been just before.
            if let Some(piece) = self.piece()? {
                return Ok(ReadOutcome::Piece(piece));
            }
            (self.number, self.offset, self.file) = (later, 0, None);
        }
    }

    /// Says what happened to a followed file that has nothing new.
    fn event(&mut self) -> io::Result<ReadOutcome> {
        let Source::File(path) = &self.wanted.source else { return Ok(ReadOutcome::Nothing) };
        if !self.wanted.follow {
            return Ok(ReadOutcome::Nothing);
        }
        let size = self.file.as_ref().map(File::metadata).transpose()?.map_or(0, |found| found.len());
        if size < self.offset {
            self.offset = 0;
            return Ok(ReadOutcome::Piece(frame::event("file truncated", path, 0)));
        }
        match self.local.stat(self.wanted.alloc, path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                Ok(ReadOutcome::Last(frame::event("file deleted", path, self.offset)))
            }
            _ => Ok(ReadOutcome::Nothing),
        }
    }

    fn path(&self) -> String {
        match &self.wanted.source {
            Source::File(path) => path.clone(),
            Source::Log { task, kind } => format!("alloc/logs/{task}.{kind}.{}", self.number),
        }
    }

    /// The present file, if it is there. It stays open, so that it can be read to its end after it was removed.
    fn present(&mut self) -> io::Result<Option<&mut File>> {
        if self.file.is_none() {
            self.file = match self.local.open(self.wanted.alloc, &self.path()) {
                Ok(file) => Some(file),
                Err(error) if error.kind() == io::ErrorKind::NotFound => None,
                Err(error) => return Err(error),
            };
        }
        Ok(self.file.as_mut())
    }

    /// Reads what comes next in the present file.
    fn piece(&mut self) -> io::Result<Option<Bytes>> {
        let (offset, most) = (self.offset, if self.wanted.plain { PLAIN } else { FRAME });
        let Some(file) = self.present()? else { return Ok(None) };
        file.seek(SeekFrom::Start(offset))?;
        let mut bytes = vec![0; most];
        let length = file.read(&mut bytes)?;
        if length == 0 {
            return Ok(None);
        }
        bytes.truncate(length);
        self.offset += length as u64;
        Ok(Some(if self.wanted.plain {
            bytes.into()
        } else {
            frame::data(&bytes, &self.path(), self.offset)
        }))
    }
}

/// The files of a log, by number, with their sizes.
fn logs(local: &dyn LocalClient, alloc: AllocId, task: &str, kind: &str) -> io::Result<Vec<(u64, u64)>> {
    let prefix = format!("{task}.{kind}.");
    let mut files: Vec<(u64, u64)> = local
        .list(alloc, "alloc/logs")?
        .into_iter()
        .filter_map(|file| Some((file.name.strip_prefix(&prefix)?.parse().ok()?, file.size)))
        .collect();
    files.sort();
    Ok(files)
}
