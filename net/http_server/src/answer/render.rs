//! Replies as HTTP responses.
//!
//! Purpose: put content type, index headers and compression on in one place.
//! Limits: a response that a handler finished itself (a WebSocket, a passed-on answer) is left alone.

use axum::body::Body;
use axum::response::Response;
use bytes::Bytes;
use http::StatusCode;
use http::header::{CONTENT_ENCODING, CONTENT_TYPE, HeaderMap, HeaderName, HeaderValue, RETRY_AFTER, VARY};
use wire::http::ERROR_KIND;

use super::reply::{Meta, Reply, ReplyBody};
use super::{Charge, compress};
use crate::ApiError;

const INDEX: HeaderName = HeaderName::from_static("x-nomad-index");
const KNOWN_LEADER: HeaderName = HeaderName::from_static("x-nomad-knownleader");
const LAST_CONTACT: HeaderName = HeaderName::from_static("x-nomad-lastcontact");
const NEXT_TOKEN: HeaderName = HeaderName::from_static("x-nomad-nexttoken");
pub(super) const JSON: &str = "application/json";
/// The retry delay after a refusal for overload.
const OVERLOAD_SECONDS: &str = "1";
const TEXT: &str = "text/plain; charset=utf-8";

/// The client's preferences for the format of an answer.
#[derive(Clone, Copy, Debug, Default)]
pub struct ResponseFormat {
    /// Indented JSON.
    pub pretty: bool,
    /// Compressed bodies.
    pub gzip: bool,
}

impl ResponseFormat {
    /// Reads the preferences of a request, except `pretty`, which the query tells.
    pub fn of(headers: &HeaderMap) -> ResponseFormat {
        ResponseFormat { pretty: false, gzip: compress::accepted(headers) }
    }
}

/// Makes the response of a reply.
pub(crate) async fn render(reply: Reply, format: ResponseFormat, charge: Charge) -> Response {
    let gzip = format.gzip && !reply.headers.iter().any(|(name, _)| name == CONTENT_ENCODING);
    let format = ResponseFormat { gzip, ..format };
    let (content_type, mut response) = match reply.body {
        ReplyBody::Response(response) => return *response,
        ReplyBody::Empty => (None, Response::default()),
        ReplyBody::Json(json) => (Some(JSON), whole(json.into(), format, charge).await),
        ReplyBody::LongList(list) if gzip => (Some(JSON), compressed(list.compressed().into_body(charge))),
        ReplyBody::LongList(list) => (Some(JSON), Response::new(list.into_body(charge))),
        ReplyBody::Bytes(content_type, bytes) => (Some(content_type), whole(bytes, format, charge).await),
        ReplyBody::Stream(content_type, body) => (Some(content_type), Response::new(body)),
    };
    *response.status_mut() = reply.status;
    put_headers(response.headers_mut(), content_type, reply.meta.as_ref(), reply.headers);
    response
}

/// Makes the response of an error: plain text, or nothing at all for an unknown path.
pub(crate) async fn render_error(error: &ApiError, format: ResponseFormat, charge: Charge) -> Response {
    let content_type = (!error.text().is_empty()).then_some(TEXT);
    let mut response = whole(Bytes::from(error.text().to_owned()), format, charge).await;
    *response.status_mut() = error.status();
    let mut further = vec![(ERROR_KIND, HeaderValue::from_static(error.kind().as_str()))];
    if error.status() == StatusCode::TOO_MANY_REQUESTS {
        further.push((RETRY_AFTER, HeaderValue::from_static(OVERLOAD_SECONDS)));
    }
    put_headers(response.headers_mut(), content_type, error.meta(), further);
    response
}

async fn whole(body: Bytes, format: ResponseFormat, charge: Charge) -> Response {
    let body = charge.attach(body);
    let packed = if format.gzip { compress::gzip(&body).await } else { None };
    let Some(packed) = packed else { return Response::new(Body::from(body)) };
    compressed(Body::from(charge.attach(packed)))
}

fn compressed(body: Body) -> Response {
    let mut response = Response::new(body);
    response.headers_mut().insert(CONTENT_ENCODING, HeaderValue::from_static("gzip"));
    response
}

fn put_headers(
    headers: &mut HeaderMap,
    content_type: Option<&'static str>,
    meta: Option<&Meta>,
    further: Vec<(HeaderName, HeaderValue)>,
) {
    headers.insert(VARY, HeaderValue::from_static("Accept-Encoding"));
    if let Some(content_type) = content_type {
        headers.insert(CONTENT_TYPE, HeaderValue::from_static(content_type));
    }
    if let Some(meta) = meta {
        headers.insert(INDEX, HeaderValue::from(meta.index));
        if let Some(contact) = meta.contact {
            let known = if contact.known_leader { "true" } else { "false" };
            headers.insert(KNOWN_LEADER, HeaderValue::from_static(known));
            headers.insert(LAST_CONTACT, HeaderValue::from(contact.last_contact_ms));
        }
        if !meta.next_token.is_empty()
            && let Ok(token) = HeaderValue::from_bytes(meta.next_token.as_bytes())
        {
            headers.insert(NEXT_TOKEN, token);
        }
    }
    for (name, value) in further {
        headers.append(name, value);
    }
}
