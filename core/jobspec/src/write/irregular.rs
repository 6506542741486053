//! Exceptions to writing a field as its key declares.

use model::document::{FieldDef, Key};
use serde_json::Value as Json;

/// Returns the key under which a field is written within its block. A job's ID and name go with its label.
pub(super) fn written_key(block: &str, field: &FieldDef) -> Option<Key> {
    field.key.filter(|key| !field.is_label() && !matches!((block, key.name), ("job", "id" | "name")))
}

/// Returns the field whose value is the label of a block.
pub(super) fn label_field(parent: &str, block: &str, fields: &[FieldDef]) -> Option<&'static str> {
    match (parent, block) {
        ("task", "scaling") => Some("Type"),
        _ => fields.iter().find(|field| field.is_label()).map(|field| field.go),
    }
}

/// Returns how a label is written; the scaling policies of tasks have shorter names than types.
pub(super) fn label_text<'a>(block: &str, value: &'a str) -> &'a str {
    match (block, value) {
        ("scaling", "vertical_cpu") => "cpu",
        ("scaling", "vertical_mem") => "mem",
        _ => value,
    }
}

/// Says whether a value is left out because the parser fills it in. A script is always written in full.
pub(super) fn is_filled_in(block: &str, field: &FieldDef, value: &Json) -> bool {
    let default = field.key.and_then(|key| key.parser_default);
    block != "change_script" && default.is_some_and(|default| field.default_json(default) == *value)
}
