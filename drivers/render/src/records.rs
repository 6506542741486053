//! Responses of Consul and Vault as values that behave like the Go types which templates are written for.
//!
//! The engine has only sorted maps. A struct keeps the order of its fields in JSON and has no other fields; a map of
//! strings gives an empty string for a missing key. As in `kinds.rs`, a value is recognised by its address, and is made once.

use std::collections::BTreeMap;
use std::sync::Arc;

use gotmpl::Value;
use parking_lot::Mutex;
use serde_json::Value as Json;

use crate::kinds::place_of;
use crate::need::Need;

/// Fields that hold a map of strings.
const STRING_MAPS: [&str; 6] =
    ["Meta", "Metadata", "NodeMeta", "NodeTaggedAddresses", "ServiceMeta", "TaggedAddresses"];

/// The Go type behind a map.
#[derive(Clone)]
pub(crate) enum Shape {
    /// A struct with these fields.
    Struct(Arc<[Arc<str>]>),
    /// A map of strings.
    Strings { is_nil: bool },
}

/// The records of one rendering.
#[derive(Default)]
pub(crate) struct Records {
    shapes: Mutex<BTreeMap<usize, (Value, Shape)>>,
    views: Mutex<BTreeMap<(Need, String), Value>>,
}

impl Records {
    /// Returns a view of a response; `name` tells the views of one response apart.
    pub(crate) fn view(&self, need: Need, name: &str, make: impl FnOnce() -> Json) -> Value {
        self.views.lock().entry((need, name.to_owned())).or_insert_with(|| self.value("", &make())).clone()
    }

    fn value(&self, field: &str, json: &Json) -> Value {
        let plain = || gotmpl::to_value(json).unwrap_or(Value::Nil);
        let (value, shape) = match json {
            _ if ["Data", "ServiceTaggedAddresses"].contains(&field) => return plain(),
            Json::Null if STRING_MAPS.contains(&field) => {
                (Value::Map(Arc::default()), Shape::Strings { is_nil: true })
            }
            _ if STRING_MAPS.contains(&field) => (plain(), Shape::Strings { is_nil: false }),
            Json::Array(items) => {
                return Value::List(items.iter().map(|item| self.value("", item)).collect());
            }
            Json::Object(fields) => {
                let names: Arc<[Arc<str>]> = fields.keys().map(|name| name.as_str().into()).collect();
                let values = fields.iter().map(|(name, json)| self.value(name, json));
                (Value::Map(Arc::new(names.iter().cloned().zip(values).collect())), Shape::Struct(names))
            }
            _ => return plain(),
        };
        self.shapes.lock().extend(place_of(&value).map(|place| (place, (value.clone(), shape))));
        value
    }

    /// Returns the Go type behind a value, if it is more than a map.
    pub(crate) fn shape(&self, value: &Value) -> Option<Shape> {
        self.shapes.lock().get(&place_of(value)?).map(|(_, shape)| shape.clone())
    }

    /// Converts a value to JSON; `rename` gives the key for a field of a struct.
    pub(crate) fn json(&self, value: &Value, rename: fn(&str) -> String) -> Json {
        match (value, self.shape(value)) {
            (_, Some(Shape::Strings { is_nil: true })) => Json::Null,
            (Value::Map(fields), Some(Shape::Struct(names))) => names
                .iter()
                .filter_map(|name| Some((rename(name), self.json(fields.get(name)?, rename))))
                .collect(),
            (Value::Map(entries), _) => {
                entries.iter().map(|(key, value)| (key.to_string(), self.json(value, rename))).collect()
            }
            (Value::List(items), _) => items.iter().map(|item| self.json(item, rename)).collect(),
            (scalar, _) => crate::sprig::json(scalar),
        }
    }
}
