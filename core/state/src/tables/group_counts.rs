//! The counts of a job's groups: a sorted list in chunks that copies share.
//!
//! Every entry that moves a count copies its job's summary, and a job may have thousands of groups. A persistent tree
//! would do as well for those, but take ten times the memory for the usual job of one group.
//! Limits: a copy costs a pointer for each chunk, a change the [`CHUNK`] groups of one.

use std::collections::BTreeMap;
use std::ops::Index;
use std::sync::Arc;

use model::{GroupSummary, Name};
use serde::ser::SerializeMap as _;
use serde::{Deserialize, Serialize, Serializer};

/// Groups in a chunk at most.
const CHUNK: usize = 64;

type Chunk = Vec<(Name, GroupSummary)>;

/// The counts of each group, by name. It is stored as a map.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(from = "BTreeMap<Name, GroupSummary>")]
pub struct GroupCounts {
    /// None is empty.
    chunks: Vec<Arc<Chunk>>,
}

impl GroupCounts {
    /// Returns the number of groups.
    #[must_use]
    pub fn len(&self) -> usize {
        self.chunks.iter().map(|chunk| chunk.len()).sum()
    }

    /// Whether there is no group.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.chunks.is_empty()
    }

    /// The counts of one group.
    #[must_use]
    pub fn get(&self, name: &str) -> Option<&GroupSummary> {
        let (chunk, place) = self.find(name);
        Some(&self.chunks.get(chunk)?[place.ok()?].1)
    }

    /// Every group with its counts, by name.
    pub fn iter(&self) -> impl Iterator<Item = (&Name, &GroupSummary)> {
        self.chunks.iter().flat_map(|chunk| chunk.iter()).map(|(name, counts)| (name, counts))
    }

    /// The counts of every group, by name.
    pub fn values(&self) -> impl Iterator<Item = &GroupSummary> {
        self.iter().map(|(_, counts)| counts)
    }

    /// The counts of every group, to be changed.
    pub(crate) fn values_mut(&mut self) -> impl Iterator<Item = &mut GroupSummary> {
        self.chunks.iter_mut().flat_map(|chunk| Arc::make_mut(chunk).iter_mut()).map(|(_, counts)| counts)
    }

    /// The counts of one group, to be changed. A group that is not there is added, with all counts 0.
    pub(crate) fn entry(&mut self, name: &str) -> &mut GroupSummary {
        if self.chunks.is_empty() {
            self.chunks = vec![Arc::new(Vec::with_capacity(1))];
        }
        let (mut chunk, mut place) = self.find(name);
        if place.is_err() && self.chunks[chunk].len() >= CHUNK {
            let upper = Arc::make_mut(&mut self.chunks[chunk]).split_off(CHUNK / 2);
            self.chunks.insert(chunk + 1, Arc::new(upper));
            (chunk, place) = self.find(name);
        }
        let groups = Arc::make_mut(&mut self.chunks[chunk]);
        let (Ok(at) | Err(at)) = place;
        if place.is_err() {
            groups.insert(at, (Name::from(name), GroupSummary::default()));
        }
        &mut groups[at].1
    }

    /// The chunk that a group belongs to, and where it is in that or would be.
    fn find(&self, name: &str) -> (usize, Result<usize, usize>) {
        let begins_by_then = |chunk: &Arc<Chunk>| chunk.first().is_some_and(|first| *first.0 <= *name);
        let chunk = self.chunks.partition_point(begins_by_then).saturating_sub(1);
        let Some(groups) = self.chunks.get(chunk) else { return (chunk, Err(0)) };
        (chunk, groups.binary_search_by(|group| (*group.0).cmp(name)))
    }
}

/// Where chunks end does not count: it depends on the order in which groups came.
impl PartialEq for GroupCounts {
    fn eq(&self, other: &Self) -> bool {
        let end_alike = self.chunks.len() == other.chunks.len()
            && self.chunks.iter().zip(&other.chunks).all(|(own, others)| own.len() == others.len());
        // A chunk that both share is equal by its address alone.
        if end_alike { self.chunks == other.chunks } else { self.iter().eq(other.iter()) }
    }
}

impl Eq for GroupCounts {}

impl Index<&str> for GroupCounts {
    type Output = GroupSummary;

    fn index(&self, name: &str) -> &GroupSummary {
        self.get(name).expect("the summary has a group of that name")
    }
}

impl From<BTreeMap<Name, GroupSummary>> for GroupCounts {
    fn from(groups: BTreeMap<Name, GroupSummary>) -> Self {
        let mut all = Self::default();
        for (name, counts) in &groups {
            *all.entry(name) = *counts;
        }
        all
    }
}

impl Serialize for GroupCounts {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut map = serializer.serialize_map(Some(self.len()))?;
        for (name, counts) in self.iter() {
            map.serialize_entry(name, counts)?;
        }
        map.end()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A thousand groups that came in no order, and the same as a map.
    fn many() -> (GroupCounts, BTreeMap<Name, GroupSummary>) {
        let (mut counts, mut map) = (GroupCounts::default(), BTreeMap::<Name, GroupSummary>::new());
        for step in 0..1_500_u32 {
            let name = format!("g{}", (step * 7_919 + 500) % 1_000);
            counts.entry(&name).running += step;
            map.entry(name.into()).or_default().running += step;
        }
        (counts, map)
    }

    #[test]
    fn groups_are_found_and_stored_as_those_of_a_map() {
        let (counts, map) = many();
        assert!(counts.iter().eq(&map));
        assert!(map.iter().all(|(name, group)| counts.get(name) == Some(group)));
        assert!(["a", "g10x", "z"].iter().all(|name| counts.get(name).is_none()));
        assert_eq!(GroupCounts::default().get("g1"), None);
        let bytes = msgpack::to_vec(&counts).unwrap();
        assert_eq!(bytes, msgpack::to_vec(&map).unwrap());
        assert_eq!(msgpack::from_slice::<GroupCounts>(&bytes).unwrap(), counts);
    }

    #[test]
    fn a_change_copies_only_the_chunk_of_its_group() {
        let (before, _) = many();
        let mut after = before.clone();
        after.entry("g500").failed += 1;
        let copied = before.chunks.iter().zip(&after.chunks).filter(|(old, new)| !Arc::ptr_eq(old, new));
        assert_eq!(copied.count(), 1);
        assert!(after.chunks.iter().all(|chunk| chunk.len() <= CHUNK));
        assert_ne!(before, after);
        after.entry("g500").failed -= 1;
        assert_eq!(before, after);
    }
}
