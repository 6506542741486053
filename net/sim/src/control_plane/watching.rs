//! Blocking queries of one server: who waits is woken once what it waits for has changed.
//!
//! [`Watches`] decides, as in `net/server`; here are only the channels that wake. Limits: at most [`MAX_WATCHERS`] wait;
//! who went away is forgotten when its ticket fires.

use std::collections::BTreeMap;

use futures::channel::oneshot;
use parking_lot::Mutex;
use state::watch::{Ticket, WatchKey, Watches};
use state::{News, State};

const MAX_WATCHERS: usize = 1_000;

/// The waiters, by the change that they wait for.
#[derive(Debug)]
pub(super) struct Watching(Mutex<(Watches, BTreeMap<Ticket, oneshot::Sender<()>>)>);

impl Default for Watching {
    fn default() -> Self {
        Self(Mutex::new((Watches::new(MAX_WATCHERS), BTreeMap::new())))
    }
}

impl Watching {
    /// Waits for a change of `keys`.
    pub(super) fn register(&self, keys: &[WatchKey]) -> oneshot::Receiver<()> {
        let mut waiting = self.0.lock();
        let (waker, woken) = oneshot::channel();
        let ticket = waiting.0.register(keys.to_vec()).expect("there are few readers");
        waiting.1.insert(ticket, waker);
        woken
    }

    /// Fires the tickets for what is new in `state`, and wakes nobody: a planted bug.
    pub(super) fn lose_wakes(&self, state: &State, news: &News) {
        self.0.lock().0.catch_up(state, news);
    }

    /// Wakes who waits for what is new in `state`.
    pub(super) fn tell(&self, state: &State, news: &News) {
        let mut waiting = self.0.lock();
        for ticket in waiting.0.catch_up(state, news) {
            // Whoever went away in the meantime needs no waking.
            let _ = waiting.1.remove(&ticket).map(|waker| waker.send(()));
        }
    }
}
