//! Values that are more than the engine knows of: an item of a variable is a text that has a `.Key`, and the metadata
//! of a variable are a map that prints as its path.
//!
//! Such a value is known by where its data lie. The table here holds the value itself, so that no other can come to lie
//! there; it grows with the variables that a template reads, not with how often it does.

use std::collections::BTreeMap;
use std::sync::Arc;

use gotmpl::Value;
use parking_lot::Mutex;

use crate::need::{NamespacedName, VariableName};

/// The type information for the values of one rendering.
#[derive(Default)]
pub(crate) struct Kinds {
    kinds: Mutex<BTreeMap<usize, Kind>>,
    variables: Mutex<BTreeMap<NamespacedName, Value>>,
    /// Metadata by namespace and path.
    metadata: Mutex<BTreeMap<(String, String), Value>>,
}

struct Kind {
    _value: Value,
    fields: Vec<(&'static str, Value)>,
    /// The value that is printed in its place, if any.
    shown: Option<Value>,
}

impl Kinds {
    /// Returns the items of a variable, made once.
    pub(crate) fn variable(
        &self,
        place: &NamespacedName,
        namespace: &str,
        items: &BTreeMap<String, String>,
    ) -> Value {
        let mut variables = self.variables.lock();
        let made = variables.entry(place.clone()).or_insert_with(|| {
            let name = VariableName { namespace: namespace.to_owned(), path: place.name.clone() };
            let metadata = self.metadata(&name);
            let items: BTreeMap<Arc<str>, Value> = items
                .iter()
                .map(|(key, value)| (key.as_str().into(), Value::String(value.as_str().into())))
                .collect();
            let all = Value::Map(Arc::new(items.clone()));
            let parent = [
                ("Namespace", Value::String(namespace.into())),
                ("Path", Value::String(place.name.as_str().into())),
                ("Items", all.clone()),
                ("Metadata", metadata.clone()),
            ];
            let parent = Value::Map(Arc::new(parent.map(|(key, value)| (key.into(), value)).into()));
            for (key, item) in items {
                let own = vec![
                    ("Key", Value::String(key)),
                    ("Value", item.clone()),
                    ("Metadata", metadata.clone()),
                    ("Parent", parent.clone()),
                ];
                self.add(item, own, None);
            }
            self.add(all.clone(), vec![("Metadata", metadata), ("Parent", parent)], None);
            all
        });
        made.clone()
    }

    /// Returns what is known of a variable besides its items.
    pub(crate) fn metadata(&self, variable: &VariableName) -> Value {
        let mut known = self.metadata.lock();
        let made = known.entry((variable.namespace.clone(), variable.path.clone())).or_insert_with(|| {
            let text = |text: &str| Value::String(text.into());
            let entries = [("Namespace", text(&variable.namespace)), ("Path", text(&variable.path))];
            let value = Value::Map(Arc::new(entries.map(|(key, value)| (key.into(), value)).into()));
            self.add(value.clone(), Vec::new(), Some(text(&variable.path)));
            value
        });
        made.clone()
    }

    /// Returns a field that the value has beside what the engine sees of it.
    pub(crate) fn field(&self, value: &Value, name: &str) -> Option<Value> {
        let kinds = self.kinds.lock();
        let fields = &kinds.get(&place_of(value)?)?.fields;
        fields.iter().find(|(own, _)| *own == name).map(|(_, field)| field.clone())
    }

    /// Returns what the value gives for a key that it does not have: items of variables are texts, and a missing one is
    /// empty.
    pub(crate) fn missing(&self, value: &Value) -> Option<Value> {
        let kinds = self.kinds.lock();
        let is_items = matches!(value, Value::Map(_)) && !kinds.get(&place_of(value)?)?.fields.is_empty();
        is_items.then(|| Value::String("".into()))
    }

    /// Returns what a value prints as.
    pub(crate) fn shown(&self, value: &Value) -> Value {
        let kinds = self.kinds.lock();
        let kind = place_of(value).and_then(|place| kinds.get(&place));
        kind.and_then(|kind| kind.shown.as_ref()).unwrap_or(value).clone()
    }

    fn add(&self, value: Value, fields: Vec<(&'static str, Value)>, shown: Option<Value>) {
        if let Some(place) = place_of(&value) {
            self.kinds.lock().insert(place, Kind { _value: value, fields, shown });
        }
    }
}

pub(crate) fn place_of(value: &Value) -> Option<usize> {
    match value {
        Value::String(text) => Some(Arc::as_ptr(text).cast::<u8>().addr()),
        Value::Map(entries) => Some(Arc::as_ptr(entries).addr()),
        _ => None,
    }
}
