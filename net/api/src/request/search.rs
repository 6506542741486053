//! Requests to search.

use crate::view::view;

view! {
    /// A search for the IDs that begin with a prefix.
    SearchRequest {
        /// The prefix.
        prefix: String,
        /// A noun such as `jobs`; `all` if empty.
        context: String,
    }

    /// A search for the names that contain a text.
    FuzzySearchRequest {
        /// The text, in any case.
        text: String,
        /// A noun such as `jobs`; `all` if empty.
        context: String,
        /// The namespace, instead of the query's.
        namespace: String,
    }
}
