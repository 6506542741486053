//! The state machine that consensus drives: the working state, its newest snapshot, and what changed.
//!
//! Limits: those of [`state::News`] for listeners that are late.

use std::io::{self, Read, Write};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

use arc_swap::{ArcSwap, ArcSwapOption};
use history::Observation;
use history_store::HistoryStore;
use parking_lot::Mutex;
use raft::{Encoded, Frozen, Machine, Reply};
use state::{Command, Entry, News, Snapshot, State, Working, codec};
use telemetry::metrics;
use tokio::sync::{Notify, watch};

/// The state of this server, kept by consensus.
#[derive(Debug)]
pub(crate) struct Store {
    working: Mutex<Working>,
    /// The index that readers saw when the store last started over; they never see an older one.
    seen: AtomicU64,
    newest: ArcSwap<State>,
    /// The state that the whole log led to at the start, until `newest` is known to have caught up.
    unconfirmed: ArcSwapOption<State>,
    news: Mutex<News>,
    arrived: Notify,
    index: watch::Sender<u64>,
    history: Option<Arc<HistoryStore>>,
}

impl Default for Store {
    fn default() -> Self {
        Self {
            newest: ArcSwap::from_pointee(State::new()),
            unconfirmed: ArcSwapOption::empty(),
            working: Mutex::default(),
            seen: AtomicU64::new(0),
            news: Mutex::default(),
            arrived: Notify::new(),
            index: watch::Sender::new(0),
            history: None,
        }
    }
}

impl Store {
    /// A store that derives a history from the entries.
    pub(crate) fn with_history(history: Option<HistoryStore>) -> Self {
        Self { history: history.map(Arc::new), ..Self::default() }
    }

    pub(crate) const fn history(&self) -> Option<&Arc<HistoryStore>> {
        self.history.as_ref()
    }

    /// The newest snapshot.
    #[must_use]
    pub(crate) fn snapshot(&self) -> Snapshot {
        self.newest.load_full()
    }

    /// The state that this server may have shown before it crashed, if that could be ahead of the newest snapshot.
    #[must_use]
    pub(crate) fn unconfirmed(&self) -> Option<Snapshot> {
        self.unconfirmed.load_full()
    }

    /// Notes that the newest snapshot has everything that was committed before the start.
    pub(crate) fn confirm(&self) {
        // Replacing a value costs far more than reading it, and every read comes here.
        if self.unconfirmed.load().is_some() {
            self.unconfirmed.store(None);
        }
    }

    /// Follows the index of the newest snapshot.
    #[must_use]
    pub(crate) fn watch_index(&self) -> watch::Receiver<u64> {
        self.index.subscribe()
    }

    /// Waits until something was applied and takes it. Meant for one listener.
    pub(crate) async fn news(&self) -> News {
        loop {
            let arrived = self.arrived.notified();
            if let Some(news) = self.take_news() {
                return news;
            }
            arrived.await;
        }
    }

    /// Takes what was applied and nobody has taken yet.
    pub(crate) fn take_news(&self) -> Option<News> {
        Some(std::mem::take(&mut *self.news.lock())).filter(|news| !news.is_empty())
    }
}

impl Machine for Store {
    fn apply(&self, index: u64, command: &Encoded) -> io::Result<Reply> {
        let entry = match command.decoded::<Entry>() {
            Some(entry) => entry,
            None => Arc::new(codec::decode_logged(index, &command.bytes).map_err(io::Error::other)?),
        };
        let start = Instant::now();
        let mut working = self.working.lock();
        let observed = self.history().map(|history| (history, Observation::before(working.state(), &entry)));
        let reply = working.apply(index, &entry, codec::level_of(&command.bytes));
        if let Some((history, observation)) = observed {
            history.record(observation.records(working.state(), &reply));
        }
        drop(working);
        metrics::time_all(&[name_of(&entry.command), "nomad.raft.fsm.apply"], start);
        Ok(Reply(reply))
    }

    fn decode(&self, command: &mut Encoded) {
        // One that cannot be decoded stops this server when it is its turn.
        command.decoded = codec::decode(&command.bytes).ok().map(|entry| Arc::new(entry) as _);
    }

    fn applied(&self, index: u64) {
        self.working.lock().advance(index);
    }

    fn publish(&self) {
        let (snapshot, mut fresh) = self.working.lock().publish();
        let index = snapshot.index;
        let seen = self.seen.load(Ordering::Relaxed);
        if index <= seen {
            return;
        }
        fresh.applied.retain(|applied| applied.index > seen);
        self.newest.store(snapshot);
        if self.unconfirmed().is_some_and(|unconfirmed| unconfirmed.index <= index) {
            self.confirm();
        }
        if !fresh.is_empty() {
            self.news.lock().extend(fresh);
            self.arrived.notify_one();
        }
        self.index.send_replace(index);
    }

    fn note_unconfirmed(&self, commands: &[(u64, Encoded)]) {
        let mut state = self.working.lock().state().clone();
        for (index, command) in commands {
            // One that cannot be decoded stops this server if it is ever committed.
            let Ok(entry) = codec::decode(&command.bytes) else { break };
            state.apply(*index, &entry);
        }
        let is_ahead = state.index > self.snapshot().index;
        self.unconfirmed.store(is_ahead.then(|| Arc::new(state)));
    }

    fn freeze(&self) -> Box<dyn Frozen> {
        // Not what readers see: after a new beginning that may be further.
        Box::new(FrozenState(Arc::new(self.working.lock().state().clone())))
    }

    fn restore(&self, from: &mut dyn Read) -> io::Result<()> {
        let start = Instant::now();
        let state = State::read_snapshot(from).map_err(io::Error::other)?;
        if let Some(history) = self.history() {
            history.skip_to(state.index);
        }
        self.working.lock().replace(state);
        metrics::time("nomad.raft.fsm.restore", start);
        Ok(())
    }

    fn begin_anew(&self) -> bool {
        self.seen.store(self.snapshot().index, Ordering::Relaxed);
        *self.working.lock() = Working::default();
        true
    }
}

/// The metric of what it takes to apply a command.
#[expect(clippy::wildcard_enum_match_arm, reason = "dashboards show the frequent commands")]
const fn name_of(command: &Command) -> &'static str {
    match command {
        Command::ApplyPlans(_) => "nomad.nomad.fsm.apply_plan_results",
        Command::UpdateAllocs { .. } => "nomad.nomad.fsm.alloc_client_update",
        Command::SetAllocTransitions { .. } => "nomad.nomad.fsm.alloc_update_desired_transition",
        Command::RegisterJob(_) | Command::RegisterJobs(_) | Command::ScaleJob { .. } => {
            "nomad.nomad.fsm.register_job"
        }
        Command::DeregisterJob { .. } => "nomad.nomad.fsm.deregister_job",
        Command::UpsertEvals(_) => "nomad.nomad.fsm.update_eval",
        Command::DeleteEvals(_) | Command::Gc(_) => "nomad.nomad.fsm.delete_eval",
        Command::RegisterNode { .. } => "nomad.nomad.fsm.register_node",
        Command::PurgeNodes { .. } => "nomad.nomad.fsm.deregister_node",
        Command::SetNodeStatus { .. } => "nomad.nomad.fsm.node_status_update",
        Command::SetNodeDrain { .. } => "nomad.nomad.fsm.node_drain_update",
        Command::SetNodeEligibility { .. } => "nomad.nomad.fsm.node_eligibility_update",
        Command::Variables(_) => "nomad.nomad.fsm.apply_sv_operation",
        _ => "nomad.nomad.fsm.other",
    }
}

struct FrozenState(Snapshot);

impl Frozen for FrozenState {
    fn write(self: Box<Self>, to: &mut dyn Write) -> io::Result<()> {
        let start = Instant::now();
        self.0.write_snapshot(to).map_err(io::Error::other)?;
        metrics::time("nomad.nomad.fsm.persist", start);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn after_a_new_beginning_readers_see_nothing_older_and_nothing_twice() {
        let store = Store::default();
        let apply = |indexes: std::ops::RangeInclusive<u64>| {
            indexes.for_each(|index| store.applied(index));
            store.publish();
        };
        apply(1..=5);
        assert!(store.begin_anew());
        apply(1..=3);
        assert_eq!(store.snapshot().index, 5);
        let mut frozen = Vec::new();
        store.freeze().write(&mut frozen).expect("written");
        assert_eq!(
            State::read_snapshot(&mut frozen.as_slice()).expect("whole").index,
            3,
            "as far as consensus is"
        );
        apply(4..=7);
        assert_eq!((store.snapshot().index, *store.watch_index().borrow()), (7, 7));
    }

    #[test]
    fn unconfirmed_commands_are_kept_apart_until_the_log_is_committed_as_far() {
        let store = Store::default();
        let entry = Entry::new(model::Timestamp(1), Command::UpsertEvals(Vec::new()));
        store.note_unconfirmed(&[(2, Encoded::new(codec::encode(&entry).expect("it is small")))]);
        let indexes = || (store.snapshot().index, store.unconfirmed().map(|state| state.index));
        assert_eq!(indexes(), (0, Some(2)));

        for (index, unconfirmed) in [(1, Some(2)), (2, None)] {
            store.applied(index);
            store.publish();
            assert_eq!(indexes(), (index, unconfirmed));
        }
    }

    #[test]
    fn an_entry_of_a_newer_version_is_never_skipped() {
        let store = Store::default();
        let mut newer = Encoded::new(vec![state::FEATURE_LEVEL + 1, 0x80]);
        store.decode(&mut newer);
        let error = store.apply(5, &newer).unwrap_err().to_string();
        assert!(
            error.contains("entry 5 of the log") && error.contains("install the newer version"),
            "{error}"
        );
        store.publish();
        assert_eq!(store.snapshot().index, 0, "the state is the one before");
    }
}
