//! The handover of a sticky disk, as `lifecycle::disk` directs it.

use std::collections::VecDeque;

use lifecycle::disk::{Absence, Approach, Location, Outcome, Search, Step, approach};
use model::link::Assignment;
use model::{AllocId, Timestamp};
use state::storage::DiskOutlook;

use super::agent::Surroundings;
use super::storage::{Data, Place};

/// The seconds that a disk takes from one host to another.
const TRANSFER: u32 = 4;

/// The state of a handover after an attempt.
pub(super) enum Progress {
    Waiting,
    Done,
    Failed,
}

#[derive(Debug)]
pub(super) struct Handover {
    heir: AllocId,
    /// Those that are left to try, newest first.
    predecessors: VecDeque<AllocId>,
    search: Search,
    transferred: u32,
}

impl Handover {
    pub(super) fn new(heir: &Assignment) -> Self {
        let predecessors =
            [heir.previous].into_iter().chain(heir.earlier.iter().copied()).filter(|id| !id.is_none());
        Self {
            heir: heir.id,
            predecessors: predecessors.collect(),
            search: Search::default(),
            transferred: 0,
        }
    }

    /// Works for one second.
    pub(super) fn advance(
        &mut self,
        around: &mut Surroundings<'_>,
        migrate: bool,
        locate: impl Fn(AllocId) -> Location,
    ) -> Progress {
        let target = Place::Disk(around.node, self.heir);
        while let Some(&id) = self.predecessors.front().filter(|_| !around.storage.contains_key(&target)) {
            let found = match approach(locate(id), migrate) {
                Approach::Blocked(outcome) => Err(outcome),
                _ if std::mem::take(around.fails_handover) => Err(Outcome::Failed),
                Approach::Take => around
                    .storage
                    .remove(&Place::Disk(around.node, id))
                    .ok_or(Outcome::Absent(Absence::NoDisk)),
                Approach::Fetch => self.fetch(around, id),
            };
            around.storage.extend(found.ok().map(|data| (target.clone(), data)));

            let elapsed = around.now.since(Timestamp(0)).to_duration();
            match self.search.decide(elapsed, id, found.err().unwrap_or(Outcome::Taken)) {
                Step::Start | Step::Next => self.predecessors.pop_front(),
                Step::Wait(_) => return Progress::Waiting,
                Step::Fail => return Progress::Failed,
            };
        }
        around.storage.entry(target).or_insert(Data::new(self.heir));
        Progress::Done
    }

    fn fetch(&mut self, around: &Surroundings<'_>, id: AllocId) -> Result<Data, Outcome> {
        let state = around.state.ok_or(Outcome::Awaited)?;
        let holder = state.alloc(id).ok_or(Outcome::NotFound)?;
        let node = holder.node;
        let Some(running) = around.peers.get(&node) else {
            return Err(match state.disk_outlook(around.now, holder) {
                DiskOutlook::Expected => Outcome::Unreachable,
                DiskOutlook::Awaited => Outcome::Awaited,
                DiskOutlook::GivenUp => Outcome::Absent(Absence::NodeDown),
            });
        };
        if running.contains(&id) {
            return Err(Outcome::InUse);
        }

        let data = *around.storage.get(&Place::Disk(node, id)).ok_or(Outcome::Absent(Absence::NoDisk))?;
        self.transferred += 1;
        if self.transferred < TRANSFER { Err(Outcome::InUse) } else { Ok(data) }
    }
}
