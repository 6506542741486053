//! The same generated requests through our gateway and through Envoy: the service and the visitor must see the same.
//!
//! `NOMADCTL_CASES` sets their number. Not compared: how a body is framed, the text of a refusal, and Envoy's own headers.

mod case;
mod service;
mod visitor;

use std::collections::BTreeMap;

use futures::StreamExt as _;
use http::HeaderMap;
use http_body_util::BodyExt as _;
use hyper::body::Incoming;
use mesh::fixture::{Authority, endpoint, envoy_gateway, free_port, gateway};

use self::case::{Case, PATTERNS};
use self::service::Service;
use crate::gateways::sidecar;
use crate::rig::start;

/// What one side has seen, by part.
type Seen = BTreeMap<String, String>;

pub(crate) fn compare() {
    let cases = std::env::var("NOMADCTL_CASES").map_or(300, |count| count.parse().unwrap());
    let (authority, runtime) = (Authority::default(), tokio::runtime::Runtime::new().unwrap());
    let service = runtime.block_on(Service::start());
    let (_api, instance) = sidecar(&authority, "api", service.port);

    let mut differences = Vec::new();
    for to_http2 in [false, true] {
        let (ours, theirs, credentials) = (free_port(), free_port(), authority.issue(&["edge"]));
        let _ours = start(
            "edge",
            vec![gateway(ours, PATTERNS, to_http2)],
            &credentials,
            vec![endpoint("api", instance)],
        );
        let _envoy = envoy_gateway(theirs, instance, &credentials, PATTERNS, to_http2);

        let runs = futures::stream::iter(0..cases).map(async |seed| {
            let case = Case::generate(seed, to_http2);
            let (mut here, mut there) =
                (visitor::send(&case, ours, &service).await, visitor::send(&case, theirs, &service).await);
            here.retain(|part, value| there.get(part) != Some(value) || there.remove(part).is_none());
            (here != there).then(|| format!("{case:?}\n  ours:  {here:?}\n  Envoy: {there:?}"))
        });
        differences.extend(runtime.block_on(runs.buffered(8).collect::<Vec<_>>()).into_iter().flatten());
    }
    assert!(differences.is_empty(), "{}", differences.join("\n"));
    assert!(service.requests() > 2 * cases, "most requests have a route");
}

fn note_headers(seen: &mut Seen, side: &str, headers: &HeaderMap) {
    for (name, value) in headers {
        let (name, mut value) = (name.as_str(), String::from_utf8_lossy(value.as_bytes()).into_owned());
        if name.starts_with("x-envoy-")
            || ["content-length", "transfer-encoding", "date", "x-case"].contains(&name)
        {
            continue;
        }
        if name == "x-forwarded-for" {
            // For a visitor on loopback, Envoy puts in another address of this host.
            value.replace_range(value.rfind(',').map_or(0, |comma| comma + 1).., "visitor");
        } else if name == "connection" {
            value.make_ascii_lowercase();
        }
        *seen.entry(format!("{side} {name}")).or_default() += &format!("[{value}]");
    }
}

/// Returns whether the body was complete.
async fn note_body(seen: &mut Seen, side: &str, body: Incoming) -> bool {
    let Ok(body) = body.collect().await else { return false };
    note_headers(seen, &format!("{side} trailer"), body.trailers().unwrap_or(&HeaderMap::new()));
    let bytes = body.to_bytes();
    let sum = bytes.iter().fold(0_u32, |sum, byte| sum.wrapping_mul(31).wrapping_add((*byte).into()));
    seen.insert(format!("{side} body"), format!("{} bytes, sum {sum}", bytes.len()));
    true
}
