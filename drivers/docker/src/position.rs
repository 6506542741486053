//! Position in a container's output up to which it is in the log files, by time and count.
//!
//! The daemon gives each message of a stream the time at which it came, and can tell a log from a second on. So a reader
//! that starts again sees some messages twice: those up to the last one taken are passed over by their time and, where
//! several have the same, by their number.
//!
//! Positions are saved now and then only. What was written after the last saving is known all the same: the same output always
//! fills the log files alike, so their end says how many bytes to leave out.
//!
//! Limit: when the clock of the daemon's host is set back by more than two seconds, a reading that starts in that time may
//! leave out output.

use serde::{Deserialize, Serialize};

/// The read positions in both streams of a container.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Positions {
    pub(crate) stdout: Position,
    pub(crate) stderr: Position,
}

/// The read position in one stream.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Position {
    /// Time of the last message taken, in nanoseconds since the epoch.
    time_ns: u64,
    /// Messages taken that have this time.
    count: u32,
    /// Position in the log files after it.
    pub(crate) bytes: u64,
}

/// Tells messages that were taken from new ones, for one reading of the daemon's log.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Reader {
    position: Position,
    /// Messages of the position's time that this reading has shown.
    shown: u32,
    /// Whether this reading has passed the position: from then on everything is new, whatever a clock did.
    caught_up: bool,
    /// Whether the last message taken is the one that the position names.
    moved: bool,
}

impl Position {
    /// Returns the position of a stream that has not begun, in files that may be partly filled.
    pub(crate) fn start(bytes: u64) -> Self {
        Self { bytes, ..Self::default() }
    }
}

impl Positions {
    /// Returns the time of the newest message taken; zero before the first.
    pub(crate) fn newest_ns(&self) -> u64 {
        let begun = [self.stdout, self.stderr].into_iter().filter(|position| position.count > 0);
        begun.map(|position| position.time_ns).max().unwrap_or(0)
    }

    /// Has streams that have not begun pass over the messages from before a time.
    pub(crate) fn skip_before(&mut self, time_ns: u64) {
        self.stdout.time_ns = time_ns;
        self.stderr.time_ns = time_ns;
    }

    /// Returns the second from which the daemon's log has to be read again. Messages of both streams lie in the log nearly
    /// in the order of their times: two seconds are more than they ever differ.
    pub(crate) fn since(&self) -> i32 {
        let newest = self.newest_ns() / 1_000_000_000;
        i32::try_from(newest.saturating_sub(2)).unwrap_or(i32::MAX)
    }
}

impl Reader {
    pub(crate) fn new(position: Position) -> Self {
        Self { position, shown: 0, caught_up: position.time_ns == 0, moved: false }
    }

    /// Returns where the stream is.
    pub(crate) fn position(&self) -> Position {
        self.position
    }

    /// Returns whether a message is new, and takes it if it is.
    pub(crate) fn take(&mut self, time_ns: u64) -> bool {
        if !self.caught_up {
            if time_ns < self.position.time_ns {
                return false;
            }
            if time_ns == self.position.time_ns && self.shown < self.position.count {
                self.shown += 1;
                return false;
            }
            self.caught_up = true;
        }
        // After a clock was set back the position stays, until time has caught up with it.
        self.moved = time_ns >= self.position.time_ns;
        if time_ns == self.position.time_ns {
            self.position.count = self.position.count.saturating_add(1);
        } else if self.moved {
            self.position = Position { time_ns, count: 1, ..self.position };
        }
        true
    }

    /// Says where the files are after the message that was taken last.
    pub(crate) fn reached(&mut self, bytes: u64) {
        if self.moved {
            self.position.bytes = bytes;
        }
    }
}
