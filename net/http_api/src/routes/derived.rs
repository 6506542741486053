//! Blocking queries for a selection of records, such as the allocations of one job.
//!
//! The newest index among the selected records would miss deletions, and could fall. These answers therefore carry the index of
//! their tables, and a waiting query compares hashes to sleep through changes to other records.

use std::hash::{DefaultHasher, Hash, Hasher};

use serde_json::Value;
use state::{Snapshot, Table};

use super::reading::{index_of, object};
use crate::cluster::Cluster;
use crate::{ApiError, Call, Query, Read, Reply};

/// The index of a selection over the repeated reads of one query.
pub(super) struct SelectionIndex<'a> {
    tables: &'a [Table],
    /// The index that the caller has already seen.
    seen: u64,
    previous_hash: Option<u64>,
}

impl<'a> SelectionIndex<'a> {
    pub(super) const fn new(query: &Query, tables: &'a [Table]) -> Self {
        Self { tables, seen: query.index, previous_hash: None }
    }

    /// Returns the index of the tables, held back to the caller's while the selection is the same as in the previous read.
    pub(super) fn observe(&mut self, state: &Snapshot, selection: &(impl Hash + ?Sized)) -> u64 {
        let index = index_of(state, self.tables);
        if self.seen == 0 {
            return index;
        }

        let mut hasher = DefaultHasher::new();
        selection.hash(&mut hasher);
        let hash = hasher.finish();

        let is_unchanged = self.previous_hash.replace(hash) == Some(hash);
        if is_unchanged { index.min(self.seen) } else { index }
    }
}

/// Answers with a document that `read` derives from some records of `tables`.
pub(super) async fn derived<C: Cluster>(
    call: &Call<C>,
    tables: &[Table],
    mut read: impl FnMut(&Snapshot) -> Result<Value, ApiError>,
) -> Result<Reply, ApiError> {
    let mut index = SelectionIndex::new(&call.query, tables);
    object(call, tables, |state| {
        let value = read(state)?;
        Ok(Read { index: index.observe(state, &value), value })
    })
    .await
}
