//! The health of registrations, for commands that show them.

use api::view::ServiceView;
use api::{ApiError, Client, Query, Reply};

/// Reads the registrations that `key` (`name` or `job`) selects, with their health. Returns `None` from a cluster that does
/// not know check results, such as Nomad or an earlier release.
pub(crate) async fn read_health(
    client: &Client,
    query: Query,
    key: &'static str,
    value: &str,
) -> Result<Option<Reply<Vec<ServiceView>>>, ApiError> {
    match client.services().health(query.with(key, value)).await {
        Err(error) if matches!(error.status(), Some(404 | 501)) => Ok(None),
        reply => reply.map(Some),
    }
}
