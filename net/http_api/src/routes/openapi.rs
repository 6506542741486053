//! `/v1/openapi.json`: the description of all routes. Nomad does not have it.

use std::sync::OnceLock;

use crate::answer::Compressed;
use crate::authorize::Scope;
use crate::cluster::Cluster;
use crate::route::{Method, Reach, handler};
use crate::{ApiError, Call, Json, Route};

/// The endpoint of the document, which says nothing about the cluster and so needs no token.
pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    let route = Route::of_cluster(Method::Get, "/v1/openapi.json", &[], Reach::Agent, handler(document::<C>));
    vec![Route { scope: Scope::Open, ..route }]
}

async fn document<C: Cluster>(call: Call<C>) -> Result<Json<serde_json::Value>, ApiError> {
    static DOCUMENT: OnceLock<Compressed> = OnceLock::new();

    let generate = || Compressed::new(super::all::<C>().openapi().to_string().as_bytes());
    let reply = || DOCUMENT.get_or_init(generate).reply("application/json", &call.parts.headers);
    call.account.scan(reply).await.map(Json::assume)
}
