//! The life of the child: one request, its rights given up, one answer.
//!
//! Its standard input stays open as long as somebody wants the answer. A thread watches it, and the time: when either
//! ends, so does the child, with everything that it started.

use std::io::{self, BufRead, Read, Write};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::process::{Signal, kill_current_process_group};

use crate::error::FetchError;
use crate::request::{FetchOutcome, MAX_LINE, Request};
use crate::source::Source;
use crate::{confine, fetch};

/// Whether the answer was given; there is only one.
static ANSWERED: AtomicBool = AtomicBool::new(false);

/// Runs the child; see [`crate::main`].
pub(crate) fn run() -> i32 {
    let fetched = read_request().and_then(|request| {
        // These files may be out of reach once the process is confined.
        let cas = request.ca_locations.load();
        confine::enter(&request)?;
        let source = Source::parse(&request.source, &request.options)?;
        let limit = fetch::timeout(&source, &request.limits);
        std::thread::spawn(move || watch(limit));
        fetch::run(&request, &source, &cas)
    });
    match fetched {
        Ok(()) => {
            answer(&FetchOutcome::Fetched);
            0
        }
        Err(error) => {
            answer(&error.answer());
            1
        }
    }
}

fn read_request() -> Result<Request, FetchError> {
    let mut line = String::new();
    let read = io::stdin().lock().take(MAX_LINE).read_line(&mut line);
    read.map_err(FetchError::io("cannot read the request"))?;
    serde_json::from_str(&line).map_err(|error| FetchError::Unusable(format!("bad request: {error}")))
}

fn answer(answer: &FetchOutcome) {
    if ANSWERED.swap(true, Ordering::SeqCst) {
        return;
    }
    let text = serde_json::to_string(answer).unwrap_or_default();
    // Who asked may have gone away.
    let _ = writeln!(io::stdout(), "{text}");
}

/// Ends the child and what it started when nobody waits any more, or after `limit`.
fn watch(limit: Duration) {
    let until = Instant::now() + limit;
    let input = io::stdin();
    loop {
        let left = until.saturating_duration_since(Instant::now());
        let timeout = Timespec {
            tv_sec: i64::try_from(left.as_secs()).unwrap_or(i64::MAX),
            tv_nsec: left.subsec_nanos().into(),
        };
        match poll(&mut [PollFd::new(&input, PollFlags::IN)], Some(&timeout)) {
            Err(rustix::io::Errno::INTR) => {}
            Ok(0) => {
                answer(&FetchError::Unavailable(format!("not finished after {limit:?}")).answer());
                break;
            }
            // Nothing more is ever written to it.
            Ok(_) | Err(_) => break,
        }
    }
    let _ = kill_current_process_group(Signal::KILL);
}
