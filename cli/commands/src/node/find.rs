//! Nodes by the beginning of their id, by their name, or by the asked agent.

use api::{ApiError, Client, Query};
use frontend::CommandError;
use frontend::format::Length;

use crate::id_prefix::{IdPrefix, is_hexadecimal};
use crate::show::{self, NodeColumns};

/// Converts the error of a node query into a command error.
pub(super) fn querying(error: ApiError) -> CommandError {
    CommandError::request("querying node status", &error)
}

/// The error message of a command that needs a node and was given none.
pub(super) const NO_NODE: &str = "Node ID must be specified if -self isn't being used";

/// Returns the id of the node that a command means: the asked agent's own, or the only one whose id begins so; none
/// when none is named.
pub(super) async fn named_node(
    client: &Client,
    own: bool,
    prefix: Option<&str>,
    length: Length,
) -> Result<Option<String>, CommandError> {
    match prefix {
        _ if own => own_node(client).await.map(Some),
        Some(prefix) => find_node(client, prefix, length).await.map(Some),
        None => Ok(None),
    }
}

/// Returns the id of the only node whose id begins so; nothing, which agents take for their own, when none is named.
pub(super) async fn node_or_own(client: &Client, prefix: Option<&str>) -> Result<String, CommandError> {
    match prefix {
        Some(prefix) => find_node(client, prefix, Length::Short).await,
        None => Ok(String::new()),
    }
}

/// Returns the id of the asked agent's node.
async fn own_node(client: &Client) -> Result<String, CommandError> {
    let asked = client.agent().itself().await;
    let itself = asked.map_err(|error| CommandError::request("querying agent info", &error))?.raw;
    let id = itself.pointer("/stats/client/node_id").and_then(serde_json::Value::as_str);
    id.map(str::to_owned)
        .ok_or_else(|| CommandError::failed("Error querying node status: the agent is not a client"))
}

/// Returns the id of the only node whose id begins so, or else of the only one with that name.
pub(crate) async fn find_node(client: &Client, prefix: &str, length: Length) -> Result<String, CommandError> {
    let list = async |query| client.nodes().list(query).await;
    let may_be_id = is_hexadecimal(prefix);
    let mut nodes = Vec::new();
    if may_be_id {
        nodes = IdPrefix::new(prefix)?.matches(list, |node| &node.id).await.map_err(querying)?;
    }
    if nodes.is_empty() {
        let by_name = Query::default().with("filter", format!("Name == {prefix:?}"));
        nodes = list(by_name).await.map_err(querying)?.value;
    }
    match nodes.as_slice() {
        [] if may_be_id => Err(CommandError::not_found(format!("No node(s) with prefix {prefix:?} found"))),
        [] => Err(CommandError::not_found(format!("No node has the name or ID prefix {prefix:?}"))),
        [only] => Ok(only.id.clone()),
        several => {
            let table = show::node_list(several, length, &NodeColumns::default());
            Err(CommandError::ambiguous(format!("Prefix matched multiple nodes\n\n{table}")))
        }
    }
}
