//! Go's semantics for the engine's immutable maps: changes in place, and a zero value for missing keys.
//!
//! A change makes a new version of a map, and every read of a variable or field looks up the latest one. Maps are
//! recognised by their address, which a weak reference keeps from being reused.
//!
//! Limits: a change copies the map. Reading a map that contains itself ends at the stack limit.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};

use gotmpl::Value;
use parking_lot::Mutex;

pub(crate) type Entries = BTreeMap<Arc<str>, Value>;

/// The changed and the typed maps of one rendering.
#[derive(Default)]
pub(crate) struct GoMaps {
    /// For each version of a changed map, the address of the first.
    origins: Mutex<Tags<usize>>,
    /// The latest version, by the address of the first.
    latest: Mutex<BTreeMap<usize, Arc<Entries>>>,
    zero_values: Mutex<Tags<Value>>,
}

type Tags<T> = BTreeMap<usize, (Weak<Entries>, T)>;

impl GoMaps {
    /// Makes a map that gives `zero` for a key that it lacks.
    pub(crate) fn typed(&self, entries: Entries, zero: Value) -> Value {
        let map = Arc::new(entries);
        self.zero_values.lock().insert(address(&map), (Arc::downgrade(&map), zero));
        Value::Map(map)
    }

    /// Returns what a typed map gives for a key that it lacks.
    pub(crate) fn zero_value(&self, value: &Value) -> Option<Value> {
        let Value::Map(map) = value else { return None };
        self.zero_values.lock().get(&address(map)).map(|(_, zero)| zero.clone())
    }

    /// Changes a map for everybody who refers to it, and returns the new version.
    pub(crate) fn update(&self, map: &Arc<Entries>, change: impl FnOnce(&mut Entries)) -> Value {
        let mut entries = Entries::clone(&self.latest(map));
        change(&mut entries);
        let version = Arc::new(entries);

        let mut origins = self.origins.lock();
        let origin = origins.entry(address(map)).or_insert_with(|| (Arc::downgrade(map), address(map))).1;
        origins.insert(address(&version), (Arc::downgrade(&version), origin));
        self.latest.lock().insert(origin, Arc::clone(&version));
        Value::Map(version)
    }

    /// Returns the latest version of a map. Maps within it may be outdated.
    pub(crate) fn latest(&self, map: &Arc<Entries>) -> Arc<Entries> {
        let origin = self.origins.lock().get(&address(map)).map(|(_, origin)| *origin);
        origin.and_then(|origin| self.latest.lock().get(&origin).cloned()).unwrap_or_else(|| Arc::clone(map))
    }

    /// Replaces every map in a value by its latest version.
    pub(crate) fn refresh(&self, value: Value) -> Value {
        if self.latest.lock().is_empty() {
            return value;
        }
        self.newer(&value).unwrap_or(value)
    }

    fn newer(&self, value: &Value) -> Option<Value> {
        match value {
            Value::Map(map) => {
                let latest = self.latest(map);
                let changes: Vec<_> = latest
                    .iter()
                    .filter_map(|(key, inner)| self.newer(inner).map(|inner| (Arc::clone(key), inner)))
                    .collect();
                if changes.is_empty() {
                    (!Arc::ptr_eq(map, &latest)).then_some(Value::Map(latest))
                } else {
                    Some(self.update(map, |entries| entries.extend(changes)))
                }
            }
            Value::List(items) => {
                let mut copy = None;
                for (index, item) in items.iter().enumerate() {
                    if let Some(item) = self.newer(item) {
                        copy.get_or_insert_with(|| items.to_vec())[index] = item;
                    }
                }
                copy.map(|items| Value::List(items.into()))
            }
            _ => None,
        }
    }
}

fn address(map: &Arc<Entries>) -> usize {
    Arc::as_ptr(map).addr()
}
