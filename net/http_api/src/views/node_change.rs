//! The answers to changes of a node.

use model::{EvalId, NodeId};
use schemars::JsonSchema;
use serde::Serialize;
use state::State;

use super::node::eligibility;
use super::{Id, non_empty};
use crate::cluster::{ServerInfo, leader_address};

/// The evaluations that a request about a node has created.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct NodeEvals {
    eval_create_index: u64,
    #[serde(rename = "EvalIDs")]
    eval_ids: Option<Vec<Id>>,
    pub(crate) index: u64,
}

/// The result of a change to a node.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct NodeChanged {
    #[serde(flatten)]
    evals: NodeEvals,
    node_modify_index: u64,
}

/// The result of evaluating a node, in the form of Nomad's answer to a heartbeat.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct NodeEvaluated<'a> {
    #[serde(flatten)]
    evals: NodeEvals,
    features: u64,
    #[serde(rename = "HeartbeatTTL")]
    heartbeat_ttl: i64,
    known_leader: bool,
    last_contact: u64,
    #[serde(rename = "LeaderRPCAddr")]
    leader_rpc_addr: &'a str,
    next_token: &'a str,
    node_modify_index: u64,
    num_nodes: usize,
    scheduling_eligibility: &'a str,
    servers: Vec<NodeServerAddress<'a>>,
    signed_identity: (),
}

/// A server that a node may turn to.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct NodeServerAddress<'a> {
    datacenter: &'a str,
    #[serde(rename = "RPCAdvertiseAddr")]
    rpc_advertise_addr: &'a str,
    #[serde(rename = "RPCMajorVersion")]
    rpc_major_version: u32,
    #[serde(rename = "RPCMinorVersion")]
    rpc_minor_version: u32,
}

impl NodeEvals {
    pub(crate) fn new(evals: &[EvalId], index: u64) -> Self {
        Self {
            eval_create_index: if evals.is_empty() { 0 } else { index },
            eval_ids: non_empty(evals.iter().map(|id| Id(id.0))),
            index,
        }
    }
}

impl NodeChanged {
    pub(crate) fn new(state: &State, id: NodeId, evals: NodeEvals) -> Self {
        let node_modify_index = state.node(id).map_or(evals.index, |node| node.modify_index);
        Self { evals, node_modify_index }
    }
}

impl<'a> NodeEvaluated<'a> {
    pub(crate) fn new(
        state: &State,
        id: NodeId,
        evals: NodeEvals,
        servers: &'a [ServerInfo],
        datacenter: &'a str,
    ) -> Self {
        let address = |server: &'a ServerInfo| NodeServerAddress {
            datacenter,
            rpc_advertise_addr: &server.address,
            rpc_major_version: 0,
            rpc_minor_version: 0,
        };
        Self {
            evals,
            features: 0,
            heartbeat_ttl: 0,
            known_leader: false,
            last_contact: 0,
            leader_rpc_addr: leader_address(servers),
            next_token: "",
            node_modify_index: 0,
            num_nodes: state.node_count(),
            scheduling_eligibility: state.node(id).map_or("", |node| eligibility(node)),
            servers: servers.iter().map(address).collect(),
            signed_identity: (),
        }
    }
}
