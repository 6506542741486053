//! Search results.

use std::collections::BTreeMap;

use super::view;

view! {
    /// The results of a prefix search.
    SearchResponse {
        /// Ids by context.
        matches: BTreeMap<String, Option<Vec<String>>>,
        /// Contexts of which not all was listed.
        truncations: BTreeMap<String, bool>,
    }
}
