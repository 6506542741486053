//! The log, which is standard error. A flood of failures costs a bounded number of lines.

use std::fmt::Arguments;
use std::fs::File;
use std::io::{self, Write as _};
use std::os::fd::AsFd as _;

use jiff::Timestamp;
use parking_lot::Mutex;

const LINES_PER_SECOND: u32 = 50;
const MAX_FILE_BYTES: u64 = 2 << 20;

/// The current second, and the lines that were meant for it.
static WINDOW: Mutex<(i64, u32)> = Mutex::new((0, 0));

/// Writes a line with the time.
pub fn log(message: Arguments<'_>) {
    let now = Timestamp::now();
    let mut window = WINDOW.lock();
    let lines = if window.0 == now.as_second() { window.1.saturating_add(1) } else { 1 };
    *window = (now.as_second(), lines);

    let line = match lines.cmp(&LINES_PER_SECOND) {
        std::cmp::Ordering::Less => format!("{now:.3} {message}\n"),
        std::cmp::Ordering::Equal => format!("{now:.3} further lines of this second are left out\n"),
        std::cmp::Ordering::Greater => return,
    };
    if lines == 1 {
        limit_file().ok();
    }
    // A log that cannot be written is no reason to stop traffic.
    io::stderr().write_all(line.as_bytes()).ok();
}

/// Empties a log that is a plain file when it is full. A task's log is a pipe, which its executor rotates.
fn limit_file() -> io::Result<()> {
    let file = File::from(io::stderr().as_fd().try_clone_to_owned()?);
    if file.metadata()?.len() > MAX_FILE_BYTES { file.set_len(0) } else { Ok(()) }
}
