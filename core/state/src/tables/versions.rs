//! The kept versions of one job, or their submissions: a sorted list.
//!
//! Limits: a change after a snapshot copies the list. A job keeps a handful of versions, beside those that are tagged or in use.

use std::sync::Arc;

/// Records by version. Clones share the list, since a table clones the neighbours of each entry that changes.
#[derive(Debug)]
pub(crate) struct Versions<T>(Arc<Vec<(u64, Arc<T>)>>);

impl<T> Versions<T> {
    fn find(&self, version: u64) -> Result<usize, usize> {
        self.0.binary_search_by_key(&version, |entry| entry.0)
    }

    pub(crate) fn get(&self, version: u64) -> Option<&Arc<T>> {
        self.find(version).ok().map(|at| &self.0[at].1)
    }

    /// Every record, oldest first.
    pub(crate) fn values(&self) -> impl DoubleEndedIterator<Item = &Arc<T>> {
        self.0.iter().map(|entry| &entry.1)
    }

    pub(crate) fn insert(&mut self, version: u64, record: Arc<T>) {
        match self.find(version) {
            Ok(at) => Arc::make_mut(&mut self.0)[at].1 = record,
            Err(at) => Arc::make_mut(&mut self.0).insert(at, (version, record)),
        }
    }

    pub(crate) fn remove(&mut self, version: u64) {
        if let Ok(at) = self.find(version) {
            Arc::make_mut(&mut self.0).remove(at);
        }
    }
}

impl<T> Default for Versions<T> {
    fn default() -> Self {
        Self(Arc::default())
    }
}

impl<T> Clone for Versions<T> {
    fn clone(&self) -> Self {
        Self(Arc::clone(&self.0))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn versions_are_in_order_and_each_is_there_once() {
        let mut versions = Versions::default();
        for (version, record) in [(4, 'a'), (1, 'b'), (9, 'c'), (4, 'd')] {
            versions.insert(version, Arc::new(record));
        }
        versions.remove(9);
        versions.remove(2);
        assert_eq!(versions.values().map(|record| **record).collect::<String>(), "bd");
        assert_eq!((versions.get(1), versions.get(9)), (Some(&Arc::new('b')), None));
    }
}
