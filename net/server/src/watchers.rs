//! Readers that wait for a change: only those are woken whose keys changed.
//!
//! Readers of the same keys share one ticket, so that waking thousands of them takes one lookup. They are woken in the order
//! in which they came, which is also the order in which their requests and sockets lie in memory.
//!
//! Limits: at most [`MAX_GROUPS`] different lists of keys are known; the reader of a further one is woken by every change.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;
use state::watch::{Ticket, WatchKey, Watches, is_newer};
use state::{News, Snapshot};
use tokio::sync::Notify;
use tokio::sync::futures::OwnedNotified;

use crate::store::Store;

/// Different lists of keys that are waited for.
const MAX_GROUPS: usize = 65_536;

/// The waiters, by the change that they wait for.
pub(crate) struct Watchers(Mutex<Waiting>);

struct Waiting {
    watches: Watches,
    tickets: BTreeMap<Vec<WatchKey>, Ticket>,
    groups: BTreeMap<Ticket, Group>,
}

/// The readers that wait for the same keys.
struct Group {
    keys: Vec<WatchKey>,
    readers: usize,
    waker: Arc<Notify>,
}

impl Waiting {
    fn take_group(&mut self, ticket: Ticket) -> Option<Group> {
        let group = self.groups.remove(&ticket)?;
        self.tickets.remove(&group.keys);
        Some(group)
    }
}

impl Default for Watchers {
    fn default() -> Self {
        let watches = Watches::new(MAX_GROUPS);
        Self(Mutex::new(Waiting { watches, tickets: BTreeMap::new(), groups: BTreeMap::new() }))
    }
}

impl Watchers {
    /// Completes once one of `keys` is newer than in `seen`; now and then too early, never too late.
    pub(crate) async fn changed(&self, store: &Store, seen: &Snapshot, keys: &[WatchKey]) {
        let Some((reader, woken)) = self.register(keys) else {
            let mut index = store.watch_index();
            // The sender lives as long as the server.
            let _ = index.wait_for(|index| *index > seen.index).await;
            return;
        };
        // What was applied before the registration is not told any more.
        if !is_newer(&store.snapshot(), seen, keys) {
            woken.await;
            // Nothing is left of a ticket that fired, so thousands need not take the lock to look for it.
            std::mem::forget(reader);
        }
    }

    fn register(&self, keys: &[WatchKey]) -> Option<(Registered<'_>, OwnedNotified)> {
        let mut waiting = self.0.lock();
        let known = waiting.tickets.get(keys).copied();
        let ticket = known.or_else(|| waiting.watches.register(keys.to_vec()).ok())?;
        if known.is_none() {
            waiting.tickets.insert(keys.to_vec(), ticket);
        }
        let new = || Group { keys: keys.to_vec(), readers: 0, waker: Arc::default() };
        let group = waiting.groups.entry(ticket).or_insert_with(new);
        group.readers += 1;
        // It hears of every wake-up from here on, also before it is awaited.
        let woken = Arc::clone(&group.waker).notified_owned();
        Some((Registered { watchers: self, ticket }, woken))
    }

    /// Wakes who waits for what changed up to `snapshot`.
    pub(crate) fn notify(&self, snapshot: &Snapshot, news: &News) {
        let mut waiting = self.0.lock();
        let fired = waiting.watches.catch_up(snapshot, news);
        let woken: Vec<Group> = fired.into_iter().filter_map(|ticket| waiting.take_group(ticket)).collect();
        // In this order: those who are woken may want to wait again at once.
        drop(waiting);
        for group in woken {
            group.waker.notify_waiters();
        }
    }
}

/// One who waits; forgotten when this is dropped.
struct Registered<'a> {
    watchers: &'a Watchers,
    ticket: Ticket,
}

impl Drop for Registered<'_> {
    fn drop(&mut self) {
        let mut waiting = self.watchers.0.lock();
        let Some(group) = waiting.groups.get_mut(&self.ticket) else { return };
        group.readers -= 1;
        if group.readers == 0 {
            waiting.take_group(self.ticket);
            waiting.watches.cancel(self.ticket);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::pin::pin;

    use futures::stream::FuturesUnordered;
    use futures::{FutureExt as _, StreamExt as _};
    use model::{Eval, EvalId, EvalTrigger, JobKey, JobKind, Timestamp};
    use raft::{Encoded, Machine as _};
    use state::{Command, Entry, Table, codec};

    use super::*;

    /// Stores an evaluation and tells everybody.
    async fn change(store: &Store, watchers: &Watchers, id: u128) {
        apply(store, id);
        let news = store.news().await;
        watchers.notify(&store.snapshot(), &news);
    }

    fn apply(store: &Store, id: u128) {
        let job = JobKey::new("default", "web");
        let eval = Eval::new(EvalId(id), job, JobKind::Service, 50, EvalTrigger::JobRegister);
        let entry = Entry::new(Timestamp(1), Command::UpsertEvals(vec![eval]));
        let bytes = codec::encode(&entry).unwrap();
        store.apply(store.snapshot().index + 1, &Encoded::with_decoded(bytes, Arc::new(entry))).unwrap();
        store.publish();
    }

    fn nobody_waits(watchers: &Watchers) -> bool {
        let waiting = watchers.0.lock();
        waiting.watches.is_empty() && waiting.tickets.is_empty() && waiting.groups.is_empty()
    }

    #[tokio::test]
    async fn readers_of_the_same_keys_share_a_ticket_that_outlives_those_who_leave() {
        let (store, watchers) = (Store::default(), Watchers::default());
        let seen = store.snapshot();
        let evals = [WatchKey::Table(Table::Evals)];
        let mut leaves = Box::pin(watchers.changed(&store, &seen, &evals));
        let mut second = pin!(watchers.changed(&store, &seen, &evals));
        let mut third = pin!(watchers.changed(&store, &seen, &evals));
        for waiting in [leaves.as_mut(), second.as_mut(), third.as_mut()] {
            assert!(waiting.now_or_never().is_none());
        }
        assert_eq!(watchers.0.lock().watches.len(), 1);
        drop(leaves);
        assert!(second.as_mut().now_or_never().is_none());
        change(&store, &watchers, 1).await;
        let newer = store.snapshot();
        let mut later = Box::pin(watchers.changed(&store, &newer, &evals));
        assert!(later.as_mut().now_or_never().is_none());
        assert!(second.now_or_never().is_some() && third.now_or_never().is_some());
        assert!(later.as_mut().now_or_never().is_none());
        drop(later);
        assert!(nobody_waits(&watchers));
    }

    #[tokio::test]
    async fn readers_are_woken_in_the_order_in_which_they_came() {
        let (store, watchers) = (Store::default(), Watchers::default());
        let seen = store.snapshot();
        let evals = [WatchKey::Table(Table::Evals)];
        let mut readers = FuturesUnordered::new();
        for number in 0..50_u32 {
            readers.push(watchers.changed(&store, &seen, &evals).map(move |()| number));
            assert!(readers.next().now_or_never().is_none());
        }
        change(&store, &watchers, 1).await;
        assert_eq!(readers.collect::<Vec<u32>>().await, (0..50).collect::<Vec<u32>>());
        assert!(nobody_waits(&watchers));
    }

    #[tokio::test]
    async fn only_who_waits_for_what_changed_is_woken() {
        let (store, watchers) = (Store::default(), Watchers::default());
        let seen = store.snapshot();
        let (one, two, evals, nodes) = (
            [WatchKey::Eval(EvalId(1))],
            [WatchKey::Eval(EvalId(2))],
            [Table::Evals.into()],
            [Table::Nodes.into()],
        );
        let mut one = pin!(watchers.changed(&store, &seen, &one));
        let mut two = pin!(watchers.changed(&store, &seen, &two));
        let mut evals = pin!(watchers.changed(&store, &seen, &evals));
        let mut nodes = pin!(watchers.changed(&store, &seen, &nodes));
        for waiting in [one.as_mut(), two.as_mut(), evals.as_mut(), nodes.as_mut()] {
            assert!(waiting.now_or_never().is_none());
        }
        change(&store, &watchers, 1).await;
        assert!(one.now_or_never().is_some());
        assert!(two.now_or_never().is_none());
        assert!(evals.now_or_never().is_some());
        assert!(nodes.now_or_never().is_none());
    }

    #[tokio::test]
    async fn what_was_applied_before_the_wait_began_ends_it_at_once() {
        let (store, watchers) = (Store::default(), Watchers::default());
        let seen = store.snapshot();
        change(&store, &watchers, 1).await;
        assert!(watchers.changed(&store, &seen, &[Table::Evals.into()]).now_or_never().is_some());
        assert!(watchers.changed(&store, &seen, &[WatchKey::Eval(EvalId(1))]).now_or_never().is_some());
        assert!(watchers.changed(&store, &seen, &[Table::Nodes.into()]).now_or_never().is_none());
    }

    #[tokio::test]
    async fn missing_entries_wake_everybody_and_who_went_away_is_forgotten() {
        let (store, watchers) = (Store::default(), Watchers::default());
        let seen = store.snapshot();
        let nodes = [Table::Nodes.into()];
        assert!(watchers.changed(&store, &seen, &nodes).now_or_never().is_none());
        assert!(nobody_waits(&watchers));
        let mut waiting = pin!(watchers.changed(&store, &seen, &nodes));
        assert!(waiting.as_mut().now_or_never().is_none());
        watchers.notify(&seen, &News { applied: Vec::new(), incomplete: true });
        assert!(waiting.now_or_never().is_some());
        assert!(nobody_waits(&watchers));
    }
}
