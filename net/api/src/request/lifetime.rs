//! Lifetimes of locks and tokens, which clients write in two ways.

/// A duration. Zero and the empty text leave it to the servers.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize, schemars::JsonSchema)]
#[serde(untagged, expecting = "expected nanoseconds or a duration such as 15s")]
pub enum Lifetime {
    /// Nanoseconds.
    Nanos(i64),
    /// A text such as `15s`.
    Text(String),
}

impl Default for Lifetime {
    fn default() -> Self {
        Self::Nanos(0)
    }
}
