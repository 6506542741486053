//! The machine as openraft sees it: entries are applied in order, snapshots are built beside that.
//!
//! Limits: building works on a frozen state, so it never delays an apply; installing replaces the machine's state and
//! runs between two applies; entries are taken in runs of little more than [`RUN_BYTES`], and of at most [`RUN`] where
//! proposers may wait. They wait for further runs until [`RUN`] of them do, or [`SHOWN_BYTES`] are applied. Behind a command
//! that the machine does not understand nothing is applied. Of a command in parts the machine hears only when it is whole, or
//! will never be.

use std::io;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use futures::{Stream, TryStreamExt};
use openraft::storage::{ApplyResponder, EntryResponder, RaftSnapshotBuilder, RaftStateMachine};
use openraft::{AsyncRuntime, OptionalSend, Snapshot};
use parking_lot::Mutex;

use super::Types;
use super::read_ahead::each_entry;
use crate::disk::{is_full, is_released};
use crate::machine::{Frozen, Machine};
use crate::member::StoredNode;
use crate::parts::{Part, Unfinished};
use crate::snapshot::{Snapshots, Stored};
use crate::wal::{LeaderId, LogId, Payload, SnapshotMeta, StoredMembership, Wal};
use crate::{Encoded, Reply, ServerId};

/// Entries that are applied together: their proposers are answered once readers see what all of them wrote.
const RUN: usize = 256;
/// Bytes of commands with which a run ends, too: one large plan is as much work as many small entries.
const RUN_BYTES: usize = 256 << 10;
/// Bytes of commands after which their proposers are answered although more is committed. What readers were shown has to be
/// copied before it changes again, so the pieces of a plan are cheapest when they are shown together.
const SHOWN_BYTES: usize = 1 << 20;
/// Bytes of commands that are worth a thread of their own to decode them.
const MANY_BYTES: usize = 64 << 10;
/// The pause after an attempt to replace a damaged snapshot: a bad disk may spoil each new one as well.
const REPAIR_PAUSE: Duration = Duration::from_secs(10);

/// Committed entries, and who waits for them.
type Run<Rt> = Vec<EntryResponder<Types<Rt>>>;
/// Proposers, each with its answer.
type Answers<Rt> = Vec<(ApplyResponder<Types<Rt>>, Reply)>;

type StoredSnapshot = Snapshot<LeaderId, ServerId, StoredNode, Stored>;

/// The machine's own message on why it halted; empty while it runs.
pub(crate) type Halted = Arc<OnceLock<String>>;

/// The machine together with what consensus keeps beside it.
pub(crate) struct StateMachine {
    machine: Arc<dyn Machine>,
    halted: Halted,
    snapshots: Arc<Snapshots>,
    wal: Arc<Wal>,
    applied: Option<LogId>,
    membership: StoredMembership,
    unfinished: Unfinished,
    /// Held while a damaged snapshot is replaced.
    repairing: Arc<futures::lock::Mutex<()>>,
}

impl StateMachine {
    pub(crate) fn new(
        machine: Arc<dyn Machine>,
        halted: Halted,
        snapshots: Arc<Snapshots>,
        wal: Arc<Wal>,
    ) -> Self {
        Self {
            machine,
            halted,
            snapshots,
            wal,
            applied: None,
            membership: StoredMembership::default(),
            unfinished: Unfinished::default(),
            repairing: Arc::default(),
        }
    }

    /// Goes on from the snapshot that the machine was `restored` from, if any, with the committed entries behind it, and
    /// shows readers the result.
    ///
    /// openraft would apply them 64 at a time: the state would be copied for readers after each such run, and little would
    /// be decoded ahead.
    pub(crate) fn resume(&mut self, restored: Option<SnapshotMeta>) -> io::Result<()> {
        if let Some(meta) = restored {
            self.applied = meta.last_log_id;
            self.membership = meta.last_membership;
        }
        if let Some(committed) = self.wal.committed().filter(|committed| Some(*committed) > self.applied) {
            let indexes = self.applied.map_or(0, |id| id.index + 1)..committed.index + 1;
            let (wal, machine) = (Arc::clone(&self.wal), Arc::clone(&self.machine));
            each_entry(&wal, machine.as_ref(), indexes, &mut |entry| {
                self.apply_one(entry.log_id, entry.payload).map(drop)
            })?;
        }
        if self.applied.is_some() {
            self.machine.publish();
        }
        self.machine.note_unconfirmed(&self.unconfirmed()?);
        Ok(())
    }

    /// Returns the commands of the log that the machine has not been given.
    fn unconfirmed(&self) -> io::Result<Vec<(u64, Encoded)>> {
        let first = self.settled().map_or(0, |id| id.index + 1);
        let mut unfinished = Unfinished::default();
        let commands = self.wal.read(first..u64::MAX, usize::MAX)?.into_iter().filter_map(|entry| {
            let Payload::Normal(command) = entry.payload else { return None };
            Some((entry.log_id.index, unfinished.assemble(entry.log_id, command)?))
        });
        Ok(commands.collect())
    }

    fn builder(&self) -> Builder {
        Builder {
            meta: SnapshotMeta { last_log_id: self.settled(), last_membership: self.membership.clone() },
            state: Mutex::new(Some(self.machine.freeze())),
            log_written: self.wal.written_bytes(),
            snapshots: self.snapshots.clone(),
        }
    }

    /// Starts writing a snapshot in place of a damaged one. openraft need not be told: it asks for the newest before each transfer.
    fn repair_snapshot<Rt: AsyncRuntime>(&self) {
        let Some(repairing) = self.repairing.try_lock_owned() else { return };
        let mut builder = self.builder();
        // Ends by itself, and cannot write once the directory is released.
        drop(Rt::spawn(async move {
            let built = RaftSnapshotBuilder::<Types<Rt>>::build_snapshot(&mut builder).await;
            if built.is_ok_and(|built| !built.snapshot.is_damaged()) {
                tracing::info!("the damaged snapshot was replaced");
            }
            drop(builder);

            Rt::sleep(REPAIR_PAUSE).await;
            drop(repairing);
        }));
    }

    /// Remembers why the machine goes on no more.
    fn halt(&self, error: io::Error) -> io::Error {
        self.halted.get_or_init(|| error.to_string());
        error
    }

    fn apply_one(&mut self, id: LogId, payload: Payload) -> io::Result<Reply> {
        let payload = match payload {
            Payload::Normal(command) if let Some(part) = command.part => {
                let Some(whole) = self.add_part(id, part, command) else {
                    self.applied = Some(id);
                    return Ok(Reply::empty());
                };
                Payload::Normal(whole)
            }
            other => {
                self.pass_over(id.index);
                other
            }
        };
        let reply = match payload {
            Payload::Normal(command) => {
                self.machine.apply(id.index, &command).map_err(|error| self.halt(error))?
            }
            Payload::Blank => {
                self.machine.applied(id.index);
                Reply::empty()
            }
            Payload::Membership(membership) => {
                self.membership = StoredMembership::new(Some(id), membership);
                self.machine.applied(id.index);
                Reply::empty()
            }
        };
        self.applied = Some(id);
        Ok(reply)
    }

    /// Takes a part of a command and returns that once it is whole.
    fn add_part(&mut self, id: LogId, part: Part, command: Encoded) -> Option<Encoded> {
        if !self.unfinished.goes_on(id, part) {
            self.pass_over(id.index);
        }
        if !self.unfinished.goes_on(id, part) {
            // Its beginning was dropped: nothing of it counts.
            self.machine.applied(id.index);
            return None;
        }
        let whole = self.unfinished.add(id, part, command, self.applied)?;
        self.pass_over(id.index);
        Some(whole)
    }

    /// Announces the entries before `index` that only held parts, as entries that change nothing.
    fn pass_over(&mut self, index: u64) {
        self.unfinished.take().filter(|part| *part < index).for_each(|part| self.machine.applied(part));
    }

    /// Returns the last entry whose effect the machine has.
    fn settled(&self) -> Option<LogId> {
        if self.unfinished.is_empty() { self.applied } else { self.unfinished.before() }
    }

    /// Applies a run, up to a command that the machine does not understand, and returns its proposers with their
    /// answers. Where this server has not decoded much of the next one, as on a follower, another thread does that
    /// meanwhile.
    fn apply_run<Rt: AsyncRuntime>(
        &mut self,
        run: Run<Rt>,
        next: &mut Run<Rt>,
    ) -> (Answers<Rt>, io::Result<()>) {
        let waiting = next.iter_mut().filter_map(|(entry, _)| match &mut entry.payload {
            Payload::Normal(command) if command.decoded.is_none() && command.part.is_none() => Some(command),
            Payload::Normal(_) | Payload::Blank | Payload::Membership(_) => None,
        });
        let mut undecoded: Vec<&mut Encoded> = waiting.collect();
        let machine = Arc::clone(&self.machine);
        std::thread::scope(|scope| {
            if undecoded.iter().map(|command| command.bytes.len()).sum::<usize>() >= MANY_BYTES {
                scope.spawn(move || undecoded.iter_mut().for_each(|command| machine.decode(command)));
            }
            let mut answers = Vec::new();
            for (entry, responder) in run {
                match self.apply_one(entry.log_id, entry.payload) {
                    Ok(reply) => answers.extend(responder.map(|responder| (responder, reply))),
                    Err(error) => return (answers, Err(error)),
                }
            }
            (answers, Ok(()))
        })
    }
}

/// Returns the bytes of an entry's command.
fn bytes_of(payload: &Payload) -> usize {
    match payload {
        Payload::Normal(command) => command.bytes.len(),
        Payload::Blank | Payload::Membership(_) => 0,
    }
}

/// Returns the next run, and whether there may be more behind it.
async fn next_run<Rt, S>(entries: &mut S) -> (Run<Rt>, io::Result<bool>)
where
    Rt: AsyncRuntime,
    S: Stream<Item = io::Result<EntryResponder<Types<Rt>>>> + Unpin,
{
    let (mut run, mut bytes) = (Vec::new(), 0);
    while run.len() < RUN && bytes < RUN_BYTES {
        match entries.try_next().await {
            Ok(Some(next)) => {
                bytes += bytes_of(&next.0.payload);
                run.push(next);
            }
            Ok(None) => return (run, Ok(false)),
            Err(error) => return (run, Err(error)),
        }
    }
    (run, Ok(true))
}

impl<Rt: AsyncRuntime> RaftStateMachine<Types<Rt>> for StateMachine {
    type SnapshotData = Stored;
    type SnapshotBuilder = Builder;

    async fn applied_state(&mut self) -> io::Result<(Option<LogId>, StoredMembership)> {
        Ok((self.applied, self.membership.clone()))
    }

    async fn apply<S>(&mut self, mut entries: S) -> io::Result<()>
    where
        S: Stream<Item = io::Result<EntryResponder<Types<Rt>>>> + Unpin + OptionalSend,
    {
        let (mut run, mut more) = next_run::<Rt, S>(&mut entries).await;
        let mut waiting: Answers<Rt> = Vec::new();
        let mut unshown = 0;
        loop {
            let mut next = Vec::new();
            if matches!(more, Ok(true)) {
                (next, more) = next_run::<Rt, S>(&mut entries).await;
            }
            for (entry, _) in &run {
                unshown += bytes_of(&entry.payload);
            }
            let (answers, done) = self.apply_run::<Rt>(run, &mut next);
            waiting.extend(answers);
            // Where nobody waits, readers are shown the whole at its end.
            let is_due = waiting.len() >= RUN || (!waiting.is_empty() && unshown >= SHOWN_BYTES);
            if next.is_empty() || is_due || done.is_err() {
                self.machine.publish();
                waiting.drain(..).for_each(|(responder, reply)| responder.send(reply));
                unshown = 0;
            }
            done?;
            if next.is_empty() {
                break;
            }
            run = next;
        }
        if let Some(applied) = self.applied {
            self.wal.applied(applied.index);
        }
        more.map(|_| ())
    }

    async fn get_snapshot_builder(&mut self) -> Builder {
        self.builder()
    }

    async fn install_snapshot(&mut self, meta: &SnapshotMeta, snapshot: Stored) -> io::Result<()> {
        let stored = self.snapshots.publish_blocking(snapshot).await?;
        if stored.meta.last_log_id > meta.last_log_id {
            tracing::info!("a newer snapshot than the installed one is kept");
        }
        self.snapshots.covers_log(self.wal.written_bytes());
        self.machine.restore(&mut stored.content()).map_err(|error| self.halt(error))?;
        self.machine.publish();
        self.applied = stored.meta.last_log_id;
        self.membership = stored.meta.last_membership.clone();
        self.unfinished = Unfinished::default();
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> io::Result<Option<StoredSnapshot>> {
        let newest = self.snapshots.newest();
        if newest.as_ref().is_some_and(Stored::is_damaged) {
            self.repair_snapshot::<Rt>();
        }
        Ok(newest.map(|stored| Snapshot { meta: stored.meta.clone(), snapshot: stored }))
    }
}

/// Writes one snapshot of a frozen state.
pub(crate) struct Builder {
    meta: SnapshotMeta,
    state: Mutex<Option<Box<dyn Frozen>>>,
    /// The log position, in bytes.
    log_written: u64,
    snapshots: Arc<Snapshots>,
}

impl<Rt: AsyncRuntime> RaftSnapshotBuilder<Types<Rt>> for Builder {
    type SnapshotData = Stored;

    async fn build_snapshot(&mut self) -> io::Result<StoredSnapshot> {
        let state = self.state.lock().take();
        let state = state.ok_or_else(|| io::Error::other("a snapshot is built once"))?;
        let saved = self.snapshots.save(self.meta.clone(), state).await;
        let stored = match (saved, self.snapshots.newest()) {
            (Err(error), _) if is_released(&error) => return Err(error),
            // A full disk ends no server: the log behind the older snapshot, or all of it, is kept.
            (Err(error), Some(older)) => {
                tracing::error!(%error, "a snapshot could not be written");
                older
            }
            (Err(error), None) if is_full(&error) => {
                tracing::error!(%error, "the first snapshot could not be written");
                Stored::none()
            }
            (saved, _) => {
                let saved = saved?;
                self.snapshots.covers_log(self.log_written);
                saved
            }
        };
        Ok(Snapshot { meta: stored.meta.clone(), snapshot: stored })
    }
}
