//! Requests that servers pass on.
//!
//! Purpose: the envelope around a forwarded request, and the rule who may send one. The caller's token travels
//! in its own header; the envelope adds how often the request was passed on and where it came from.
//! Limits: at most [`MAX_HOPS`] hops. The envelope's headers are removed from every request that does not come
//! from a server over QUIC, so that nobody can pretend.

use axum::body::{Body, HttpBody as _};
use axum::extract::Request;
use axum::response::Response;
use http::{HeaderMap, HeaderName, HeaderValue, StatusCode, header};
use wire::http::{CarriesHttp, ListenerKind};
use wire::{Connection, Role};

use crate::{ApiError, ErrorKind, Query};

/// Start of the names of headers that agents use among themselves.
const INTERNAL: &str = "x-nomadctl-";
const HOPS: HeaderName = HeaderName::from_static("x-nomadctl-hops");
const ORIGIN: HeaderName = HeaderName::from_static("x-nomadctl-origin");
/// Asks for the namespace that the handler checked, and names it in the answer.
pub(crate) const CHECKED_NAMESPACE: HeaderName = HeaderName::from_static("x-nomadctl-namespace");
/// The origin of what an agent asks for itself.
pub(crate) const AGENT: &str = "agent";
/// The most times that a request is forwarded: to its region, to the leader there, to a client, and one to spare.
pub const MAX_HOPS: u8 = 4;

/// The contents of the envelope.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Forwarded {
    /// The number of times that the request was forwarded.
    pub hops: u8,
    /// The listener by which it entered the cluster, for audit.
    pub origin: String,
}

/// Removes internal headers unless a server sent them, and returns what the envelope says.
pub(crate) fn receive(headers: &mut HeaderMap, via: &ListenerKind) -> Option<Forwarded> {
    let envelope = if is_server(via) { read(headers) } else { None };
    let internal: Vec<HeaderName> =
        headers.keys().filter(|name| name.as_str().starts_with(INTERNAL)).cloned().collect();
    for name in internal {
        headers.remove(name);
    }
    envelope
}

/// Whether a server passed a request on.
pub(crate) fn is_passed_on(headers: &HeaderMap, via: &ListenerKind) -> bool {
    is_server(via) && headers.contains_key(HOPS)
}

fn is_server(via: &ListenerKind) -> bool {
    via.quic_peer().is_some_and(|peer| peer.role == Role::Server)
}

/// Passes a request on over a connection. Its [`ListenerKind`] and [`Forwarded`] extensions become the envelope.
pub async fn pass_on<P: CarriesHttp>(
    connection: &Connection<P>,
    mut request: Request,
) -> Result<Response, ApiError> {
    seal(&mut request)?;
    // A write may have been carried out, so its caller is not told to try again.
    let kind = if request.method().is_safe() { ErrorKind::Unavailable } else { ErrorKind::Failed };
    wire::http::proxy(connection, request).await.map_err(|error| {
        tracing::debug!(%error, peer = %connection.peer().dns_name(), "a forwarded request failed");
        ApiError::internal(format!("rpc error: {}", wire::with_causes(&error))).with_kind(kind)
    })
}

/// Copies a request that may be sent a second time: a read that has no body, does not block, and opens no session.
#[must_use]
pub fn copy_of_plain_read(request: &Request) -> Option<Box<Request>> {
    let is_plain = request.method().is_safe()
        && request.body().is_end_stream()
        && !request.headers().contains_key(header::UPGRADE)
        && Query::parse(request.uri().query().unwrap_or_default()).is_ok_and(|query| query.index == 0);
    is_plain.then(|| {
        let mut copy = Request::new(Body::empty());
        *copy.method_mut() = request.method().clone();
        *copy.uri_mut() = request.uri().clone();
        *copy.version_mut() = request.version();
        *copy.headers_mut() = request.headers().clone();
        *copy.extensions_mut() = request.extensions().clone();
        Box::new(copy)
    })
}

/// Has the query name the region that is to answer: one that names another would send the request back.
pub fn name_region(request: &mut Request, region: &str) {
    let uri = request.uri();
    let others = uri.query().unwrap_or_default().split('&');
    let others = others.filter(|pair| !pair.is_empty() && !pair.starts_with("region="));
    let own = format!("region={region}");
    let query = others.chain([own.as_str()]).collect::<Vec<_>>().join("&");
    // Names of regions are labels of DNS names: what was a URI stays one.
    if let Ok(changed) = format!("{}?{query}", uri.path()).parse() {
        *request.uri_mut() = changed;
    }
}

/// Writes the envelope.
fn seal(request: &mut Request) -> Result<(), ApiError> {
    let before = request.extensions().get::<Forwarded>().cloned();
    let origin = before.as_ref().map(|before| before.origin.clone());
    let origin = origin.unwrap_or_else(|| describe(request.extensions().get::<ListenerKind>()));
    let hops = before.map_or(0, |before| before.hops) + 1;
    if hops > MAX_HOPS {
        return Err(ApiError::new(
            StatusCode::LOOP_DETECTED,
            format!("the request was passed on {MAX_HOPS} times without reaching its place"),
        )
        .with_kind(ErrorKind::Unavailable));
    }
    let headers = request.headers_mut();
    headers.insert(HOPS, HeaderValue::from(u16::from(hops)));
    headers.insert(CHECKED_NAMESPACE, HeaderValue::from_static("1"));
    if let Ok(origin) = HeaderValue::from_bytes(origin.as_bytes()) {
        headers.insert(ORIGIN, origin);
    }
    Ok(())
}

fn read(headers: &HeaderMap) -> Option<Forwarded> {
    let text = |name: HeaderName| headers.get(name).and_then(|value| value.to_str().ok());
    // A hop count that cannot be read counts as the last one.
    let hops = text(HOPS)?.parse().unwrap_or(MAX_HOPS).min(MAX_HOPS);
    Some(Forwarded { hops, origin: text(ORIGIN).unwrap_or_default().to_owned() })
}

fn describe(via: Option<&ListenerKind>) -> String {
    match via {
        Some(ListenerKind::Tcp { peer, .. }) => format!("tcp {peer}"),
        Some(ListenerKind::Unix) => "unix".to_owned(),
        Some(ListenerKind::Quic(peer)) => format!("quic {}", peer.dns_name()),
        None => AGENT.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use wire::{PeerIdentity, Region};

    use super::*;

    fn quic(role: Role) -> ListenerKind {
        ListenerKind::Quic(Arc::new(PeerIdentity {
            role,
            region: Region::new("eu").unwrap(),
            key_fingerprint: [0; 32],
        }))
    }

    fn tcp() -> ListenerKind {
        ListenerKind::Tcp { peer: "10.0.0.1:999".parse().unwrap() }
    }

    fn sealed(via: ListenerKind) -> Request {
        let mut request = Request::new(Body::empty());
        request.extensions_mut().insert(via);
        seal(&mut request).unwrap();
        request
    }

    #[test]
    fn a_server_passes_on_where_a_request_came_from() {
        let mut request = sealed(tcp());
        let forwarded = receive(request.headers_mut(), &quic(Role::Server)).unwrap();
        assert_eq!(forwarded, Forwarded { hops: 1, origin: "tcp 10.0.0.1:999".to_owned() });
        assert!(request.headers().is_empty(), "the envelope ends here");

        // The next server adds a hop and keeps the origin.
        request.extensions_mut().insert(quic(Role::Server));
        request.extensions_mut().insert(forwarded);
        seal(&mut request).unwrap();
        let forwarded = receive(request.headers_mut(), &quic(Role::Server)).unwrap();
        assert_eq!(forwarded, Forwarded { hops: 2, origin: "tcp 10.0.0.1:999".to_owned() });
    }

    #[test]
    fn nobody_else_can_write_an_envelope() {
        for via in [tcp(), ListenerKind::Unix, quic(Role::Client), quic(Role::Cli)] {
            let mut request = sealed(tcp());
            request.headers_mut().insert("x-nomadctl-anything", HeaderValue::from_static("1"));
            assert_eq!(receive(request.headers_mut(), &via), None);
            assert!(request.headers().is_empty(), "{via:?}");
        }
    }

    #[test]
    fn the_start_of_a_session_is_not_sent_twice() {
        let read = || Request::get("/v1/client/allocation/a1/exec");
        assert!(copy_of_plain_read(&read().body(Body::empty()).unwrap()).is_some());
        let session = read().header(header::UPGRADE, "websocket").body(Body::empty()).unwrap();
        assert!(copy_of_plain_read(&session).is_none());
    }

    #[test]
    fn a_request_that_goes_in_circles_is_stopped() {
        let mut request = Request::new(Body::empty());
        request.extensions_mut().insert(Forwarded { hops: MAX_HOPS, origin: "unix".to_owned() });
        assert_eq!(seal(&mut request).unwrap_err().status(), 508);
    }
}
