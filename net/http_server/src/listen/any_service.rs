//! A service of any type.
//!
//! Purpose: hyper's server is compiled once for each type of service that it is given; listeners give it this one.
//! Limits: always ready.

use std::convert::Infallible;
use std::sync::Arc;
use std::task::{Context, Poll};

use axum::extract::Request;
use axum::response::Response;
use futures::future::BoxFuture;
use tower::Service;

/// The response to a request, once it is there.
pub(super) type Answer = BoxFuture<'static, Result<Response, Infallible>>;

#[derive(Clone)]
pub(super) struct AnyService(Arc<dyn Fn(Request) -> Answer + Send + Sync>);

impl AnyService {
    pub(super) fn new(answer: impl Fn(Request) -> Answer + Send + Sync + 'static) -> Self {
        Self(Arc::new(answer))
    }

    pub(super) fn answer(&self, request: Request) -> Answer {
        (self.0)(request)
    }
}

impl Service<Request> for AnyService {
    type Response = Response;
    type Error = Infallible;
    type Future = Answer;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: Request) -> Answer {
        self.answer(request)
    }
}
