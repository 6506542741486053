//! Values that are more than the engine knows of: an item of a variable is a text that has a `.Key`, and the metadata
//! of a variable are a map that prints as its path.
//!
//! Such a value is known by where its data lie. The table here holds the value itself, so that no other can come to lie
//! there; it grows with the variables that a template reads, not with how often it does.

use std::collections::BTreeMap;
use std::sync::Arc;

use gotmpl::Value;
use parking_lot::Mutex;

use crate::go_maps::Entries;
use crate::need::VariableMetadata;
use crate::scalars::Scalar;
use crate::template::World;

/// The type information for the values of one rendering.
#[derive(Default)]
pub(crate) struct Kinds {
    kinds: Mutex<BTreeMap<usize, Kind>>,
    /// Items by namespace and path.
    variables: Mutex<BTreeMap<(String, String), Value>>,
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
        world: &World,
        variable: &VariableMetadata,
        items: &BTreeMap<String, String>,
    ) -> Value {
        let mut variables = self.variables.lock();
        let made =
            variables.entry((variable.namespace.clone(), variable.path.clone())).or_insert_with(|| {
                let metadata = self.metadata(world, variable);
                let items: Entries = items
                    .iter()
                    .map(|(key, value)| (key.as_str().into(), Value::String(value.as_str().into())))
                    .collect();
                let all = world.maps.typed(items.clone(), Value::String("".into()));
                let fields = metadata_fields(world, variable).into_iter().chain([("Items", all.clone())]);
                let parent = world.records.structure(fields);
                self.add(parent.clone(), vec![("Metadata", metadata.clone())], None);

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
    pub(crate) fn metadata(&self, world: &World, variable: &VariableMetadata) -> Value {
        let mut known = self.metadata.lock();
        let made = known.entry((variable.namespace.clone(), variable.path.clone())).or_insert_with(|| {
            let value = world.records.structure(metadata_fields(world, variable));
            self.add(value.clone(), Vec::new(), Some(Value::String(variable.path.as_str().into())));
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

    /// Returns what is printed in the place of a value.
    pub(crate) fn shown(&self, value: &Value) -> Option<Value> {
        self.kinds.lock().get(&place_of(value)?)?.shown.clone()
    }

    /// Gives a value fields that encoders do not see, or something else to print.
    pub(crate) fn add(&self, value: Value, fields: Vec<(&'static str, Value)>, shown: Option<Value>) {
        if let Some(place) = place_of(&value) {
            self.kinds.lock().insert(place, Kind { _value: value, fields, shown });
        }
    }
}

fn metadata_fields(world: &World, variable: &VariableMetadata) -> [(&'static str, Value); 6] {
    [
        ("Namespace", Value::String(variable.namespace.as_str().into())),
        ("Path", Value::String(variable.path.as_str().into())),
        ("CreateIndex", Value::Uint(variable.create_index)),
        ("ModifyIndex", Value::Uint(variable.modify_index)),
        ("CreateTime", world.scalars.add(Scalar::UnixNanos(variable.create_time))),
        ("ModifyTime", world.scalars.add(Scalar::UnixNanos(variable.modify_time))),
    ]
}

pub(crate) fn place_of(value: &Value) -> Option<usize> {
    match value {
        Value::String(text) => Some(Arc::as_ptr(text).cast::<u8>().addr()),
        Value::Map(entries) => Some(Arc::as_ptr(entries).addr()),
        Value::List(items) => Some(Arc::as_ptr(items).cast::<Value>().addr()),
        _ => None,
    }
}
