//! A request and its answer, generated from a seed.

use std::io;
use std::time::Duration;

use bytes::Bytes;
use fastrand::Rng;
use futures::StreamExt as _;
use http::{HeaderMap, HeaderName, HeaderValue};
use http_body_util::StreamBody;
use http_body_util::combinators::UnsyncBoxBody;
use hyper::body::Frame;

type Headers = &'static [(&'static str, &'static str)];
pub(super) type Body = UnsyncBoxBody<Bytes, io::Error>;

pub(super) const PATTERNS: &[&str] = &[
    "api.*",
    "*.example.test",
    "api.ingress.*",
    "*.admin.example.test",
    "*-eu.example.test",
    "a.admin.example.test",
];
const HOSTS: [&str; 11] = [
    "api.x",
    "api.ingress.nomad",
    "api.ingress.example.test",
    "x.admin.example.test",
    "A.Admin.Example.test",
    "admin.example.test:8080",
    "shop-eu.example.test",
    "-eu.example.test",
    ".example.test",
    "example.test",
    "[::1]:80",
];
const PATHS: [&str; 6] = ["/", "/a/../b", "//a//b", "/a%2Fb%20c?x=%41&x=", "/a;b=c?", "/?a=b?c/d"];
const REQUEST_HEADERS: &[Headers] = &[
    &[("cookie", "a=1"), ("cookie", "b=2; c=3")],
    &[("x-forwarded-for", "192.0.2.1, 192.0.2.2")],
    &[("x-forwarded-for", "192.0.2.3")],
    &[("x-forwarded-proto", "https"), ("x-forwarded-host", "outer.test"), ("forwarded", "for=192.0.2.1")],
    &[("x-twice", "1"), ("x-twice", "2"), ("x-empty", "")],
    &[("authorization", "Basic YTpi"), ("proxy-authorization", "Basic Yzpk"), ("via", "1.1 outer")],
];
/// Only HTTP/1 has these.
const HOP_BY_HOP: &[Headers] = &[
    &[],
    &[("connection", "keep-alive"), ("keep-alive", "timeout=5"), ("proxy-connection", "keep-alive")],
    &[("connection", "close")],
    &[("connection", "te, x-hop"), ("x-hop", "1"), ("te", "deflate")],
    &[("connection", "Upgrade, HTTP2-Settings"), ("upgrade", "h2c"), ("http2-settings", "AAMAAABk")],
];
const WEBSOCKET: Headers = &[("connection", "Upgrade"), ("upgrade", "websocket")];
const RESPONSE_HEADERS: &[Headers] = &[
    &[("set-cookie", "a=1"), ("set-cookie", "b=2")],
    &[("location", "/elsewhere"), ("server", "test")],
    &[("connection", "keep-alive"), ("keep-alive", "timeout=5")],
];

#[derive(Clone, Debug)]
pub(super) struct Case {
    pub(super) seed: u64,
    pub(super) from_http2: bool,
    pub(super) to_http2: bool,
    pub(super) method: &'static str,
    pub(super) host: &'static str,
    pub(super) path: &'static str,
    pub(super) request: Message,
    pub(super) status: u16,
    pub(super) response: Message,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Message {
    pub(super) headers: HeaderMap,
    /// The lengths of the body's pieces.
    pieces: Vec<usize>,
    is_slow: bool,
    pub(super) end: End,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum End {
    #[default]
    Plain,
    Trailers,
    Aborted,
}

impl Case {
    pub(super) fn generate(seed: u64, to_http2: bool) -> Self {
        let rng = &mut Rng::with_seed(seed);
        let from_http2 = rng.u8(..3) == 0;
        let upgrades = !from_http2 && !to_http2 && rng.u8(..8) == 0;
        let method = if upgrades {
            "GET"
        } else {
            rng.choice(["GET", "HEAD", "POST", "PUT", "DELETE", "PROPFIND"]).unwrap()
        };
        let status = if upgrades { 101 } else { rng.choice([200, 200, 200, 204, 302, 304, 500]).unwrap() };

        let mut request = Message::generate(rng, REQUEST_HEADERS, !upgrades && method != "HEAD");
        let mut response =
            Message::generate(rng, RESPONSE_HEADERS, method != "HEAD" && ![101, 204, 304].contains(&status));
        if upgrades {
            response = Message::default();
            request.add(WEBSOCKET);
            response.add(WEBSOCKET);
        } else if !from_http2 {
            request.add(rng.choice(HOP_BY_HOP).unwrap());
        }
        if response.end == End::Trailers {
            request.add(&[("te", "trailers")]);
        }
        Self {
            seed,
            from_http2,
            to_http2,
            method,
            host: rng.choice(HOSTS).unwrap(),
            path: rng.choice(PATHS).unwrap(),
            request,
            status,
            response,
        }
    }
}

impl Message {
    fn generate(rng: &mut Rng, choices: &[Headers], may_have_body: bool) -> Self {
        let mut message = Self::default();
        choices.iter().filter(|_| rng.u8(..3) == 0).for_each(|headers| message.add(headers));
        if !may_have_body || rng.u8(..3) == 0 {
            return message;
        }

        message.pieces = (0..rng.u8(1..4)).map(|_| rng.choice([1, 900, 70_000]).unwrap()).collect();
        message.end = rng.choice([End::Plain, End::Plain, End::Plain, End::Trailers, End::Aborted]).unwrap();
        message.is_slow = message.end == End::Aborted || rng.u8(..6) == 0;
        if message.end == End::Trailers {
            message.add(&[("trailer", "x-sum"), ("transfer-encoding", "chunked")]);
        } else if rng.bool() {
            message.add(&[("transfer-encoding", "chunked")]);
        } else {
            let length = message.pieces.iter().sum::<usize>() + usize::from(message.end == End::Aborted);
            message.headers.insert("content-length", length.into());
        }
        message
    }

    fn add(&mut self, headers: Headers) {
        for (name, value) in headers {
            self.headers.append(*name, HeaderValue::from_static(value));
        }
    }

    pub(super) fn body(&self) -> Body {
        if self.pieces.is_empty() {
            return Body::default();
        }
        let data =
            (1..).zip(&self.pieces).map(|(byte, length)| Ok(Frame::data(Bytes::from(vec![byte; *length]))));
        let end = match self.end {
            End::Plain => None,
            End::Trailers => Some(Ok(Frame::trailers(HeaderMap::from_iter([(
                HeaderName::from_static("x-sum"),
                7.into(),
            )])))),
            End::Aborted => Some(Err(io::ErrorKind::Interrupted.into())),
        };

        let pause = Duration::from_millis(if self.is_slow { 15 } else { 0 });
        let frames = futures::stream::iter(Vec::from_iter(data.chain(end))).then(move |frame| async move {
            tokio::time::sleep(pause).await;
            frame
        });
        Body::new(StreamBody::new(frames))
    }
}
