//! The list of nodes: all, or those of a node pool.

use std::sync::Arc;

use model::{Node, NodeId};
use state::{State, Table};

use super::reading::uuid_prefix;
use crate::authorize::On;
use crate::cluster::Cluster;
use crate::filter::{EvaluateError, Filter};
use crate::read::{self, List, Paged, Records, Seek};
use crate::views::{NodeDetails, NodeListEntry, NodeListParts};
use crate::{ApiError, Call, Json, Order, PageKey, Query};

/// `GET /v1/nodes`
pub(super) async fn list<C: Cluster>(
    mut call: Call<C>,
) -> Result<Json<Vec<NodeListEntry<'static>>>, ApiError> {
    call.query.prefix = uuid_prefix(&call.query.prefix, "node")?;
    read::page(&call, Nodes::new(&call.query, None)?).await
}

pub(super) struct Nodes {
    pool: Option<String>,
    parts: NodeListParts,
}

impl Nodes {
    pub(super) fn new(query: &Query, pool: Option<String>) -> Result<Self, ApiError> {
        let parts = NodeListParts {
            resources: query.raw.boolean("resources")?.unwrap_or(false),
            os: query.raw.boolean("os")?.unwrap_or(false),
        };
        Ok(Self { pool, parts })
    }
}

impl List for Nodes {
    type Record = Arc<Node>;
    type Entry<'a> = NodeListEntry<'a>;
    const TABLES: &'static [Table] = &[Table::Nodes];

    fn records<'a>(&'a self, state: &'a State, seek: Seek<'_>) -> Result<Records<'a, Arc<Node>>, ApiError> {
        Ok(seek.ordered(state.nodes_in(seek.uuids(NodeId)).cloned()))
    }

    fn includes(&self, _: &State, _: Seek<'_>, node: &Arc<Node>) -> bool {
        self.pool.as_deref().is_none_or(|pool| *node.pool == *pool)
    }

    fn scope(_: &Arc<Node>) -> On<'_> {
        On::Cluster
    }

    fn entry<'a>(&'a self, _: &'a State, node: &'a Arc<Node>) -> Self::Entry<'a> {
        NodeListEntry::new(node, self.parts)
    }
}

impl Paged for Nodes {
    fn order(_: &Query) -> Order {
        Order::Rising
    }

    fn key(_: Seek<'_>, node: &Arc<Node>) -> PageKey {
        PageKey::Id(node.id.to_string())
    }

    fn matches(&self, _: &State, node: &Arc<Node>, filter: &Filter) -> Result<bool, EvaluateError> {
        filter.matches(&NodeDetails::from(&**node))
    }
}
