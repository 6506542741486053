//! `/v1/status/…` and `/v1/regions`.

use crate::authorize::{Capability, Scope};
use crate::cluster::{Cluster, ServerInfo, leader_address};
use crate::route::{Filter, Handler, Method, Reach, handler};
use crate::{ApiError, Call, Json, Route};

/// The endpoints about the servers that need no rights.
pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    let get = |path, handler: Handler<C>| Route {
        method: Method::Get,
        path,
        capability: &[],
        scope: Scope::Open,
        filter: Filter::None,
        reach: Reach::Server,
        handler,
    };
    vec![
        Route {
            capability: &[Capability::AnyToken],
            reach: Reach::Region,
            ..get("/v1/status/cluster-id", handler(cluster_id::<C>).never_blocks())
        },
        get("/v1/status/leader", handler(leader::<C>)),
        get("/v1/status/peers", handler(peers::<C>)),
        get("/v1/regions", handler(regions::<C>)),
    ]
}

/// `GET /v1/status/cluster-id`
async fn cluster_id<C: Cluster>(call: Call<C>) -> Result<Json<String>, ApiError> {
    Json::new(&String::from(&*call.backend.snapshot().cluster_id))
}

/// `GET /v1/status/leader`
async fn leader<C: Cluster>(call: Call<C>) -> Result<Json<&'static str>, ApiError> {
    Json::new(&leader_address(&call.backend.servers()))
}

/// `GET /v1/status/peers`
async fn peers<C: Cluster>(call: Call<C>) -> Result<Json<Vec<String>>, ApiError> {
    let peers: Vec<String> =
        call.backend.servers().into_iter().filter(|server| server.voter).map(address).collect();
    Json::new(&peers)
}

/// `GET /v1/regions`
async fn regions<C: Cluster>(call: Call<C>) -> Result<Json<Vec<String>>, ApiError> {
    Json::new(&call.backend.regions())
}

fn address(server: ServerInfo) -> String {
    server.address
}
