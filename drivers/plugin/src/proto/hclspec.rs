//! Messages of hclspec, the language in which plugins describe their configuration.

use std::collections::BTreeMap;

use prost::Message;

#[derive(Clone, PartialEq, Message)]
pub(crate) struct SchemaResponse {
    #[prost(message, optional, tag = "1")]
    pub(crate) spec: Option<Spec>,
}

/// Exactly one field is set.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct Spec {
    #[prost(message, optional, tag = "1")]
    pub(crate) object: Option<Object>,
    #[prost(message, optional, tag = "2")]
    pub(crate) array: Option<Array>,
    #[prost(message, optional, tag = "3")]
    pub(crate) attr: Option<Attr>,
    #[prost(message, optional, boxed, tag = "4")]
    pub(crate) block: Option<Box<Block>>,
    #[prost(message, optional, tag = "5")]
    pub(crate) block_attrs: Option<Attr>,
    #[prost(message, optional, boxed, tag = "6")]
    pub(crate) block_list: Option<Box<BlockList>>,
    #[prost(message, optional, boxed, tag = "7")]
    pub(crate) block_set: Option<Box<BlockList>>,
    #[prost(message, optional, boxed, tag = "8")]
    pub(crate) block_map: Option<Box<BlockMap>>,
    #[prost(message, optional, boxed, tag = "9")]
    pub(crate) fallback: Option<Box<Fallback>>,
    #[prost(message, optional, tag = "10")]
    pub(crate) literal: Option<String>,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct Object {
    #[prost(btree_map = "string, message", tag = "1")]
    pub(crate) attributes: BTreeMap<String, Spec>,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct Array {
    #[prost(message, repeated, tag = "1")]
    pub(crate) values: Vec<Spec>,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct Attr {
    #[prost(string, tag = "1")]
    pub(crate) name: String,
    #[prost(string, tag = "2")]
    pub(crate) kind: String,
    #[prost(bool, tag = "3")]
    pub(crate) required: bool,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct Block {
    #[prost(string, tag = "1")]
    pub(crate) name: String,
    #[prost(bool, tag = "2")]
    pub(crate) required: bool,
    #[prost(message, optional, tag = "3")]
    pub(crate) nested: Option<Spec>,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct BlockList {
    #[prost(string, tag = "1")]
    pub(crate) name: String,
    #[prost(uint64, tag = "2")]
    pub(crate) min_items: u64,
    #[prost(uint64, tag = "3")]
    pub(crate) max_items: u64,
    #[prost(message, optional, tag = "4")]
    pub(crate) nested: Option<Spec>,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct BlockMap {
    #[prost(string, tag = "1")]
    pub(crate) name: String,
    #[prost(string, repeated, tag = "2")]
    pub(crate) labels: Vec<String>,
    #[prost(message, optional, tag = "3")]
    pub(crate) nested: Option<Spec>,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct Fallback {
    #[prost(message, optional, tag = "1")]
    pub(crate) primary: Option<Spec>,
    #[prost(message, optional, tag = "2")]
    pub(crate) default: Option<Spec>,
}
