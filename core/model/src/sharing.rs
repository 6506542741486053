//! Access modes of volumes: how many nodes may have one at a time, and how many writers.

/// The number of simultaneous writers that a volume allows.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Writers {
    /// Nobody: it is only read.
    None,
    /// One.
    One,
    /// Any number.
    Many,
}

/// The sharing that an access mode allows.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Sharing {
    /// Only one node has the volume at a time.
    pub one_node: bool,
    /// The number of writers allowed.
    pub writers: Writers,
}

impl Sharing {
    /// Returns the sharing that the named mode allows; none for an unknown name.
    #[must_use]
    pub fn of(access_mode: &str) -> Option<Self> {
        let (one_node, writers) = match access_mode {
            "single-node-reader-only" => (true, Writers::None),
            "single-node-writer" | "single-node-single-writer" => (true, Writers::One),
            "single-node-multi-writer" => (true, Writers::Many),
            "multi-node-reader-only" => (false, Writers::None),
            "multi-node-single-writer" => (false, Writers::One),
            "multi-node-multi-writer" => (false, Writers::Many),
            _ => return None,
        };
        Some(Self { one_node, writers })
    }
}
