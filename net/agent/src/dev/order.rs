//! Orders to a running dev cluster.

use serde::{Deserialize, Serialize};

/// An operation on a running dev cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Order {
    /// Cut two regions or agents off from each other.
    Partition {
        /// A region or an agent.
        one: String,
        /// Another.
        other: String,
    },
    /// Kill an agent.
    Kill {
        /// Its name.
        name: String,
    },
    /// Have everything that an agent sends arrive late.
    Slow {
        /// Its name.
        name: String,
        /// The delay, in ms.
        millis: u64,
    },
    /// Make every network good again and start what was killed.
    Heal,
}
