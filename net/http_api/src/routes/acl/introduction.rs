//! `/v1/acl/identity/client-introduction-token`.

use api::request::IntroductionRequest;
use api::view::IntroductionView;
use control::introduction::Expected;
use model::Nanos;

use crate::authorize::Capability;
use crate::cluster::Cluster;
use crate::route::{Method, Reach, handler};
use crate::routes::lifetime;
use crate::{ApiError, Call, Json, Route};

pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    let path = "/v1/acl/identity/client-introduction-token";
    let create = handler(create::<C>).takes::<IntroductionRequest>();
    vec![Route::of_cluster(Method::Write, path, &[Capability::NodeWrite], Reach::Leader, create)]
}

/// `PUT /v1/acl/identity/client-introduction-token`
async fn create<C: Cluster>(mut call: Call<C>) -> Result<Json<IntroductionView>, ApiError> {
    let request: IntroductionRequest = call.take_optional().await?.unwrap_or_default();
    let ttl = lifetime::parse(&request.ttl, "TTL")?.unwrap_or(Nanos::ZERO);
    let expected = Expected { name: request.node_name, pool: request.node_pool, ttl };
    Json::new(&IntroductionView { jwt: call.backend.introduce(expected).await? })
}
