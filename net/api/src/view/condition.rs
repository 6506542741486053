//! Conditions of agents.

use super::view;

view! {
    /// A lasting failure of an agent's background work.
    ConditionView {
        /// The area, such as `clock` or `firewall`.
        kind: String,
        /// Tells conditions of one kind apart.
        subject: String,
        /// The failure.
        message: String,
        /// Advice for the operator.
        remedy: String,
        /// The first failure in a row, as RFC 3339.
        since: String,
    }
}
