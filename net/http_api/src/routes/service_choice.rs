//! A stable choice among the instances of a service.
//!
//! Limits: takes at most as many as there are.

use model::Name;

use crate::ApiError;

/// `choose=<n>|<key>`: the same few for the same key, as long as they are there.
pub(super) struct Choice {
    count: usize,
    key: String,
}

impl Choice {
    pub(super) fn parse(text: &str) -> Result<Option<Self>, ApiError> {
        if text.is_empty() {
            return Ok(None);
        }
        let bad = || ApiError::bad_request("failed to parse choose: expected <number>|<key>");
        let (count, key) = text.split_once('|').ok_or_else(bad)?;
        let count = count.parse().ok().filter(|count| *count > 0).ok_or_else(bad)?;
        Ok(Some(Self { count, key: key.to_owned() }))
    }

    /// Keeps those whose hash with the key is largest, in their order (rendezvous hashing).
    pub(super) fn keep<T>(&self, entries: &mut Vec<T>, id: impl Fn(&T) -> &Name) {
        let weight = |entry: &T| {
            let bytes = self.key.bytes().chain([0]).chain(id(entry).bytes());
            bytes.fold(0_u64, |hash, byte| model::splitmix(hash ^ u64::from(byte)))
        };
        let mut weights: Vec<(u64, usize)> =
            entries.iter().enumerate().map(|(position, entry)| (weight(entry), position)).collect();
        weights.sort_unstable_by(|a, b| b.cmp(a));
        let mut kept = vec![false; entries.len()];
        for (_, position) in weights.into_iter().take(self.count) {
            kept[position] = true;
        }
        let mut position = 0;
        entries.retain(|_| {
            position += 1;
            kept[position - 1]
        });
    }
}
