//! `/ui/`: the shell of the web interface and the files that it loads. The pages themselves are `/v1/ui/…`.

use std::sync::LazyLock;

use http::header::{
    CACHE_CONTROL, CONNECTION, CONTENT_SECURITY_POLICY, HeaderValue, REFERRER_POLICY, X_CONTENT_TYPE_OPTIONS,
};
use http::{HeaderMap, StatusCode, Version};
use web::FileLookup;

use crate::answer::{Compressed, ReplyBody};
use crate::cluster::Cluster;
use crate::route::{Method, handler};
use crate::{ApiError, Call, Reply, Route};

static COMPRESSED: LazyLock<Vec<Compressed>> =
    LazyLock::new(|| web::FILES.iter().map(|file| Compressed::new(file.content.as_bytes())).collect());

/// Everything below `/ui/`.
pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    let get = |path| Route {
        method: Method::Get,
        ..Route::refusing(path, handler(shell_or_file::<C>).produces("text/html"))
    };
    vec![get("/ui/"), get("/ui/*path")]
}

/// `GET /ui/…`
async fn shell_or_file<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let (settings, path) = (&call.backend.agent().config["UI"], call.parts.uri.path());
    if settings["Enabled"] == false {
        return Err(ApiError::not_found("the web interface is switched off: ui { enabled = false }"));
    }

    let file = |index: usize| COMPRESSED[index].reply(web::FILES[index].media_type, &call.parts.headers);
    let (reply, caching) = match web::file(path) {
        Some(FileLookup::Current(index)) => (file(index)?, "public, max-age=31536000, immutable"),
        Some(FileLookup::Substitute(index)) => (file(index)?, "no-store"),
        // A proxy must not cache the refusal either: another agent may have the module.
        Some(FileLookup::Missing) => {
            let body = ReplyBody::Bytes("text/plain; charset=utf-8", "this build has no such module".into());
            (Reply::new(body).with_status(StatusCode::NOT_FOUND), "no-store")
        }
        None => {
            let policy = HeaderValue::from_bytes(web::policy(&settings["ContentSecurityPolicy"]).as_bytes())
                .map_err(|error| ApiError::internal(format!("ui.content_security_policy: {error}")))?;
            let shell = web::shell(path, passes_upgrades(call.parts.version, &call.parts.headers));
            let reply = Reply::new(ReplyBody::Bytes("text/html; charset=utf-8", shell.into()))
                .with_header(CONTENT_SECURITY_POLICY, policy)
                // The address may hold a one-time secret while the files are loaded.
                .with_header(REFERRER_POLICY, HeaderValue::from_static("strict-origin"));
            (reply, "no-cache")
        }
    };

    Ok(reply
        .with_header(CACHE_CONTROL, HeaderValue::from_static(caching))
        .with_header(X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff")))
}

/// Guesses from an ordinary request whether a WebSocket would get here, since a browser logs a refused one as an error.
///
/// Browsers send `Connection: keep-alive`, and a proxy drops that header unless it is set up to pass upgrades on. HTTP/2 has
/// no such header, but proxies rarely speak it to the agent.
fn passes_upgrades(version: Version, headers: &HeaderMap) -> bool {
    let stays_open =
        headers.get(CONNECTION).is_some_and(|value| !value.as_bytes().eq_ignore_ascii_case(b"close"));
    version == Version::HTTP_2 || (version == Version::HTTP_11 && stays_open)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_proxy_that_drops_the_connection_header_is_not_asked_for_a_websocket() {
        let with =
            |value: &'static str| HeaderMap::from_iter([(CONNECTION, HeaderValue::from_static(value))]);
        assert!(passes_upgrades(Version::HTTP_11, &with("keep-alive")));
        assert!(passes_upgrades(Version::HTTP_11, &with("upgrade")));
        assert!(passes_upgrades(Version::HTTP_2, &HeaderMap::new()));
        assert!(!passes_upgrades(Version::HTTP_11, &with("close")));
        assert!(!passes_upgrades(Version::HTTP_11, &HeaderMap::new()));
        assert!(!passes_upgrades(Version::HTTP_10, &with("keep-alive")));
    }
}
