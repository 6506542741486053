//! The chain of causes of an allocation: why it was placed, what befell it and why it ended, and the same for those that it replaced.
//!
//! Limits: [`MAX_PREDECESSORS`] earlier allocations, and [`MAX_RECORDS`] records of each.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use model::{AllocId, Timestamp};

use crate::fold::{Folder, Likeness};
use crate::query::{MIN_ID_DIGITS, id_bytes};
use crate::{Action, Position, Record, Scan, Source, Viewer};

const MAX_PREDECESSORS: usize = 5;
const MAX_RECORDS: usize = 100;

/// The reason why an allocation has no chain.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ChainError {
    /// The text is not the beginning of an id.
    #[error("{0:?} is not an allocation ID, or its first {MIN_ID_DIGITS} digits or more")]
    NoId(String),
    /// The reader may see no record of it.
    #[error("the history has no allocation {0:?}")]
    Unknown(String),
    /// It is the beginning of several.
    #[error("{0:?} is the beginning of the allocations {1} and {2}")]
    Ambiguous(String, AllocId, AllocId),
}

/// Returns the chain of the allocation whose id begins with `prefix`, the oldest record first.
///
/// # Errors
/// The prefix names no allocation that the reader may see, or several.
pub fn chain_of_causes(
    source: &dyn Source,
    viewer: Viewer<'_>,
    prefix: &str,
) -> Result<Vec<Record>, ChainError> {
    let search = Search { source, viewer };
    let mut id = search.resolve(prefix)?;
    let mut chain = BTreeMap::new();

    for _ in 0..=MAX_PREDECESSORS {
        let own = search.of_alloc(id);
        let Some(oldest) = own.last() else { break };
        id = oldest.allocs.first().map_or(AllocId::NONE, |alloc| alloc.previous);

        let causes: Vec<Record> = own.iter().filter_map(|record| search.cause_of(record)).collect();
        for record in own.into_iter().chain(causes) {
            chain.entry((record.position, record.allocs.first().map(|alloc| alloc.id))).or_insert(record);
        }
        if id.is_none() {
            break;
        }
    }

    if chain.is_empty() {
        Err(ChainError::Unknown(prefix.to_owned()))
    } else {
        Ok(chain.into_values().collect())
    }
}

struct Search<'a> {
    source: &'a dyn Source,
    viewer: Viewer<'a>,
}

impl Search<'_> {
    fn scan(&self, needle: Vec<u8>, before: Position, mut visit: impl FnMut(Record) -> ControlFlow<()>) {
        let scan = Scan { before, since: Timestamp::NEVER, until: Timestamp(i64::MAX), needles: &[needle] };
        self.source.scan(scan, &mut |record| {
            let seen = self.viewer.view(record).filter(|record| record.position < before);
            seen.map_or(ControlFlow::Continue(()), &mut visit)
        });
    }

    fn resolve(&self, prefix: &str) -> Result<AllocId, ChainError> {
        let prefix = prefix.to_ascii_lowercase();
        if let Ok(id) = prefix.parse() {
            return Ok(id);
        }

        let needle = id_bytes(&prefix).ok_or_else(|| ChainError::NoId(prefix.clone()))?;
        let mut found = Vec::new();
        self.scan(needle.clone(), Position::END, |record| {
            let ids = record
                .allocs
                .iter()
                .map(|alloc| alloc.id)
                .filter(|id| id.0.to_be_bytes().starts_with(&needle));
            for id in ids.filter(|id| id.to_string().starts_with(&prefix)) {
                if !found.contains(&id) {
                    found.push(id);
                }
            }
            if found.len() > 1 { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        });

        match found[..] {
            [] => Err(ChainError::Unknown(prefix)),
            [id] => Ok(id),
            [one, other, ..] => Err(ChainError::Ambiguous(prefix, one, other)),
        }
    }

    /// Returns the records of one allocation, the newest first. Its placement is always among them.
    fn of_alloc(&self, id: AllocId) -> Vec<Record> {
        let mut folder = Folder::new(Likeness::AcrossAllocs);
        self.scan(id.0.to_be_bytes().into(), Position::END, |mut record| {
            record.allocs.retain(|alloc| alloc.id == id);
            if record.allocs.is_empty() {
                return ControlFlow::Continue(());
            }
            let is_first = record.action == Action::AllocPlaced;
            folder.add(record, MAX_RECORDS + usize::from(is_first));
            if is_first { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        });
        folder.rows
    }

    /// Returns the last change of its job or node that has led to an event.
    fn cause_of(&self, effect: &Record) -> Option<Record> {
        const OF_JOB: &[Action] = &[
            Action::JobRun,
            Action::JobScaled,
            Action::JobReverted,
            Action::JobStopped,
            Action::JobStarted,
            Action::JobPurged,
            Action::JobLaunched,
        ];
        let alloc = effect.allocs.first()?;
        let of_job = || (effect.subject.own_name().as_bytes().to_vec(), OF_JOB);
        let of_node = |actions| (alloc.node.0.to_be_bytes().to_vec(), actions);
        let (needle, actions) = match effect.action {
            Action::AllocPlaced | Action::AllocStopped => of_job(),
            Action::AllocMigrated => of_node(&[Action::NodeDraining][..]),
            Action::AllocLost => of_node(&[Action::NodeDown, Action::NodeDisconnected]),
            _ => return None,
        };

        let mut cause = None;
        self.scan(needle, effect.position, |record| {
            let is_related = record.subject == effect.subject || record.subject.node == alloc.node;
            if is_related && actions.contains(&record.action) {
                cause = Some(record);
                return ControlFlow::Break(());
            }
            ControlFlow::Continue(())
        });
        cause
    }
}
