//! The proxy's log, which is its standard error. A flood of failures costs a bounded number of lines.

use std::fmt::Arguments;
use std::io::{self, Write as _};

use jiff::Timestamp;
use parking_lot::Mutex;

const LINES_PER_SECOND: u32 = 50;

/// The current second, and the lines that were meant for it.
static WINDOW: Mutex<(i64, u32)> = Mutex::new((0, 0));

pub(crate) fn log(message: Arguments<'_>) {
    let now = Timestamp::now();
    let mut window = WINDOW.lock();
    let lines = if window.0 == now.as_second() { window.1.saturating_add(1) } else { 1 };
    *window = (now.as_second(), lines);

    let line = match lines.cmp(&LINES_PER_SECOND) {
        std::cmp::Ordering::Less => format!("{now:.3} {message}\n"),
        std::cmp::Ordering::Equal => format!("{now:.3} further lines of this second are left out\n"),
        std::cmp::Ordering::Greater => return,
    };
    // A log that cannot be written is no reason to stop traffic.
    io::stderr().write_all(line.as_bytes()).ok();
}
