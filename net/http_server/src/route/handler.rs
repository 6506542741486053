//! The function behind a route, with what it takes and what it answers.

use std::pin::Pin;

use futures::TryFutureExt as _;
use http::StatusCode;
use schemars::{JsonSchema, Schema, SchemaGenerator};

use crate::{ApiError, Call, Json, Reply};

/// The future that a handler returns.
pub type HandlerFuture = Pin<Box<dyn Future<Output = Result<Reply, ApiError>> + Send>>;

pub(super) type SchemaFn = fn(&mut SchemaGenerator) -> Schema;

/// A handler of any type.
pub struct Handler<B: ?Sized> {
    function: Box<dyn Fn(Call<B>) -> HandlerFuture + Send + Sync>,
    pub(super) request: Option<Content>,
    pub(super) answer: Option<Content>,
    /// Its own query parameters, each with its type in JSON Schema.
    pub(super) parameters: Vec<(&'static str, &'static str)>,
    pub(super) required: &'static [&'static str],
    /// Whether it minds `index` and `wait`, if it is a read of the region's state.
    pub(super) blocks: bool,
    /// The status of a success.
    pub(super) status: StatusCode,
}

/// A body.
#[derive(Clone, Copy)]
pub(super) enum Content {
    Json(SchemaFn),
    /// A stream of JSON values.
    JsonStream(SchemaFn),
    /// Bytes of this media type.
    Other(&'static str),
}

/// The result of a handler.
pub trait Answer: Into<Reply> + Send + 'static {
    /// The schema of its body, if that is JSON.
    const SCHEMA: Option<SchemaFn>;
}

impl Answer for Reply {
    const SCHEMA: Option<SchemaFn> = None;
}

impl<T: JsonSchema + 'static> Answer for Json<T> {
    const SCHEMA: Option<SchemaFn> = Some(SchemaGenerator::subschema_for::<T>);
}

/// Makes a handler of an async function.
pub fn handler<B, F, Work, A>(function: F) -> Handler<B>
where
    B: ?Sized,
    F: Fn(Call<B>) -> Work + Send + Sync + 'static,
    Work: Future<Output = Result<A, ApiError>> + Send + 'static,
    A: Answer,
{
    Handler {
        function: Box::new(move |call| Box::pin(function(call).ok_into())),
        request: None,
        answer: A::SCHEMA.map(Content::Json),
        parameters: Vec::new(),
        required: &[],
        blocks: true,
        status: StatusCode::OK,
    }
}

impl<B: ?Sized> Handler<B> {
    /// Declares the type of the request's body.
    #[must_use]
    pub fn takes<T: JsonSchema>(self) -> Self {
        Self { request: Some(Content::Json(SchemaGenerator::subschema_for::<T>)), ..self }
    }

    /// Declares the media type of a request's body that is not JSON.
    #[must_use]
    pub fn consumes(self, media_type: &'static str) -> Self {
        Self { request: Some(Content::Other(media_type)), ..self }
    }

    /// Declares the type of an answer that has a body only at times.
    #[must_use]
    pub fn may_answer<T: JsonSchema>(self) -> Self {
        Self { answer: Some(Content::Json(SchemaGenerator::subschema_for::<T>)), ..self }
    }

    /// Declares the media type of an answer that is not JSON.
    #[must_use]
    pub fn produces(self, media_type: &'static str) -> Self {
        Self { answer: Some(Content::Other(media_type)), ..self }
    }

    /// Declares that the answer is a stream of JSON values of this type.
    #[must_use]
    pub fn streams<T: JsonSchema>(self) -> Self {
        Self { answer: Some(Content::JsonStream(SchemaGenerator::subschema_for::<T>)), ..self }
    }

    /// Declares query parameters that are `true` or `false`.
    #[must_use]
    pub fn flags(self, names: &[&'static str]) -> Self {
        self.with_parameters(names, "boolean")
    }

    /// Declares query parameters that are whole numbers.
    #[must_use]
    pub fn numbers(self, names: &[&'static str]) -> Self {
        self.with_parameters(names, "integer")
    }

    /// Declares query parameters that may be given several times.
    #[must_use]
    pub fn lists(self, names: &[&'static str]) -> Self {
        self.with_parameters(names, "array")
    }

    /// Declares any other query parameters.
    #[must_use]
    pub fn texts(self, names: &[&'static str]) -> Self {
        self.with_parameters(names, "string")
    }

    /// Declares the query parameters of a list that has pages.
    #[must_use]
    pub fn paged(self) -> Self {
        self.texts(&["prefix", "filter", "next_token"]).numbers(&["per_page"]).flags(&["reverse"])
    }

    /// Declares which of its query parameters must be given.
    #[must_use]
    pub fn requires(self, required: &'static [&'static str]) -> Self {
        Self { required, ..self }
    }

    /// Declares that a read is no blocking query.
    #[must_use]
    pub fn never_blocks(self) -> Self {
        Self { blocks: false, ..self }
    }

    /// Declares that a success has the status 204.
    #[must_use]
    pub fn no_content(self) -> Self {
        Self { status: StatusCode::NO_CONTENT, ..self }
    }

    pub(crate) fn run(&self, call: Call<B>) -> HandlerFuture {
        (self.function)(call)
    }

    fn with_parameters(mut self, names: &[&'static str], schema_type: &'static str) -> Self {
        self.parameters.extend(names.iter().map(|name| (*name, schema_type)));
        self
    }
}
