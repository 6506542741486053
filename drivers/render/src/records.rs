//! Responses of Consul and Vault as values that behave like the Go types which templates are written for.
//!
//! The engine has only sorted maps. A struct keeps the order of its fields in JSON and has no other fields; a map of
//! strings gives an empty string for a missing key. As in `kinds.rs`, a value is recognised by its address, and is made once.

use std::collections::BTreeMap;
use std::sync::Arc;

use gotmpl::Value;
use parking_lot::Mutex;
use serde_json::{Value as Json, json};

use crate::go_maps::Entries;
use crate::kinds::place_of;
use crate::need::Need;
use crate::scalars::Scalar;
use crate::template::World;

/// Fields that hold a map of strings.
const STRING_MAPS: [&str; 6] =
    ["Meta", "Metadata", "NodeMeta", "NodeTaggedAddresses", "ServiceMeta", "TaggedAddresses"];
/// Fields that hold a list, which may be null.
const LISTS: [&str; 3] = ["Policies", "ServiceTags", "Warnings"];

/// The Go type behind a map or a list.
#[derive(Clone)]
pub(crate) enum Shape {
    /// A struct with these fields.
    Struct(Arc<[Arc<str>]>),
    /// A nil map or list: empty, but null in JSON.
    Nil,
}

/// The records of one rendering.
#[derive(Default)]
pub(crate) struct Records {
    shapes: Mutex<BTreeMap<usize, (Value, Shape)>>,
    views: Mutex<BTreeMap<(Need, String), Value>>,
}

impl Records {
    /// Makes a struct.
    pub(crate) fn structure<'a>(&self, fields: impl IntoIterator<Item = (&'a str, Value)>) -> Value {
        let fields: Vec<(Arc<str>, Value)> =
            fields.into_iter().map(|(name, value)| (name.into(), value)).collect();
        let names = fields.iter().map(|(name, _)| Arc::clone(name)).collect();
        self.add(Value::Map(Arc::new(fields.into_iter().collect())), Shape::Struct(names))
    }

    /// Returns the Go type behind a value, if it is more than a map.
    pub(crate) fn shape(&self, value: &Value) -> Option<Shape> {
        self.shapes.lock().get(&place_of(value)?).map(|(_, shape)| shape.clone())
    }

    fn add(&self, value: Value, shape: Shape) -> Value {
        self.shapes.lock().extend(place_of(&value).map(|place| (place, (value.clone(), shape))));
        value
    }
}

impl World {
    /// Returns a view of a response; `name` tells the views of one response apart.
    pub(crate) fn view(&self, need: Need, name: &str, make: impl FnOnce() -> Json) -> Value {
        let mut views = self.records.views.lock();
        let view = views.entry((need, name.to_owned())).or_insert_with(|| self.field_value("", &make()));
        self.maps.refresh(view.clone())
    }

    /// Converts a value to JSON; `rename` gives the key for a field of a struct.
    pub(crate) fn json(&self, value: &Value, rename: fn(&str) -> String) -> Json {
        match (value, self.records.shape(value)) {
            (_, Some(Shape::Nil)) | (Value::Nil | Value::Function(_), _) => Json::Null,
            (Value::Map(fields), Some(Shape::Struct(names))) => names
                .iter()
                .filter_map(|name| Some((rename(name), self.json(fields.get(name)?, rename))))
                .collect(),
            (Value::Map(entries), _) => {
                entries.iter().map(|(key, value)| (key.to_string(), self.json(value, rename))).collect()
            }
            (Value::List(items), _) => items.iter().map(|item| self.json(item, rename)).collect(),
            (Value::String(text), _) => {
                self.scalars.get(value).map_or_else(|| (**text).into(), |scalar| scalar.json())
            }
            (Value::Bool(set), _) => (*set).into(),
            (Value::Int(number), _) => (*number).into(),
            (Value::Uint(number), _) => (*number).into(),
            (Value::Float(number), _) => (*number).into(),
        }
    }

    /// Returns what a value prints as.
    pub(crate) fn shown(&self, value: &Value) -> Value {
        if let Some(shown) = self.kinds.shown(value) {
            return shown;
        }
        let Some(Shape::Struct(names)) = self.records.shape(value) else { return value.clone() };

        let fields = names.iter().filter_map(|name| value.field(name));
        let fields: Vec<String> = fields.map(|field| self.shown(field).to_string()).collect();
        Value::String(format!("{{{}}}", fields.join(" ")).into())
    }

    fn field_value(&self, field: &str, json: &Json) -> Value {
        match json {
            _ if field == "Data" => self.vault_data(json),
            _ if field == "ServiceTaggedAddresses" => {
                self.typed_map(json, &json!({ "Address": "", "Port": 0 }))
            }
            _ if STRING_MAPS.contains(&field) => self.typed_map(json, &json!("")),
            Json::Null if LISTS.contains(&field) => {
                self.records.add(Value::List(Vec::new().into()), Shape::Nil)
            }
            Json::Array(items) => Value::List(items.iter().map(|item| self.field_value("", item)).collect()),
            Json::Object(fields) => self
                .records
                .structure(fields.iter().map(|(name, json)| (name.as_str(), self.field_value(name, json)))),
            _ => plain(json),
        }
    }

    fn typed_map(&self, json: &Json, zero: &Json) -> Value {
        let map = self.maps.typed(entries(json, plain), plain(zero));
        if json.is_null() { self.records.add(map, Shape::Nil) } else { map }
    }

    fn vault_data(&self, json: &Json) -> Value {
        match json {
            Json::Number(number) => self.scalars.add(Scalar::Number(number.clone())),
            Json::Array(items) => Value::List(items.iter().map(|item| self.vault_data(item)).collect()),
            Json::Object(_) => Value::Map(Arc::new(entries(json, |inner| self.vault_data(inner)))),
            _ => plain(json),
        }
    }
}

fn entries(object: &Json, convert: impl Fn(&Json) -> Value) -> Entries {
    object.as_object().into_iter().flatten().map(|(key, json)| (key.as_str().into(), convert(json))).collect()
}

fn plain(json: &Json) -> Value {
    json.as_i64().map_or_else(|| gotmpl::to_value(json).unwrap_or(Value::Nil), Value::Int)
}
