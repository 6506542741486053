//! The functions that [`json!`](crate::json!) calls.

use std::mem;

use serde::Serialize;
use serde_json::{Map, Value};

/// Returns the object of these entries, in their order.
#[must_use]
pub fn object(entries: &mut [(&str, Value)]) -> Value {
    let mut object = Map::with_capacity(entries.len());
    for (key, value) in entries {
        object.insert((*key).to_owned(), mem::take(value));
    }
    Value::Object(object)
}

/// Returns anything that can be written as JSON.
///
/// # Panics
/// It cannot, such as a map whose keys are lists. The macro of `serde_json` panics then too.
pub fn value<T: Serialize + ?Sized>(value: &T) -> Value {
    serde_json::to_value(value).expect("the value has a JSON form")
}
