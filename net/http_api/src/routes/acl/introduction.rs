//! `/v1/acl/identity/client-introduction-token`.

use control::introduction::Expected;
use model::Nanos;
use serde_json::{Value, json};

use crate::authorize::Capability;
use crate::cluster::Cluster;
use crate::route::{Method, Reach, handler};
use crate::routes::field;
use crate::{ApiError, Call, Reply, Route};

pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    let path = "/v1/acl/identity/client-introduction-token";
    let create = handler(create::<C>);
    vec![Route::of_cluster(Method::Write, path, &[Capability::NodeWrite], Reach::Leader, create)]
}

/// `PUT /v1/acl/identity/client-introduction-token`
async fn create<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    let body = call.take_optional_json().await?.unwrap_or(Value::Null);
    let text = |name| field(&body, name).and_then(Value::as_str).unwrap_or_default().to_owned();
    let expected = Expected {
        name: text("NodeName"),
        pool: text("NodePool"),
        ttl: Nanos(field(&body, "TTL").and_then(Value::as_i64).unwrap_or(0)),
    };
    Reply::json(&json!({ "JWT": call.backend.introduce(expected).await? }))
}
