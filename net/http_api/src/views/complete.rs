//! Documents with every field: what is empty is left out of answers, but filters are about all that a record has.

use api::view::EVAL_FIELDS;
use model::Eval;
use serde_json::{Map, Value};

use super::eval;

/// An evaluation as filters see it.
#[must_use]
pub(crate) fn whole_eval(record: &Eval) -> Value {
    complete(eval(record), EVAL_FIELDS)
}

fn complete(mut document: Value, fields: &str) -> Value {
    let defaults: Map<String, Value> = serde_json::from_str(fields).expect("the constants are JSON");
    if let Value::Object(known) = &mut document {
        for (name, value) in defaults {
            known.entry(name).or_insert(value);
        }
    }
    document
}
