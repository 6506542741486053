//! The JSON of documents and drafts, written and read by their tables of fields.

use std::slice;

use serde_json::{Map, Value};

use super::field::AnyField;
use super::{DecodeError, Drafted, Field, FieldDef, Form, JsonPath};

/// Returns the JSON of a canonical document, which has one of `values` for each of `fields`.
pub fn canonical_json(fields: &[FieldDef], values: &[&dyn AnyField]) -> Value {
    let mut object = Map::with_capacity(fields.len());
    for (field, value) in fields.iter().zip(values) {
        if field.is_shown(*value) {
            object.insert(field.shown.to_owned(), value.json());
        }
    }
    Value::Object(object)
}

/// Writes the JSON of a draft, of which it is given every field in the order of the table.
pub struct DraftWriter {
    fields: slice::Iter<'static, FieldDef>,
    object: Map<String, Value>,
}

impl DraftWriter {
    /// Begins an object with these fields.
    pub fn new(fields: &'static [FieldDef]) -> Self {
        Self { fields: fields.iter(), object: Map::new() }
    }

    /// Writes the next field.
    pub fn field<T: Field>(&mut self, value: &Drafted<T>) {
        let Some(field) = self.fields.next() else { return };
        let json = match (value, field.draft) {
            (_, Form::Absent) | (None, Form::Omitted) => return,
            (Some(set), Form::Pointer | Form::Value | Form::Omitted) => T::draft_to_json(set),
            (None, Form::Pointer) => Value::Null,
            (None, Form::Value) => T::zero_json(),
        };
        self.object.insert(field.go.to_owned(), json);
    }

    /// Returns the object.
    pub fn end(self) -> Value {
        Value::Object(self.object)
    }
}

/// One key of a JSON object, with its value.
pub struct Entry<'a> {
    key: &'a str,
    json: &'a Value,
    path: &'a mut JsonPath,
}

impl Entry<'_> {
    /// Reads the value into a field of a draft.
    pub fn read<T: Field>(self, field: &mut Drafted<T>) -> Result<(), DecodeError> {
        *field = self.path.step(self.key, |path| T::from_json(self.json, path))?;
        Ok(())
    }
}

/// Reads a draft; `null` is none. `read` gets each entry whose key names one of `fields` in any case, with that name.
pub fn read_draft<D: Default>(
    fields: &[FieldDef],
    json: &Value,
    path: &mut JsonPath,
    read: impl Fn(&mut D, &str, Entry<'_>) -> Result<(), DecodeError>,
) -> Result<Option<D>, DecodeError> {
    if json.is_null() {
        return Ok(None);
    }
    let Some(object) = json.as_object() else { return Err(path.wrong_type("an object", json)) };
    path.draft(size_of::<D>())?;

    let mut draft = D::default();
    for (key, json) in object {
        if let Some(field) = fields.iter().find(|field| key.eq_ignore_ascii_case(field.go)) {
            read(&mut draft, field.go, Entry { key, json, path })?;
        }
    }
    Ok(Some(draft))
}
