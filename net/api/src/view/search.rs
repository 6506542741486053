//! Search results.

use std::collections::BTreeMap;

use super::view;

view! {
    /// The results of a prefix search.
    SearchResponse {
        /// The newest index of what was searched.
        index: u64,
        /// Whether the server knows a leader.
        known_leader: bool,
        /// Milliseconds since the server heard from the leader.
        last_contact: u64,
        /// Ids by context.
        matches: BTreeMap<String, Option<Vec<String>>>,
        /// Always empty: a search has no pages.
        next_token: String,
        /// Contexts of which not all was listed.
        truncations: BTreeMap<String, bool>,
    }
}
