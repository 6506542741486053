//! The state machine of a server: [`Working`] behind consensus, as in `net/server`, and the news for its control loop.
//!
//! Limits: the queue of the control loop is as long as virtual time lets it become.

use std::collections::BTreeSet;
use std::io::{self, Read, Write};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use control::event_ring::EventRing;
use futures::channel::mpsc::{UnboundedReceiver, UnboundedSender, unbounded};
use model::{JobKey, Nanos, NodeId};
use parking_lot::{Mutex, MutexGuard};
use raft::{Encoded, Frozen, Machine, Reply};
use state::{Applied, Change, Command, Entry, Snapshot, State, Working, codec};

use super::clients::Clients;
use super::shell::Input;
use super::watching::Watching;
use crate::Plant;
use crate::invariants::queue_order::QueueOrder;
use crate::invariants::start_order::StartOrder;

/// One of so many entries is skipped where that is planted.
const SKIPPED: u64 = 50;

/// Entries that are kept for who reads the event stream later: few, so that some are missing.
const EVENTS_KEPT: usize = 50;

/// The nodes and jobs that the last entry touched: only there can it have broken a rule.
#[derive(Debug, Default)]
pub(super) struct Touched {
    pub(super) nodes: BTreeSet<NodeId>,
    pub(super) jobs: BTreeSet<JobKey>,
}

impl Touched {
    fn of(applied: &Applied) -> Self {
        let changes = || applied.changes.iter();
        let node = |change: &Change| match change {
            Change::Alloc { alloc, .. } => Some(alloc.node),
            Change::Node(node) => Some(*node),
            _ => None,
        };
        let job = |change: &Change| match change {
            Change::Alloc { alloc, .. } => Some(alloc.job_key()),
            Change::Job(job) => Some(job.clone()),
            _ => None,
        };
        Self { nodes: changes().filter_map(node).collect(), jobs: changes().filter_map(job).collect() }
    }
}

/// The production state of one server.
#[derive(Debug)]
pub struct ControlPlane {
    working: Mutex<Working>,
    /// The snapshot that readers see.
    newest: Mutex<Snapshot>,
    sender: UnboundedSender<Input>,
    receiver: Mutex<Option<UnboundedReceiver<Input>>>,
    /// The waiters for a change of that snapshot.
    pub(super) watching: Watching,
    /// Nodes that are connected to it.
    pub(super) clients: Clients,
    /// The dependencies that it has never seen met.
    pub(super) start_order: Mutex<StartOrder>,
    /// The holds that it has last seen.
    pub(super) queue_order: Mutex<QueueOrder>,
    plant: Plant,
    /// The offset of the server's clock.
    skew: Nanos,
    /// The state before the last entry.
    before: Mutex<Option<Snapshot>>,
    /// Whether what was applied last is not shown yet, where that is planted.
    is_late: AtomicBool,
    /// The effect of the last entry, its hash, and whether it changed anything.
    effect: Mutex<(Touched, u64, bool)>,
    /// The last entries, for who reads the event stream.
    events: Mutex<EventRing>,
    /// The last entry that changed something.
    newest_event: AtomicU64,
}

impl ControlPlane {
    /// Returns a server without any state.
    pub(crate) fn new(plant: Plant, skew: Nanos) -> Self {
        let (sender, receiver) = unbounded();
        Self {
            working: Mutex::default(),
            newest: Mutex::default(),
            sender,
            receiver: Mutex::new(Some(receiver)),
            watching: Watching::default(),
            clients: Clients::default(),
            start_order: Mutex::default(),
            queue_order: Mutex::default(),
            plant,
            skew,
            before: Mutex::default(),
            is_late: AtomicBool::new(false),
            effect: Mutex::default(),
            events: Mutex::new(EventRing::new(EVENTS_KEPT)),
            newest_event: AtomicU64::new(0),
        }
    }

    /// Returns the newest state that readers see.
    pub(crate) fn snapshot(&self) -> Snapshot {
        Arc::clone(&self.newest.lock())
    }

    /// Looks at the state after the last entry, which readers may not see yet.
    pub(super) fn look<T>(&self, look: impl FnOnce(&State) -> T) -> T {
        look(self.working.lock().state())
    }

    /// Hands something to the control loop.
    pub(crate) fn tell(&self, input: Input) {
        // The loop has ended with its server; nobody waits then.
        let _ = self.sender.unbounded_send(input);
    }

    /// Returns what the control loop reads; only the first call gets it.
    pub(super) fn inbox(&self) -> Option<UnboundedReceiver<Input>> {
        self.receiver.lock().take()
    }

    /// Returns what the last entry touched, once.
    pub(super) fn take_touched(&self) -> Touched {
        std::mem::take(&mut self.effect.lock().0)
    }

    /// Returns the hash of what the last entry did, and whether it changed anything, once.
    pub(super) fn take_effect(&self) -> (u64, bool) {
        let mut effect = self.effect.lock();
        (std::mem::take(&mut effect.1), std::mem::take(&mut effect.2))
    }

    /// Returns the last entries, for who reads the event stream.
    pub(super) fn events(&self) -> MutexGuard<'_, EventRing> {
        self.events.lock()
    }

    /// Returns the index of the last entry that changed something, if it was not part of a snapshot.
    pub(super) fn newest_event(&self) -> u64 {
        self.newest_event.load(Ordering::Relaxed)
    }

    /// Where it is planted, releases all waiting groups of a job together with the first.
    fn with_wrong_releases(&self, entry: Arc<Entry>) -> Arc<Entry> {
        let (Plant::EarlyReleases, Command::ResolveDependencies(resolutions)) = (self.plant, &entry.command)
        else {
            return entry;
        };

        let mut resolutions = resolutions.clone();
        for resolution in &mut resolutions {
            let held = self.look(|state| state.held_groups(&resolution.eval.job).cloned());
            resolution.released.extend(held.into_iter().flat_map(|held| held.waiting));
        }
        Arc::new(Entry::new(entry.now, Command::ResolveDependencies(resolutions)))
    }

    fn apply_entry(&self, index: u64, entry: &Entry, level: u8) -> Arc<Applied> {
        let applied = self.working.lock().apply(index, entry, level);
        let (touched, changed) = (Touched::of(&applied), !applied.changes.is_empty());
        *self.effect.lock() = (touched, model::folded(applied.hash()), changed);
        if changed {
            self.newest_event.store(index, Ordering::Relaxed);
        }
        applied
    }
}

impl Machine for ControlPlane {
    fn apply(&self, index: u64, command: &Encoded) -> io::Result<Reply> {
        let proposed_here = command.decoded::<Entry>();
        let foreign = proposed_here.is_none();
        let entry = match proposed_here {
            Some(entry) => entry,
            None => Arc::new(codec::decode_logged(index, &command.bytes).map_err(io::Error::other)?),
        };
        if self.plant == Plant::OldSnapshots {
            *self.before.lock() = Some(Arc::new(self.look(State::clone)));
        }
        if foreign && self.plant == Plant::SkippedEntries && index.is_multiple_of(SKIPPED) {
            self.working.lock().advance(index);
            return Ok(Reply::empty());
        }
        let entry = if self.plant == Plant::LocalClock {
            Arc::new(Entry { now: entry.now + self.skew, ..(*entry).clone() })
        } else {
            entry
        };
        let entry = self.with_wrong_releases(entry);
        let level = codec::level_of(&command.bytes);
        if foreign && self.plant == Plant::AppliedTwice {
            self.apply_entry(index, &entry, level);
        }
        Ok(Reply(self.apply_entry(index, &entry, level)))
    }

    fn applied(&self, index: u64) {
        self.working.lock().advance(index);
    }

    fn publish(&self) {
        if self.plant == Plant::LateReaders && !self.is_late.fetch_not(Ordering::Relaxed) {
            return;
        }
        let (snapshot, news) = self.working.lock().publish();
        *self.newest.lock() = snapshot;
        if !news.is_empty() {
            self.tell(Input::News(news));
        }
    }

    fn freeze(&self) -> Box<dyn Frozen> {
        let before = self.before.lock().clone();
        Box::new(FrozenState(before.unwrap_or_else(|| self.snapshot())))
    }

    fn restore(&self, from: &mut dyn Read) -> io::Result<()> {
        let state = State::read_snapshot(from).map_err(io::Error::other)?;
        self.working.lock().replace(state);
        *self.start_order.lock() = StartOrder::default();
        *self.queue_order.lock() = QueueOrder::default();
        Ok(())
    }
}

struct FrozenState(Snapshot);

impl Frozen for FrozenState {
    fn write(self: Box<Self>, to: &mut dyn Write) -> io::Result<()> {
        self.0.write_snapshot(to).map_err(io::Error::other)
    }
}
