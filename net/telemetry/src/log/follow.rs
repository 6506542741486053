//! Following the log while it is written.

use std::sync::{Arc, LazyLock};

use parking_lot::Mutex;
use tokio::sync::broadcast;
use tokio::sync::broadcast::error::RecvError;

use super::level::{Level, SharedLevel};
use super::line::Line;

/// Lines that a follower may be behind.
pub const BACKLOG: usize = 1_024;

/// The most that any follower wants.
static WANTED: SharedLevel = SharedLevel::new(Level::Off);
static LEVELS: Mutex<Vec<Level>> = Mutex::new(Vec::new());
static LINES: LazyLock<broadcast::Sender<Arc<Line>>> = LazyLock::new(|| broadcast::Sender::new(BACKLOG));

/// Somebody who reads the log while it is written.
#[derive(Debug)]
pub struct Follower {
    level: Level,
    lines: broadcast::Receiver<Arc<Line>>,
}

/// Begins to follow the log, from now on.
#[must_use]
pub fn follow(level: Level) -> Follower {
    let lines = LINES.subscribe();
    change(|levels| levels.push(level));
    Follower { level, lines }
}

impl Follower {
    /// Waits for the next line.
    pub async fn next(&mut self) -> Arc<Line> {
        loop {
            match self.lines.recv().await {
                Ok(line) if self.level.shows(line.level, line.target) => return line,
                Ok(_) => {}
                Err(RecvError::Lagged(missed)) => {
                    return Arc::new(Line::own(format!(
                        "{missed} lines were not sent: the reader is too slow"
                    )));
                }
                // The sender lives as long as the program.
                Err(RecvError::Closed) => return std::future::pending().await,
            }
        }
    }
}

impl Drop for Follower {
    fn drop(&mut self) {
        let level = self.level;
        change(|levels| {
            if let Some(at) = levels.iter().position(|one| *one == level) {
                levels.swap_remove(at);
            }
        });
    }
}

/// Changes who follows, and has events made or not made accordingly.
fn change(edit: impl FnOnce(&mut Vec<Level>)) {
    let mut levels = LEVELS.lock();
    edit(&mut levels);
    let most = levels.iter().max().copied().unwrap_or(Level::Off);
    if WANTED.get() != most {
        WANTED.set(most);
        tracing::callsite::rebuild_interest_cache();
    }
}

/// The most that any follower wants.
pub(super) fn wanted() -> Level {
    WANTED.get()
}

pub(super) fn tell(line: Arc<Line>) {
    // Nobody follows: that is no mistake.
    let _ = LINES.send(line);
}
