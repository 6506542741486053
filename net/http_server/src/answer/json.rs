//! Replies that name the type of their JSON, from which a route's schema follows.

use std::marker::PhantomData;

use http::{HeaderName, HeaderValue, StatusCode};
use serde::Serialize;

use super::{Meta, Reply};
use crate::{ApiError, Filtered};

/// A reply whose body is the JSON of a `T`.
///
/// It is encoded at once and borrows nothing, so a handler may return one of a borrowed view as `Json<View<'static>>`.
#[derive(Debug)]
pub struct Json<T>(Reply, PhantomData<fn(T)>);

impl<T: Serialize> Json<T> {
    /// Encodes a value.
    pub fn new(value: &T) -> Result<Self, ApiError> {
        Reply::json(value).map(Self::assume)
    }
}

impl<T: Serialize> Json<Vec<T>> {
    /// Encodes a short list of entries that the caller may see.
    pub fn list(entries: &Filtered<T>) -> Result<Self, ApiError> {
        Reply::list(entries).map(Self::assume)
    }
}

impl<T> Json<T> {
    /// Takes a reply that was encoded elsewhere, as by the agent that a request was passed on to.
    #[must_use]
    pub fn assume(reply: Reply) -> Self {
        Self(reply, PhantomData)
    }

    /// Adds the headers of a read or write.
    #[must_use]
    pub fn with_meta(self, meta: Meta) -> Self {
        Self::assume(self.0.with_meta(meta))
    }

    /// Sets the status.
    #[must_use]
    pub fn with_status(self, status: StatusCode) -> Self {
        Self::assume(self.0.with_status(status))
    }

    /// Adds a header.
    #[must_use]
    pub fn with_header(self, name: HeaderName, value: HeaderValue) -> Self {
        Self::assume(self.0.with_header(name, value))
    }
}

impl<T> From<Json<T>> for Reply {
    fn from(json: Json<T>) -> Self {
        json.0
    }
}
