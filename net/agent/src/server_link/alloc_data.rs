//! Requests for the data of an allocation on another node. This agent's own API finds the way there.

use std::io;
use std::sync::Arc;

use axum::body::Body;
use axum::extract::Request;
use client::{DataAnswer, DataPlace, DataRequest};
use futures::{StreamExt as _, TryStreamExt as _};
use http::{HeaderMap, HeaderName, StatusCode};
use http_server::{DATA_AWAITED, DATA_NODE, DATA_PATH, DATA_UNREACHABLE, HEIR, heir_proof};

use super::LocalApi;

pub(super) async fn ask(api: Option<Arc<dyn LocalApi>>, request: DataRequest) -> (DataAnswer, DataPlace) {
    let unreachable = |reason: String| (DataAnswer::Unreachable(reason), DataPlace::default());
    let Some(api) = api else { return unreachable("this agent is starting or has stopped".to_owned()) };
    let DataRequest { previous, heir, secret } = request;
    let request = Request::get(format!("/v1/client/allocation/{previous}/snapshot"))
        .header(HEIR, heir_proof(heir, previous, secret))
        .body(Body::empty());
    let (head, body) = match request {
        Ok(request) => api.ask(request).await.into_parts(),
        Err(error) => return unreachable(error.to_string()),
    };

    let answer = match head.status {
        StatusCode::OK => DataAnswer::Archive(body.into_data_stream().map_err(io::Error::other).boxed()),
        StatusCode::CONFLICT if head.headers.contains_key(DATA_UNREACHABLE) => {
            DataAnswer::Unreachable("the servers have no connection to it".to_owned())
        }
        StatusCode::CONFLICT if head.headers.contains_key(DATA_AWAITED) => DataAnswer::NodeAwaited,
        StatusCode::CONFLICT => DataAnswer::NotYet,
        StatusCode::NOT_FOUND => DataAnswer::NotFound,
        StatusCode::GONE => DataAnswer::NodeDown,
        status => DataAnswer::Unreachable(format!("the API answers {status}")),
    };
    (answer, DataPlace { node: decode(&head.headers, DATA_NODE), path: decode(&head.headers, DATA_PATH) })
}

fn decode(headers: &HeaderMap, name: HeaderName) -> Option<String> {
    text::percent_decode(headers.get(name)?.to_str().ok()?, false)
}
