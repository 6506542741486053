//! Types for the fields of views, which write themselves without allocating.

use std::borrow::Cow;
use std::fmt::Display;
use std::marker::PhantomData;

use model::Timestamp;
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::{Serialize, Serializer};

/// An ID of any kind; the empty string for none.
#[derive(Clone, Copy, Debug, Default, PartialEq, JsonSchema)]
#[schemars(inline, with = "String", description = "")]
pub(crate) struct Id(pub(crate) u128);

/// A time in RFC 3339; null for never.
#[derive(Clone, Copy, Debug, Default, PartialEq, JsonSchema)]
#[schemars(inline, with = "Option<String>", description = "")]
pub(crate) struct Time(pub(crate) Timestamp);

/// A value that is written as it displays.
#[derive(Clone, Copy, Debug, JsonSchema)]
#[schemars(inline, with = "String", description = "", bound = "")]
pub(crate) struct Text<T>(pub(crate) T);

/// A view `V` of a record that is made only if it is written, so that a filter pays for no field that it does not name.
pub(crate) struct Lazy<'a, R, V>(&'a R, PhantomData<V>);

impl Serialize for Id {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if self.0 == 0 {
            serializer.serialize_str("")
        } else {
            serializer.collect_str(&model::AllocId(self.0))
        }
    }
}

impl Serialize for Time {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if self.0.is_never() { serializer.serialize_none() } else { serializer.collect_str(&self.0) }
    }
}

impl<T: Display> Serialize for Text<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(&self.0)
    }
}

impl<'a, R, V> Lazy<'a, R, V> {
    pub(crate) const fn new(record: &'a R) -> Self {
        Self(record, PhantomData)
    }
}

impl<'a, R, V: From<&'a R> + Serialize> Serialize for Lazy<'a, R, V> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        V::from(self.0).serialize(serializer)
    }
}

impl<R, V: JsonSchema> JsonSchema for Lazy<'_, R, V> {
    fn inline_schema() -> bool {
        true
    }

    fn schema_name() -> Cow<'static, str> {
        format!("Lazy{}", V::schema_name()).into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        generator.subschema_for::<V>()
    }
}

/// Collects a list or map that is null while it is empty.
pub(crate) fn non_empty<T, Collection: FromIterator<T>>(
    items: impl IntoIterator<Item = T>,
) -> Option<Collection> {
    let mut items = items.into_iter().peekable();
    items.peek().is_some().then(|| items.collect())
}

/// For `skip_serializing_if`, like Go's `omitempty`.
pub(crate) fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}
