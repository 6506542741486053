//! The changes to messages on their way through.

use http::header::{CONNECTION, CONTENT_LENGTH, COOKIE, HOST, TE, TRANSFER_ENCODING, UPGRADE};
use http::uri::{Authority, PathAndQuery, Scheme};
use http::{HeaderMap, HeaderName, HeaderValue, Request, Uri, Version};
use hyper::body::{Body as _, Incoming};

use super::routing::authority;
use crate::config::{HeaderEdits, HttpRoute};

const FORWARDED_FOR: HeaderName = HeaderName::from_static("x-forwarded-for");
const FORWARDED_PROTO: HeaderName = HeaderName::from_static("x-forwarded-proto");

/// Puts a request into the form of the target's version of HTTP. `visitor` is the address to add to `X-Forwarded-For`.
pub(super) fn adapt_request(
    request: &mut Request<Incoming>,
    route: &HttpRoute,
    visitor: Option<&HeaderValue>,
    keeps_upgrade: bool,
) {
    let localhost = Authority::from_static("localhost");
    let authority = authority(request).unwrap_or_else(|| localhost.clone());
    let mut uri = http::uri::Parts::default();
    uri.scheme = Some(if route.http2 { scheme(request) } else { Scheme::HTTP });
    uri.path_and_query =
        Some(request.uri().path_and_query().cloned().unwrap_or_else(|| PathAndQuery::from_static("/")));
    let (was_http2, has_body) = (request.version() == Version::HTTP_2, !request.body().is_end_stream());

    let headers = request.headers_mut();
    remove_hop_by_hop(headers, keeps_upgrade);
    keep_only_trailers_in_te(headers);
    if was_http2 {
        // RFC 9113, section 8.2.3.
        join(headers, COOKIE, b"; ");
    }
    if let Some(visitor) = visitor {
        headers.append(FORWARDED_FOR, visitor.clone());
        join(headers, FORWARDED_FOR, b",");
        // Whoever ends TLS before the gateway knows better.
        headers.entry(FORWARDED_PROTO).or_insert(HeaderValue::from_static("http"));
    }

    if route.http2 {
        headers.remove(HOST);
        uri.authority = Some(authority);
    } else {
        if let Ok(host) = HeaderValue::from_str(authority.as_str()) {
            headers.insert(HOST, host);
        }
        if has_body && !headers.contains_key(CONTENT_LENGTH) {
            // hyper would assume that a GET has no body.
            headers.insert(TRANSFER_ENCODING, HeaderValue::from_static("chunked"));
        }
        // It is not sent, and only names the pool.
        uri.authority = Some(localhost);
    }
    edit(headers, &route.request_headers);

    *request.version_mut() = if route.http2 { Version::HTTP_2 } else { Version::HTTP_11 };
    *request.uri_mut() = Uri::from_parts(uri).unwrap_or_default();
}

/// Returns the scheme that the visitor has used.
fn scheme<B>(request: &Request<B>) -> Scheme {
    let forwarded = request.headers().get(FORWARDED_PROTO).and_then(|scheme| scheme.to_str().ok());
    if request.uri().scheme_str().or(forwarded) == Some("https") { Scheme::HTTPS } else { Scheme::HTTP }
}

/// Makes one line of a header's values.
fn join(headers: &mut HeaderMap, name: HeaderName, separator: &[u8]) {
    let values: Vec<&[u8]> = headers.get_all(&name).iter().map(HeaderValue::as_bytes).collect();
    if values.len() > 1
        && let Ok(joined) = HeaderValue::from_bytes(&values.join(separator))
    {
        headers.insert(name, joined);
    }
}

/// Other codings are for one connection, but gRPC needs `TE: trailers` to arrive.
fn keep_only_trailers_in_te(headers: &mut HeaderMap) {
    if items(headers, &TE).any(|coding| coding.eq_ignore_ascii_case("trailers")) {
        headers.insert(TE, HeaderValue::from_static("trailers"));
    } else {
        headers.remove(TE);
    }
}

fn items<'a>(headers: &'a HeaderMap, name: &HeaderName) -> impl Iterator<Item = &'a str> {
    let lines = headers.get_all(name).into_iter().filter_map(|value| value.to_str().ok());
    lines.flat_map(|line| line.split(',')).map(str::trim)
}

/// Whether the body has a transfer coding that hyper does not decode, and whose label would be lost.
pub(super) fn has_unknown_coding(headers: &HeaderMap) -> bool {
    items(headers, &TRANSFER_ENCODING)
        .any(|coding| !["chunked", "identity", ""].iter().any(|known| coding.eq_ignore_ascii_case(known)))
}

/// Whether a request offers an upgrade that may pass. After one to `h2c`, requests would go around the routes.
pub(super) fn offers_upgrade(headers: &HeaderMap) -> bool {
    headers.get(UPGRADE).is_some_and(|offer| offer.to_str().is_ok())
        && !items(headers, &UPGRADE).any(|protocol| protocol.eq_ignore_ascii_case("h2c"))
}

/// Removes the headers that are about one connection.
pub(super) fn remove_hop_by_hop(headers: &mut HeaderMap, keeps_upgrade: bool) {
    let upgrade = headers.remove(UPGRADE).filter(|_| keeps_upgrade);
    if headers.contains_key(TRANSFER_ENCODING) {
        // RFC 9112, section 6.3.
        headers.remove(CONTENT_LENGTH);
    }
    let listed: Vec<String> = items(headers, &CONNECTION).map(str::to_owned).collect();
    for name in listed.iter().filter(|name| !name.eq_ignore_ascii_case(TE.as_str())) {
        headers.remove(name);
    }
    for name in [CONNECTION.as_str(), TRANSFER_ENCODING.as_str(), "keep-alive", "proxy-connection"] {
        headers.remove(name);
    }

    if let Some(protocol) = upgrade {
        headers.insert(UPGRADE, protocol);
        headers.insert(CONNECTION, HeaderValue::from_static("upgrade"));
    }
}

pub(super) fn edit(headers: &mut HeaderMap, edits: &HeaderEdits) {
    let header = |(name, value): (&String, &String)| {
        Some((HeaderName::try_from(name).ok()?, HeaderValue::from_bytes(value.as_bytes()).ok()?))
    };
    for name in &edits.remove {
        headers.remove(name);
    }
    for (name, value) in edits.set.iter().filter_map(header) {
        headers.insert(name, value);
    }
    for (name, value) in edits.add.iter().filter_map(header) {
        headers.append(name, value);
    }
}
