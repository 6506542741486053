//! Access modes of volumes: how many nodes may have one at a time, and how many writers.

use crate::document::Choice;
use crate::word::words;

words! {
    /// The users that a volume may have at a time.
    AccessMode {
        /// Readers on one node.
        SingleNodeReaderOnly = "single-node-reader-only",
        /// One writer on one node.
        SingleNodeWriter = "single-node-writer",
        /// The same; a host volume then has no other user.
        SingleNodeSingleWriter = "single-node-single-writer",
        /// Any number of writers on one node.
        SingleNodeMultiWriter = "single-node-multi-writer",
        /// Readers on any nodes.
        MultiNodeReaderOnly = "multi-node-reader-only",
        /// One writer, and readers on any nodes.
        MultiNodeSingleWriter = "multi-node-single-writer",
        /// Writers on any nodes.
        MultiNodeMultiWriter = "multi-node-multi-writer",
    }
}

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
    pub fn of(access_mode: &Choice<AccessMode>) -> Option<Self> {
        let (one_node, writers) = match access_mode.known()? {
            AccessMode::SingleNodeReaderOnly => (true, Writers::None),
            AccessMode::SingleNodeWriter | AccessMode::SingleNodeSingleWriter => (true, Writers::One),
            AccessMode::SingleNodeMultiWriter => (true, Writers::Many),
            AccessMode::MultiNodeReaderOnly => (false, Writers::None),
            AccessMode::MultiNodeSingleWriter => (false, Writers::One),
            AccessMode::MultiNodeMultiWriter => (false, Writers::Many),
        };
        Some(Self { one_node, writers })
    }
}
