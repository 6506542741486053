//! Handover of a sticky disk to a new allocation, as `lifecycle::disk` decides.
//!
//! The heir is vacant until it has the disk or a reason to start empty. If it fails or is stopped before that, the data stays
//! where it was, for the heir's replacement.

use std::io;
use std::time::Duration;

use lifecycle::disk::{Absence, Approach, EmptyStart, Location, Outcome, Search, Step, approach};
use model::{AllocId, Name, TaskEventKind};
use tokio::sync::{mpsc, oneshot};
use tokio::time::Instant;

use crate::alloc_dir::{
    AllocPaths, has_disk, mark_occupied, mark_vacant, move_disk, remove_alloc, tasks_with_data,
};
use crate::disk_store::{DiskLabel, DiskStore};
use crate::message::Message;
use crate::migrate::{self, MoveError};
use crate::node_record::{Shortage, unless_hung};
use crate::notes::{Notes, hook_event};
use crate::server_link::DataPlace;
use crate::shared::Shared;

/// The time after which a wait gets a task event.
const LONG_WAIT: Duration = Duration::from_secs(3);

/// An allocation that is to get a disk.
#[derive(Clone)]
pub(super) struct Heir {
    pub(super) id: AllocId,
    pub(super) paths: AllocPaths,
    pub(super) tasks: Vec<Name>,
    /// Newest first.
    pub(super) predecessors: Vec<AllocId>,
    pub(super) label: DiskLabel,
}

/// The handover to one allocation.
pub(super) struct Handover {
    pub(super) heir: Heir,
    /// Whether the disk may come from another node.
    pub(super) migrate: bool,
    /// Whether there are signs of an earlier run, whose data the user may expect.
    pub(super) job_ran_before: bool,
    pub(super) engine: mpsc::Sender<Message>,
    /// Resolves once the heir is told to stop; none if it already was.
    pub(super) stopped: Option<oneshot::Receiver<()>>,
}

#[derive(Debug, thiserror::Error)]
pub(super) enum HandoverError {
    #[error("the allocation was stopped")]
    Stopped,
    #[error(
        "cannot take over the data of allocation {}, which is kept in {} on {}",
        .holder.short(),
        .place.path.clone().unwrap_or_else(|| format!("<alloc_dir>/{}", .holder)),
        .place.node.as_deref().unwrap_or("its node"),
    )]
    Failed { holder: AllocId, place: DataPlace, source: MoveError },
    #[error("cannot prepare the ephemeral disk")]
    Io(#[from] io::Error),
    /// Only from work that leaves the data where it was, never from a move within this node.
    #[error(transparent)]
    Hung(#[from] Shortage),
}

/// One attempt to get a disk.
struct Attempt {
    holder: AllocId,
    place: DataPlace,
    /// After a success, the tasks whose data stayed behind.
    result: Result<Vec<Name>, MoveError>,
}

/// A handover under way.
struct Run<'a> {
    handover: &'a Handover,
    shared: &'a Shared,
    stopped: oneshot::Receiver<()>,
    search: Search,
    began: Instant,
    /// Whether the last event about a wait was about a disconnected node; none before the first.
    told_absence: Option<bool>,
    has_told_copy: bool,
}

impl Handover {
    /// Marks the heir as vacant, before its directories are made. Returns false if an earlier agent did the handover.
    pub(super) async fn begin(&self, shared: &Shared) -> io::Result<bool> {
        let paths = self.heir.paths.clone();
        on_disk(shared, move || {
            if has_disk(&paths)? && !paths.moved().root.try_exists()? {
                return Ok(false);
            }
            mark_vacant(&paths).map(|()| true)
        })
        .await
    }

    /// Brings the disk into the heir's directories. A stop is no failure: the heir just stays vacant.
    pub(super) async fn run(mut self, shared: &Shared) -> Result<(), HandoverError> {
        let Some(stopped) = self.stopped.take() else { return Ok(()) };
        let (search, began) = (Search::default(), Instant::now());
        let mut run =
            Run { handover: &self, shared, stopped, search, began, told_absence: None, has_told_copy: false };
        let result = match &shared.config.disks {
            Some(store) => run.search_store(store).await,
            None => run.search_predecessors().await,
        };

        if matches!(result, Err(HandoverError::Hung(_))) {
            // Its replacement is then sent on to the holder without a look at this disk.
            shared.allocs.show_dir(self.heir.id, false);
        }
        if matches!(result, Err(HandoverError::Stopped)) { Ok(()) } else { result }
    }

    /// Says why the heir starts empty: for `reason`, or else because it has no predecessor.
    async fn announce_empty(&self, reason: Option<EmptyStart>) {
        let fresh = EmptyStart::without_predecessor(self.heir.label.canary, self.job_ran_before);
        if let Some(reason) = reason.or(fresh) {
            self.announce(reason.to_string()).await;
        }
    }

    async fn announce(&self, message: String) {
        tracing::warn!(alloc = %self.heir.id, "{message}");
        self.note(hook_event(TaskEventKind::EPHEMERAL_DISK, message)).await;
    }

    async fn note(&self, event: TaskEventKind) {
        for task in &self.heir.tasks {
            Notes::new(self.engine.clone(), self.heir.id, task).note(event.clone()).await;
        }
    }
}

impl Run<'_> {
    async fn search_predecessors(&mut self) -> Result<(), HandoverError> {
        let handover = self.handover;
        for &holder in &handover.heir.predecessors {
            let mut place = DataPlace::default();
            loop {
                let attempt = self.attempt(holder, place).await?;
                place = attempt.place.clone();
                match self.follow(attempt).await? {
                    Progress::Done => {
                        self.announce_return(holder).await;
                        return Ok(());
                    }
                    Progress::Again => {}
                    Progress::Next => break,
                }
            }
        }

        handover.announce_empty(self.search.empty_start()).await;
        let paths = handover.heir.paths.clone();
        let mark = on_disk(self.shared, move || mark_occupied(&paths));
        Ok(unless_hung(&self.shared.node.shortage, mark).await??)
    }

    /// Says so if the disk of `holder` is not that of the last predecessor, which was on another node.
    async fn announce_return(&self, holder: AllocId) {
        if let Some(EmptyStart::Without(last, Absence::NotMigrated)) = self.search.empty_start() {
            let (holder, last) = (holder.short(), last.short());
            let message =
                format!("Returning to the data of allocation {holder}; any of {last} stays on its node");
            self.handover.note(TaskEventKind::Setup { message: message.into() }).await;
        }
    }

    async fn search_store(&mut self, store: &DiskStore) -> Result<(), HandoverError> {
        loop {
            let (heir, store) = (self.handover.heir.clone(), store.clone());
            let Some(attempt) = on_disk(self.shared, move || heir.claim(&store)).await? else { break };
            match self.follow(attempt).await? {
                Progress::Done => return Ok(()),
                // The store offers only directories that have a disk, so never this one again.
                Progress::Next | Progress::Again => {}
            }
        }

        let previous = self.handover.heir.predecessors.first();
        self.handover.announce_empty(previous.map(|id| EmptyStart::Without(*id, Absence::NoDisk))).await;
        Ok(())
    }

    /// Tries to get the disk of a predecessor. `place` is what earlier attempts have found out.
    async fn attempt(&mut self, holder: AllocId, mut place: DataPlace) -> Result<Attempt, HandoverError> {
        let (shared, heir) = (self.shared, self.handover.heir.clone());
        let (view, source) = (shared.allocs.get(holder), AllocPaths::new(&shared.config.alloc_dir, holder));
        let location = match &view {
            Some(view) if view.has_ended() => Location::EndedHere,
            Some(_) => Location::RunningHere,
            None => Location::Elsewhere,
        };
        if location != Location::Elsewhere {
            place = place_of(&shared.node.current().name, &source);
        }

        let result = match approach(location, self.handover.migrate) {
            Approach::Blocked(Outcome::Absent(absence)) => Err(MoveError::Absent(absence)),
            Approach::Blocked(_) => Err(MoveError::InUse),
            // Its directory may be half removed.
            Approach::Take if view.is_some_and(|view| !view.has_dir) => {
                Err(MoveError::Absent(Absence::NoDisk))
            }
            Approach::Take => on_disk(shared, move || heir.take(&source, Carry::OwnTasks)).await,
            Approach::Fetch => {
                let (handover, has_told) = (self.handover, &mut self.has_told_copy);
                let tell = async {
                    tokio::time::sleep(LONG_WAIT).await;
                    if !std::mem::replace(has_told, true) {
                        let message = format!("Copying the data of allocation {}", holder.short());
                        handover.note(TaskEventKind::Setup { message: message.into() }).await;
                    }
                    std::future::pending::<()>().await;
                };
                let fetch = Box::pin(migrate::fetch(shared, heir.paths.moved(), heir.id, holder, &mut place));
                let fetched = tokio::select! {
                    () = tell => None,
                    fetched = unless_hung(&shared.node.shortage, fetch) => Some(fetched?),
                    _ = &mut self.stopped => None,
                };
                let take = on_disk(shared, move || io::Result::Ok(heir.take_staged(fetched)));
                unless_hung(&shared.node.shortage, take).await??.ok_or(HandoverError::Stopped)?
            }
        };
        Ok(Attempt { holder, place, result })
    }

    /// Carries out the step that follows an attempt.
    async fn follow(
        &mut self,
        Attempt { holder, place, result }: Attempt,
    ) -> Result<Progress, HandoverError> {
        let source = match result {
            Ok(left_behind) if left_behind.is_empty() => return Ok(Progress::Done),
            Ok(left_behind) => {
                let names = left_behind.join(", ");
                let message =
                    format!("Starting without the local data of tasks that the group no longer has: {names}");
                self.handover.announce(message).await;
                return Ok(Progress::Done);
            }
            Err(error) => error,
        };

        let (status, _) = self.shared.contact.standing();
        let pause = match self.search.decide(self.began.elapsed(), holder, source.outcome(status)) {
            Step::Start => return Ok(Progress::Done),
            Step::Next => return Ok(Progress::Next),
            Step::Fail => return Err(HandoverError::Failed { holder, place, source }),
            Step::Wait(pause) => pause,
        };
        let is_absence = matches!(source, MoveError::Awaited);
        if self.began.elapsed() >= LONG_WAIT && self.told_absence.replace(is_absence) != Some(is_absence) {
            let message = format!("Waiting for the data of allocation {}: {source}", holder.short());
            self.handover.note(TaskEventKind::Setup { message: message.into() }).await;
        }
        tokio::select! {
            () = tokio::time::sleep(pause) => Ok(Progress::Again),
            _ = &mut self.stopped => Err(HandoverError::Stopped),
        }
    }
}

/// The state of a search after an attempt.
enum Progress {
    Done,
    Again,
    Next,
}

/// The tasks whose `local` moves with a disk.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Carry {
    OwnTasks,
    /// Also those that the group no longer has, since they may come back.
    AllTasks,
}

/// These block.
impl Heir {
    /// Moves the disk of `source` here, and returns the tasks whose data stayed behind.
    fn take(&self, source: &AllocPaths, carry: Carry) -> Result<Vec<Name>, MoveError> {
        if !has_disk(source)? {
            return Err(MoveError::Absent(Absence::NoDisk));
        }
        let (moving, left_behind): (Vec<Name>, Vec<Name>) = tasks_with_data(source)?
            .into_iter()
            .partition(|task| carry == Carry::AllTasks || self.tasks.contains(task));
        move_disk(source, &self.paths, &moving)?;
        Ok(left_behind)
    }

    /// Takes what was fetched, unless that failed or was given up, and removes the staging directory.
    fn take_staged(&self, fetched: Option<Result<(), MoveError>>) -> Option<Result<Vec<Name>, MoveError>> {
        let staging = self.paths.moved();
        let taken = fetched.map(|fetched| fetched.and_then(|()| self.take(&staging, Carry::OwnTasks)));
        discard(&staging);
        taken
    }

    /// Tries to take its disk from a dev cluster's store. If there is none, its empty one becomes its disk in the same step.
    fn claim(&self, store: &DiskStore) -> io::Result<Option<Attempt>> {
        let disks = store.lock()?;
        disks.label(&self.paths, &self.label)?;
        let Some(found) = disks.find(&self.label, &self.predecessors)? else {
            return mark_occupied(&self.paths).map(|()| None);
        };

        let carry = if store.persists { Carry::AllTasks } else { Carry::OwnTasks };
        let result = if found.in_use { Err(MoveError::InUse) } else { self.take(&found.paths, carry) };
        if result.is_ok() && found.is_parked {
            discard(&found.paths);
        }
        Ok(Some(Attempt { holder: found.holder, place: place_of("this machine", &found.paths), result }))
    }
}

fn discard(paths: &AllocPaths) {
    if let Err(error) = remove_alloc(paths) {
        tracing::warn!(dir = %paths.root.display(), %error, "cannot clean up after the handover of a disk");
    }
}

fn place_of(node: &str, paths: &AllocPaths) -> DataPlace {
    DataPlace { node: Some(node.to_owned()), path: Some(paths.root.display().to_string()) }
}

async fn on_disk<T: Send + 'static, E: From<io::Error> + Send + 'static>(
    shared: &Shared,
    work: impl FnOnce() -> Result<T, E> + Send + 'static,
) -> Result<T, E> {
    shared.block(work).await.ok_or_else(|| io::Error::other("the client is shutting down"))?
}
