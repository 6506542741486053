//! Matching a request to a route, and the changes to messages on their way through.

use http::header::{CONNECTION, HOST, TE, TRANSFER_ENCODING, UPGRADE};
use http::uri::{Authority, PathAndQuery, Scheme};
use http::{HeaderMap, HeaderName, HeaderValue, Request, Uri, Version};

use crate::config::{HeaderEdits, HttpRoute, HttpRule};

/// Returns the position of the route that takes a request. An exact host name wins over a wildcard.
pub(super) fn find_route<B>(routes: &[HttpRoute], request: &Request<B>) -> Option<usize> {
    let authority =
        authority(request).map(|authority| authority.as_str().to_ascii_lowercase()).unwrap_or_default();
    let host = authority
        .rsplit_once(':')
        .filter(|(_, port)| !port.ends_with(']'))
        .map_or(&*authority, |(host, _)| host);

    let find = |matches: &dyn Fn(&str) -> bool| {
        routes.iter().position(|route| match &route.rule {
            HttpRule::Expose { path, .. } => request.uri().path() == path,
            HttpRule::Ingress { hosts, .. } => {
                hosts.iter().any(|pattern| matches(&pattern.to_ascii_lowercase()))
            }
        })
    };
    find(&|pattern| pattern == host || pattern == authority)
        .or_else(|| find(&|pattern| pattern != "*" && matches_wildcard(pattern, host)))
        .or_else(|| find(&|pattern| pattern == "*"))
}

fn matches_wildcard(pattern: &str, host: &str) -> bool {
    pattern.strip_prefix('*').is_some_and(|end| host.ends_with(end))
        || pattern.strip_suffix('*').is_some_and(|start| host.starts_with(start))
}

fn authority<B>(request: &Request<B>) -> Option<Authority> {
    let of_header = || Authority::try_from(request.headers().get(HOST)?.as_bytes()).ok();
    request.uri().authority().cloned().or_else(of_header)
}

/// Puts a request into the form of the target's version of HTTP.
pub(super) fn adapt_request<B>(request: &mut Request<B>, route: &HttpRoute, keeps_upgrade: bool) {
    let authority = authority(request).unwrap_or_else(|| Authority::from_static("localhost"));
    let mut uri = http::uri::Parts::default();
    uri.path_and_query =
        Some(request.uri().path_and_query().cloned().unwrap_or_else(|| PathAndQuery::from_static("/")));

    let headers = request.headers_mut();
    remove_hop_by_hop(headers, keeps_upgrade);
    headers.remove(HOST);
    if route.http2 {
        (uri.scheme, uri.authority) = (Some(Scheme::HTTP), Some(authority));
    } else {
        headers.extend(HeaderValue::from_str(authority.as_str()).map(|host| (HOST, host)));
    }
    edit(headers, &route.request_headers);

    *request.version_mut() = if route.http2 { Version::HTTP_2 } else { Version::HTTP_11 };
    *request.uri_mut() = Uri::from_parts(uri).unwrap_or_default();
}

/// Removes the headers that are about one connection.
pub(super) fn remove_hop_by_hop(headers: &mut HeaderMap, keeps_upgrade: bool) {
    let upgrade = headers.remove(UPGRADE).filter(|_| keeps_upgrade);
    let listed = headers.get_all(CONNECTION).iter().filter_map(|value| value.to_str().ok());
    let listed: Vec<String> =
        listed.flat_map(|value| value.split(',')).map(|name| name.trim().to_owned()).collect();
    // gRPC needs "TE: trailers" to arrive.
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
        Some((HeaderName::try_from(name).ok()?, HeaderValue::try_from(value).ok()?))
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
