//! Requests about the intentions of the service mesh.

use crate::view::view;

view! {
    /// Stores an intention.
    IntentionRequest {
        /// The caller, as `service` or `namespace/service`.
        source: String,
        /// The service that is called.
        destination: String,
        /// `allow` or `deny`.
        action: String,
        /// A note for people.
        description: String,
        /// Whether it may replace one with the same source and destination.
        replace: bool,
    }
}
