//! The deletion of evaluations.

use crate::view::view;

view! {
    /// Deletes evaluations, either by ID or by a filter.
    DeleteEvalsRequest {
        /// Their full IDs.
        #[serde(rename = "EvalIDs")]
        eval_ids: Vec<String>,
        /// An expression that selects them in all namespaces.
        filter: String,
    }
}
