//! `/ui/`: the shell of the web interface and the files that it loads. The pages themselves are `/v1/ui/…`.

use std::sync::LazyLock;

use http::header::{
    CACHE_CONTROL, CONTENT_SECURITY_POLICY, HeaderValue, REFERRER_POLICY, X_CONTENT_TYPE_OPTIONS,
};

use crate::answer::{Compressed, ReplyBody};
use crate::cluster::Cluster;
use crate::route::{Method, handler};
use crate::{ApiError, Call, Reply, Route};

static COMPRESSED: LazyLock<[Compressed; 3]> =
    LazyLock::new(|| web::FILES.map(|file| Compressed::new(file.text.as_bytes())));

/// Everything below `/ui/`.
pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    let get = |path| Route { method: Method::Get, ..Route::refusing(path, handler(shell_or_file::<C>)) };
    vec![get("/ui/"), get("/ui/*path")]
}

/// `GET /ui/…`
async fn shell_or_file<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let (settings, path) = (&call.backend.agent().config["UI"], call.parts.uri.path());
    if settings["Enabled"] == false {
        return Err(ApiError::not_found("the web interface is switched off: ui { enabled = false }"));
    }
    let (reply, caching) = if let Some((at, is_current)) = web::file(path) {
        let caching = if is_current { "public, max-age=31536000, immutable" } else { "no-store" };
        (COMPRESSED[at].reply(web::FILES[at].kind, &call.parts.headers)?, caching)
    } else {
        let policy = HeaderValue::try_from(web::policy(&settings["ContentSecurityPolicy"]))
            .map_err(|error| ApiError::internal(format!("ui.content_security_policy: {error}")))?;
        let reply = Reply::new(ReplyBody::Bytes("text/html; charset=utf-8", web::shell(path).into()))
            .with_header(CONTENT_SECURITY_POLICY, policy)
            // The address may hold a one-time secret while the files are loaded.
            .with_header(REFERRER_POLICY, HeaderValue::from_static("strict-origin"));
        (reply, "no-cache")
    };
    Ok(reply
        .with_header(CACHE_CONTROL, HeaderValue::from_static(caching))
        .with_header(X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff")))
}
