//! Conversion of a value to an HCL type such as `list(map(string))`.
//!
//! Limits: values of `any`, `object(…)` and `tuple(…)` are passed on unchecked.

use driver::config::{ConfigError, boolean, found, objects, text};
use serde_json::{Number, Value};

/// Longest type expression, which bounds the recursion.
const MAX_TYPE: usize = 1024;

pub(super) fn convert(kind: &str, value: &Value, path: &str, errors: &mut Vec<ConfigError>) -> Value {
    let kind = kind.trim();
    let (outer, inner) =
        kind.strip_suffix(')').and_then(|kind| kind.split_once('(')).unwrap_or((kind, "any"));
    let converted = match outer.trim() {
        _ if value.is_null() || kind.len() > MAX_TYPE => Some(value.clone()),
        "string" => text(value).map(Value::from),
        "bool" => boolean(value).map(Value::from),
        "number" => number(value),
        "list" | "set" => items(value).map(|items| {
            let each = items.iter().enumerate();
            each.map(|(index, item)| convert(inner, item, &format!("{path}[{index}]"), errors)).collect()
        }),
        "map" => objects(value).map(|maps| {
            let entries = maps.into_iter().flatten();
            entries
                .map(|(key, item)| (key.clone(), convert(inner, item, &format!("{path}.{key}"), errors)))
                .collect()
        }),
        _ => Some(value.clone()),
    };
    converted.unwrap_or_else(|| {
        errors.push(ConfigError::new(path, format!("expected {kind}, found {}", found(value))));
        Value::Null
    })
}

/// A single block or map counts as a list of one.
fn items(value: &Value) -> Option<&[Value]> {
    if value.is_object() { Some(std::slice::from_ref(value)) } else { value.as_array().map(Vec::as_slice) }
}

/// Whole numbers become integers, since Go does not decode a float into one.
fn number(value: &Value) -> Option<Value> {
    let number: Number = text(value)?.parse().ok()?;
    let whole = number.as_f64().filter(|float| number.is_f64() && float.fract() == 0.0 && float.abs() < 9e18);
    Some(whole.map_or_else(|| number.into(), |float| (float as i64).into()))
}
