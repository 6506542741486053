//! A service of any type.
//!
//! Purpose: hyper's server is compiled once for each type of service that it is given; listeners give it this one.
//! Limits: always ready; a service other than the API is asked whether it is when a request's answer is awaited.

use std::convert::Infallible;
use std::sync::Arc;
use std::task::{Context, Poll};

use axum::extract::Request;
use axum::response::Response;
use futures::future::BoxFuture;
use tower::{Service, ServiceExt};

use crate::{Api, Backend};

/// The response to a request, once it is there.
pub(super) type Answer = BoxFuture<'static, Result<Response, Infallible>>;

#[derive(Clone)]
pub(super) struct AnyService(Arc<dyn Fn(Request) -> Answer + Send + Sync>);

impl AnyService {
    pub(super) fn new<S>(service: S) -> Self
    where
        S: Service<Request, Response = Response, Error = Infallible> + Clone + Send + Sync + 'static,
        S::Future: Send,
    {
        Self(Arc::new(move |request: Request| -> Answer { Box::pin(service.clone().oneshot(request)) }))
    }

    /// The API is always ready and its answers are boxed, so they need no second box.
    pub(super) fn of_api<B: Backend + ?Sized>(api: Api<B>) -> Self {
        Self(Arc::new(move |request: Request| -> Answer { api.answer(request) }))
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
