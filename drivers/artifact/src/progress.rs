//! Progress of downloads: the child writes it to its stderr, one JSON line at a time.
//!
//! Limits: HTTP and S3 only. The agent reads no line beyond [`MAX_REPORT`] bytes.

use std::cell::Cell;
use std::io::{self, Read, Write as _};
use std::rc::Rc;
use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};
use tokio::io::{AsyncBufReadExt as _, AsyncRead, AsyncReadExt as _, BufReader};

const REPORT_INTERVAL: Duration = Duration::from_millis(250);
const MAX_REPORT: u64 = 256;

/// The progress of an artifact.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Transfer {
    /// Bytes received so far.
    pub received: u64,
    /// Bytes expected, if the server has said so.
    pub total: Option<u64>,
}

/// Counts the bytes of all responses for one artifact.
#[derive(Default)]
pub(crate) struct Meter {
    received: Rc<Cell<u64>>,
}

impl Meter {
    /// Wraps a body so that reading it reports progress.
    pub(crate) fn measure(&self, body: Box<dyn Read>, length: Option<u64>) -> Box<dyn Read> {
        // Of several responses, such as the objects of a bucket, none knows the total.
        let total = length.filter(|_| self.received.get() == 0);
        Box::new(MeasuredBody {
            body,
            received: Rc::clone(&self.received),
            total,
            next_report: Instant::now(),
        })
    }
}

struct MeasuredBody {
    body: Box<dyn Read>,
    received: Rc<Cell<u64>>,
    total: Option<u64>,
    next_report: Instant,
}

impl Read for MeasuredBody {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let length = self.body.read(buffer)?;
        self.received.set(self.received.get() + length as u64);

        if length == 0 || Instant::now() >= self.next_report {
            self.next_report = Instant::now() + REPORT_INTERVAL;
            let report =
                serde_json::to_string(&Transfer { received: self.received.get(), total: self.total })?;
            // The download does not depend on anybody listening.
            let _ = writeln!(io::stderr(), "{report}");
        }
        Ok(length)
    }
}

/// Passes on the child's reports until it closes its stderr. Anything else that it writes there is ignored.
pub(crate) async fn relay(stderr: impl AsyncRead + Unpin, observer: impl Fn(Transfer)) {
    let mut stderr = BufReader::new(stderr);
    let mut line = Vec::new();
    while let Ok(1..) = (&mut stderr).take(MAX_REPORT).read_until(b'\n', &mut line).await {
        if let Ok(transfer) = serde_json::from_slice(&line) {
            observer(transfer);
        }
        line.clear();
    }
}
