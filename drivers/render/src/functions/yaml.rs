//! YAML in consul-template's style: a string that YAML 1.1 would read as another type has double quotes.
//!
//! Limits: long strings are not folded, and keys are sorted as text.

use std::sync::LazyLock;

use regex::Regex;
use serde_json::Value;
use sha2::{Digest, Sha256};

/// Nulls, booleans, numbers and times. None of them needs an escape.
static AMBIGUOUS: LazyLock<Result<Regex, regex::Error>> = LazyLock::new(|| {
    Regex::new(
        r"(?x) ^( | ~ | [Nn]ull | NULL | [YyNn] | [Yy]es | YES | [Nn]o | NO | [Oo]n | ON | [Oo]ff | OFF
        | [Tt]rue | TRUE | [Ff]alse | FALSE | \.(nan | NaN | NAN)
        | [-+]? ( \.([Ii]nf | INF) | 0x[0-9a-fA-F_]+ | 0o[0-7_]+ | 0b[01_]+
                | (\.[0-9]+ | [0-9][0-9_]* (:[0-5]?[0-9])* (\.[0-9_]*)?) ([eE][-+]?[0-9]+)? )
        | [0-9]{4}-[0-9]{1,2}-[0-9]{1,2} ([Tt\x20][0-9:.]+ (Z | [-+][0-9:]+)?)? )$",
    )
});

/// Encodes a value.
pub(super) fn encode(value: &Value) -> Result<String, yaml_serde::Error> {
    // The encoder offers no choice of quotes, so a word that the value cannot contain stands in for them.
    let quote = format!("q{}q", hex::encode(&Sha256::digest(value.to_string())[..12]));
    Ok(yaml_serde::to_string(&marked(value, &quote))?.replace(&quote, "\"").trim_end().to_owned())
}

fn marked(value: &Value, quote: &str) -> Value {
    let mark = |text: &str| {
        let is_ambiguous = AMBIGUOUS.as_ref().is_ok_and(|pattern| pattern.is_match(text));
        if is_ambiguous { format!("{quote}{text}{quote}") } else { text.to_owned() }
    };
    match value {
        Value::String(text) => mark(text).into(),
        Value::Array(items) => items.iter().map(|item| marked(item, quote)).collect(),
        Value::Object(entries) => {
            entries.iter().map(|(key, value)| (mark(key), marked(value, quote))).collect()
        }
        Value::Null | Value::Bool(_) | Value::Number(_) => value.clone(),
    }
}
