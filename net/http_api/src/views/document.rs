//! Documents of `model` in answers and requests. Their JSON and their schema follow from their tables of fields.

use std::borrow::Cow;
use std::marker::PhantomData;

use model::document::{AnyField, DecodeError, Document, FieldDef, FieldType, Form, JsonPath};
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::ser::SerializeStruct as _;
use serde::{Deserialize, Serialize, Serializer};
use serde_json::{Map, Value};

/// A document in an answer.
pub(crate) enum Doc<'a, T> {
    Borrowed(&'a T),
    /// For one that is shown with other values than it is stored with.
    Owned(Box<T>),
}

/// A document in a request. Its handler decodes it, since routes word its errors differently.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct Sent<T> {
    pub(crate) json: Value,
    #[serde(skip)]
    document: PhantomData<T>,
}

/// A field whose JSON is made when it is written.
struct FieldValue<'a>(&'a dyn AnyField);

impl<T> Doc<'_, T> {
    pub(crate) fn owned(document: T) -> Self {
        Self::Owned(Box::new(document))
    }
}

impl<T> From<Value> for Sent<T> {
    fn from(json: Value) -> Self {
        Self { json, document: PhantomData }
    }
}

impl<T: Document> Sent<T> {
    /// Returns its draft; none if the request has no such document.
    pub(crate) fn draft(&self) -> Result<Option<T::Draft>, DecodeError> {
        T::from_json(&self.json, &mut JsonPath::default())
    }
}

impl<T: Document> Serialize for Doc<'_, T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let document: &T = match self {
            Self::Borrowed(document) => document,
            Self::Owned(document) => document,
        };
        document.with_values(|values| write_fields(T::fields(), values, serializer))
    }
}

impl Serialize for FieldValue<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.0.json().serialize(serializer)
    }
}

impl<T: Document> JsonSchema for Doc<'_, T> {
    fn schema_name() -> Cow<'static, str> {
        let FieldType::Document(name, _) = T::TYPE else { unreachable!("a document has the type of one") };
        name.into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        object_schema(T::fields(), generator)
    }
}

impl<T: Document> JsonSchema for Sent<T> {
    fn inline_schema() -> bool {
        true
    }

    fn schema_name() -> Cow<'static, str> {
        Doc::<T>::schema_name()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        schema_of(T::TYPE, generator)
    }
}

fn write_fields<S: Serializer>(
    fields: &[FieldDef],
    values: &[&dyn AnyField],
    serializer: S,
) -> Result<S::Ok, S::Error> {
    let mut object = serializer.serialize_struct("document", fields.len())?;
    for (field, value) in fields.iter().zip(values).filter(|(field, value)| field.is_shown(**value)) {
        object.serialize_field(field.shown, &FieldValue(*value))?;
    }
    object.end()
}

fn schema_of(field_type: FieldType, generator: &mut SchemaGenerator) -> Schema {
    match field_type {
        FieldType::Text => json_schema!({ "type": "string" }),
        FieldType::Integer => json_schema!({ "type": "integer", "format": "int64" }),
        FieldType::Duration => {
            json_schema!({ "type": "integer", "format": "int64", "description": "Nanoseconds." })
        }
        FieldType::Float => json_schema!({ "type": "number" }),
        FieldType::Flag => json_schema!({ "type": "boolean" }),
        FieldType::Free => json_schema!({}),
        FieldType::List(item) => json_schema!({ "type": "array", "items": schema_of(*item, generator) }),
        FieldType::Map(item) => {
            json_schema!({ "type": "object", "additionalProperties": schema_of(*item, generator) })
        }
        FieldType::Document(name, fields) => {
            if !generator.definitions().contains_key(name) {
                let schema = object_schema(fields(), generator);
                generator.definitions_mut().insert(name.to_owned(), schema.to_value());
            }
            Schema::new_ref(format!("#{}/{name}", generator.settings().definitions_path))
        }
    }
}

/// One schema serves a document and its draft, so that a client can send back what it has read. Any field may be null or missing.
fn object_schema(fields: &[FieldDef], generator: &mut SchemaGenerator) -> Schema {
    let mut properties = Map::new();
    for field in fields.iter().filter(|field| (field.draft, field.canonical) != (Form::Absent, Form::Absent))
    {
        let schema = nullable(schema_of(field.field_type, generator)).to_value();
        if !field.go.eq_ignore_ascii_case(field.shown) {
            properties.insert(field.go.to_owned(), schema.clone());
        }
        properties.insert(field.shown.to_owned(), schema);
    }
    json_schema!({ "type": "object", "properties": properties })
}

fn nullable(mut schema: Schema) -> Schema {
    if schema.get("$ref").is_some() {
        return json_schema!({ "anyOf": [schema, { "type": "null" }] });
    }
    if let Some(name) = schema.get_mut("type") {
        *name = vec![name.take(), "null".into()].into();
    }
    schema
}
