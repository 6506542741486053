//! Fills a request's struct as Go's decoder would: names of fields match in any case, the last of two counts, and `null` sets nothing.
//!
//! Limits: serde hides the fields of `flatten` and `untagged`, so those match by case only.

use std::collections::BTreeMap;

use serde::de::value::{MapDeserializer, SeqDeserializer};
use serde::de::{DeserializeOwned, Error as _, IntoDeserializer, Visitor};
use serde::{Deserializer, forward_to_deserialize_any};
use serde_json::{Error, Map, Value};

use crate::ApiError;

/// Decodes a request. An error names the field.
pub fn typed<T: DeserializeOwned>(value: Value) -> Result<T, ApiError> {
    T::deserialize(GoValue::unnamed(value)).map_err(|error| ApiError::bad_request(error.to_string()))
}

struct GoValue {
    value: Value,
    /// The field that has the value, if it is directly in one.
    field: Option<&'static str>,
}

impl GoValue {
    fn unnamed(value: Value) -> Self {
        Self { value, field: None }
    }

    fn located<T>(self, read: impl FnOnce(Value) -> Result<T, Error>) -> Result<T, Error> {
        read(self.value).map_err(|error| match self.field {
            Some(field) => Error::custom(format!("{field}: {error}")),
            None => error,
        })
    }
}

impl IntoDeserializer<'_, Error> for GoValue {
    type Deserializer = Self;

    fn into_deserializer(self) -> Self {
        self
    }
}

impl<'de> Deserializer<'de> for GoValue {
    type Error = Error;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        self.located(|value| match value {
            Value::Array(items) => {
                visitor.visit_seq(SeqDeserializer::new(items.into_iter().map(Self::unnamed)))
            }
            Value::Object(entries) => visitor.visit_map(MapDeserializer::new(
                entries.into_iter().map(|(key, value)| (key, Self::unnamed(value))),
            )),
            scalar => scalar.deserialize_any(visitor),
        })
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _: &str,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        self.located(|value| {
            let entries = match value {
                Value::Object(entries) => entries,
                Value::Null => Map::new(),
                _ => return Err(Error::custom("expected an object")),
            };
            let known =
                entries.into_iter().filter(|(_, value)| !value.is_null()).filter_map(|(key, value)| {
                    let field = *fields.iter().find(|field| field.eq_ignore_ascii_case(&key))?;
                    Some((field, Self { value, field: Some(field) }))
                });
            visitor.visit_map(MapDeserializer::new(BTreeMap::from_iter(known).into_iter()))
        })
    }

    /// The error does not quote the value, which may hold secrets.
    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        if self.value.is_array() {
            self.deserialize_any(visitor)
        } else {
            self.located(|_| Err(Error::custom("expected a list")))
        }
    }

    fn deserialize_map<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        if self.value.is_object() {
            self.deserialize_any(visitor)
        } else {
            self.located(|_| Err(Error::custom("expected an object")))
        }
    }

    fn deserialize_string<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        if self.value.is_null() { visitor.visit_str("") } else { self.deserialize_any(visitor) }
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        if self.value.is_null() { visitor.visit_none() } else { visitor.visit_some(self) }
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(self, _: &str, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        name: &'static str,
        variants: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        self.located(|value| value.deserialize_enum(name, variants, visitor))
    }

    forward_to_deserialize_any! {
        bool i8 i16 i32 i64 u8 u16 u32 u64 f32 f64 char str bytes byte_buf unit unit_struct tuple tuple_struct
        identifier ignored_any
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[derive(Debug, Default, PartialEq, serde::Deserialize)]
    #[serde(default, rename_all = "PascalCase")]
    struct Request {
        count: u32,
        meta: BTreeMap<String, String>,
        parts: Option<Vec<Request>>,
    }

    #[test]
    fn fields_match_in_any_case_and_keys_of_maps_stay() {
        let json = json!({ "Count": 1, "COUNT": 2, "Other": 1, "parts": [{ "count": null, "meta": { "aB": "c" } }] });
        let part = Request { meta: [("aB".to_owned(), "c".to_owned())].into(), ..Request::default() };
        assert_eq!(typed(json), Ok(Request { count: 2, parts: Some(vec![part]), ..Request::default() }));
    }

    #[test]
    fn a_wrong_type_is_located() {
        let error = typed::<Request>(json!({ "Parts": [{ "Count": "two" }] })).unwrap_err();
        assert_eq!(error.text(), r#"Parts: Count: invalid type: string "two", expected u32"#);
    }
}
