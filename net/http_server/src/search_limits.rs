//! The operator's limits on searches.

/// The limits on searches.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SearchLimits {
    /// Whether parts of names can be searched for.
    pub fuzzy_enabled: bool,
    /// Matches shown per context when ids are searched.
    pub query: usize,
    /// Matches shown per context when names are searched.
    pub results: usize,
    /// Shortest part of a name that can be searched for.
    pub shortest: usize,
}

impl Default for SearchLimits {
    fn default() -> Self {
        Self { fuzzy_enabled: true, query: 20, results: 100, shortest: 2 }
    }
}
