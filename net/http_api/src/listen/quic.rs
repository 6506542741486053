//! The QUIC listener.
//!
//! Purpose: serve the API on the streams of an authenticated connection, in either direction.
//! Limits: as many exchanges at a time as the endpoint allows streams.

use std::any::Any;
use std::convert::Infallible;

use axum::body::Body;
use axum::response::Response;
use http::Request;
use tower::Service;
use wire::Connection;
use wire::http::{CarriesHttp, accept_loop};

use super::any_service::{Answer, AnyService};

/// Serves a connection until it ends. The service must always be ready: it is not asked.
pub async fn serve_quic<P, S>(connection: Connection<P>, service: S)
where
    P: CarriesHttp,
    S: Service<Request<Body>, Response = Response, Error = Infallible> + Clone + Send + Sync + 'static,
    S::Future: Send,
{
    accept_loop(connection, AnyService::new(move |request| boxed(service.clone().call(request)))).await;
}

/// Boxes a future, unless it is in a box already, as those of the API are.
fn boxed(future: impl Future<Output = Result<Response, Infallible>> + Send + 'static) -> Answer {
    let mut future = Some(future);
    let any: &mut dyn Any = &mut future;
    match any.downcast_mut::<Option<Answer>>().and_then(Option::take) {
        Some(answer) => answer,
        None => Box::pin(future.expect("only an answer is taken")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_answer_stays_in_its_box() {
        let answer = boxed(async { Ok(Response::new(Body::empty())) });
        let place = std::ptr::from_ref(&*answer).addr();
        let again = boxed(answer);
        assert_eq!(std::ptr::from_ref(&*again).addr(), place);
    }
}
