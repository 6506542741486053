//! Folding of repeats: what happens again and again within an hour is one record with a count.

use std::collections::BTreeMap;

use model::{JobKey, Nanos};
use state::Author;

use crate::{Action, AllocRef, Record, Subject};

/// The longest time that one stored record spans, and the longest pause within one row of a list.
pub(crate) const WINDOW: Nanos = Nanos::from_mins(60);

/// The records that count as repeats of each other.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Likeness {
    /// Those about the same allocations, so that the history of each stays whole.
    Exact,
    /// Also those about other allocations and children of the job, as a list shows them.
    AcrossAllocs,
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Key {
    subject: Subject,
    action: Action,
    message: String,
    author: Option<Author>,
    allocs: Vec<AllocRef>,
    preempted_by: Option<JobKey>,
}

/// Takes records from the newest to the oldest.
pub(crate) struct Folder {
    likeness: Likeness,
    pub(crate) rows: Vec<Record>,
    /// The oldest row of each kind.
    open: BTreeMap<Key, usize>,
    /// The oldest row in which each subject was removed. Earlier records are about another object of the same name.
    removed: BTreeMap<Subject, usize>,
}

impl Folder {
    pub(crate) fn new(likeness: Likeness) -> Self {
        Self { likeness, rows: Vec::new(), open: BTreeMap::new(), removed: BTreeMap::new() }
    }

    /// Adds a record to the row that it repeats, or as a new row. Returns false if that would be one more than `limit`.
    pub(crate) fn add(&mut self, record: Record, limit: usize) -> bool {
        let key = can_repeat(record.action).then(|| self.key(&record));
        let open = key.as_ref().and_then(|key| {
            let at = *self.open.get(key)?;
            self.removed.get(&key.subject).is_none_or(|removed| *removed < at).then_some(at)
        });
        let row = open.and_then(|at| self.rows.get_mut(at));
        let is_near = |row: &&mut Record| match self.likeness {
            Likeness::Exact => row.time.since(record.began()) <= WINDOW,
            Likeness::AcrossAllocs => row.began().since(record.time) <= WINDOW,
        };

        if let Some(row) = row.filter(is_near) {
            absorb(row, record);
        } else if self.rows.len() < limit {
            self.open.extend(key.map(|key| (key, self.rows.len())));
            if matches!(record.action, Action::Deleted | Action::JobPurged) {
                self.removed.insert(record.subject.clone(), self.rows.len());
            }
            self.rows.push(record);
        } else {
            return false;
        }
        true
    }

    fn key(&self, record: &Record) -> Key {
        let is_exact = self.likeness == Likeness::Exact;
        Key {
            subject: Subject {
                child: record.subject.child.clone().filter(|_| is_exact),
                ..record.subject.clone()
            },
            action: record.action,
            message: record.message.clone(),
            author: record.author.clone(),
            allocs: if is_exact { record.allocs.clone() } else { Vec::new() },
            preempted_by: record.preempted_by.clone(),
        }
    }
}

/// Each step of an operator keeps its own record, and so does what a chain of causes may begin with.
const fn can_repeat(action: Action) -> bool {
    !matches!(
        action,
        Action::JobRun
            | Action::JobScaled
            | Action::JobReverted
            | Action::JobStopped
            | Action::JobStarted
            | Action::JobPurged
            | Action::RestartChanged
            | Action::DeploymentChanged
            | Action::NodeDown
            | Action::NodeDraining
            | Action::NodeChanged
            | Action::Deleted
    )
}

impl Record {
    /// Whether [`fold_repeats`] may find another like it. An allocation or a child job begins and ends only once.
    #[must_use]
    pub const fn can_fold(&self) -> bool {
        match self.action {
            Action::AllocPlaced
            | Action::AllocStopped
            | Action::AllocCompleted
            | Action::AllocFailed
            | Action::JobLaunched => false,
            Action::JobSucceeded | Action::JobFailed => self.subject.child.is_none(),
            action => can_repeat(action),
        }
    }
}

fn absorb(row: &mut Record, earlier: Record) {
    row.first_time = Some(earlier.began().min(row.began()));
    row.repeats = row.repeats.saturating_add(earlier.repeats).saturating_add(1);
    for alloc in earlier.allocs {
        if row.allocs.len() < Record::MAX_ALLOCS && row.allocs.iter().all(|known| known.id != alloc.id) {
            row.allocs.push(alloc);
        }
    }
}

/// Folds records that are in the order of their places. A folded one takes the place of its last repeat.
#[must_use]
pub fn fold_repeats(records: Vec<Record>) -> Vec<Record> {
    let mut folder = Folder::new(Likeness::Exact);
    for record in records.into_iter().rev() {
        folder.add(record, usize::MAX);
    }
    folder.rows.reverse();
    folder.rows
}
