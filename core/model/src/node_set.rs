//! A set of nodes in little room: sixteen bytes for each in the compact form, shared by all copies in memory.

use std::fmt;
use std::sync::Arc;

use serde::de::{Deserialize, Deserializer, Visitor};
use serde::ser::{Serialize, Serializer};

use crate::NodeId;

/// Bytes of an id in the compact form.
const ID: usize = 16;

/// Nodes, each once, in the order of their ids.
#[derive(Clone, PartialEq, Eq, Default)]
pub struct NodeSet(Option<Arc<[NodeId]>>);

impl NodeSet {
    /// The nodes.
    #[must_use]
    pub fn as_slice(&self) -> &[NodeId] {
        self.0.as_deref().unwrap_or_default()
    }

    /// Whether there is none.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.as_slice().is_empty()
    }

    /// Returns the number of nodes.
    #[must_use]
    pub fn len(&self) -> usize {
        self.as_slice().len()
    }

    /// Whether a node is one of them.
    #[must_use]
    pub fn contains(&self, node: NodeId) -> bool {
        self.as_slice().binary_search(&node).is_ok()
    }
}

impl FromIterator<NodeId> for NodeSet {
    fn from_iter<I: IntoIterator<Item = NodeId>>(nodes: I) -> Self {
        let mut nodes: Vec<NodeId> = nodes.into_iter().collect();
        nodes.sort_unstable();
        nodes.dedup();
        Self((!nodes.is_empty()).then(|| nodes.into()))
    }
}

impl fmt::Debug for NodeSet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} nodes", self.len())
    }
}

impl Serialize for NodeSet {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if serializer.is_human_readable() {
            return serializer.collect_seq(self.as_slice());
        }
        let bytes: Vec<u8> = self.as_slice().iter().flat_map(|node| node.0.to_be_bytes()).collect();
        serializer.serialize_bytes(&bytes)
    }
}

impl<'de> Deserialize<'de> for NodeSet {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct IdsVisitor;

        impl Visitor<'_> for IdsVisitor {
            type Value = NodeSet;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("the bytes of node ids")
            }

            fn visit_bytes<E: serde::de::Error>(self, bytes: &[u8]) -> Result<NodeSet, E> {
                let (ids, rest) = bytes.as_chunks::<ID>();
                if !rest.is_empty() {
                    return Err(E::invalid_length(bytes.len(), &self));
                }
                Ok(ids.iter().map(|id| NodeId(u128::from_be_bytes(*id))).collect())
            }
        }

        if deserializer.is_human_readable() {
            return Vec::<NodeId>::deserialize(deserializer).map(|nodes| nodes.into_iter().collect());
        }
        deserializer.deserialize_bytes(IdsVisitor)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_set_holds_each_node_once_and_finds_it() {
        let set: NodeSet = [5, 1, 9, 5].map(NodeId).into_iter().collect();
        assert_eq!(set.as_slice(), [1, 5, 9].map(NodeId));
        assert!(set.contains(NodeId(5)) && !set.contains(NodeId(4)));
        assert_eq!(NodeSet::from_iter([]), NodeSet::default());
        assert!(NodeSet::default().is_empty());
    }

    #[test]
    fn people_read_a_list_of_ids() {
        let set: NodeSet = [NodeId(1)].into_iter().collect();
        let text = serde_json::to_string(&set).unwrap();
        assert_eq!(text, r#"["00000000-0000-0000-0000-000000000001"]"#);
        assert_eq!(serde_json::from_str::<NodeSet>(&text).unwrap(), set);
    }
}
