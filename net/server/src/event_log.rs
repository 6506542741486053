//! The last entries that were applied, for the event stream: [`EventRing`] decides, this waits.

use std::sync::Arc;

use control::event_ring::{EventRing, LoggedEvent, Missed, ReaderId};
use parking_lot::Mutex;
use state::{News, Snapshot};
use tokio::sync::watch;

/// The last entries that were applied.
#[derive(Debug)]
pub struct EventLog {
    ring: Mutex<EventRing>,
    newest: watch::Sender<u64>,
}

impl EventLog {
    /// A log that keeps so many entries for readers that come later.
    pub(crate) fn new(kept: usize) -> Self {
        Self { ring: Mutex::new(EventRing::new(kept)), newest: watch::Sender::new(0) }
    }

    pub(crate) fn record(&self, snapshot: &Snapshot, news: &News) {
        self.ring.lock().record(snapshot, news);
        self.newest.send_replace(snapshot.index);
    }

    /// Follows the entries after `index`. Also returns what is missing before the first that will come.
    #[must_use]
    pub fn follow(self: &Arc<Self>, index: u64) -> (EventReader, Option<Missed>) {
        let newest = self.newest.subscribe();
        let (id, missed) = self.ring.lock().open(index);
        (EventReader { log: Arc::clone(self), id, newest }, missed)
    }
}

/// Somebody who reads every entry.
#[derive(Debug)]
pub struct EventReader {
    log: Arc<EventLog>,
    id: ReaderId,
    newest: watch::Receiver<u64>,
}

impl EventReader {
    /// Waits for the next entry. Nothing is lost when the wait is given up.
    ///
    /// # Errors
    /// The reader was too slow.
    pub async fn next(&mut self) -> Result<LoggedEvent, Missed> {
        loop {
            self.newest.mark_unchanged();
            let next = self.log.ring.lock().next(self.id)?;
            if let Some(event) = next {
                return Ok(event);
            }
            if self.newest.changed().await.is_err() {
                return std::future::pending().await;
            }
        }
    }
}

impl Drop for EventReader {
    fn drop(&mut self) {
        self.log.ring.lock().close(self.id);
    }
}
