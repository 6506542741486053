//! Conversions: JSON, base32 and base64, types of values.

use base64::Engine as _;
use base64::engine::general_purpose::{GeneralPurpose, STANDARD};
use data_encoding::BASE32;
use gotmpl::{TemplateError, Value};
use serde_json::Value as Json;

use super::{Arguments, Function, int_of, text_of};
use crate::template::World;

pub(super) const FUNCTIONS: &[(&str, Function)] = &[
    ("toString", |of| match of.value(0)? {
        Value::Nil if of.world.tolerates_nil() => of.answer(String::new()),
        value => of.answer(of.world.shown(value).to_string()),
    }),
    ("atoi", |of| Ok(Value::Int(of.text(0)?.trim().parse().unwrap_or(0)))),
    ("int", |of| Ok(Value::Int(int_of(of.value(0)?)))),
    ("float64", |of| Ok(Value::Float(of.float(0)?))),
    ("toDecimal", |of| Ok(Value::Int(i64::from_str_radix(&text_of(of.value(0)?), 8).unwrap_or(0)))),
    ("toJson", |of| of.answer(escape_html(&json(of)?.to_string()))),
    ("toRawJson", |of| of.answer(json(of)?.to_string())),
    ("toPrettyJson", |of| of.answer(escape_html(&format!("{:#}", json(of)?)))),
    ("fromJson", |of| gotmpl::to_value(&of.text(0)?.parse::<Json>().unwrap_or_default())),
    ("mustFromJson", |of| gotmpl::to_value(&of.text(0)?.parse::<Json>().map_err(|error| of.failed(error))?)),
    ("b64enc", |of| of.answer(STANDARD.encode(of.bytes(0)?))),
    ("b64dec", |of| base64_decode(of, 0, &STANDARD)),
    ("b32enc", |of| of.answer(BASE32.encode(&of.bytes(0)?))),
    ("b32dec", |of| {
        let bytes = BASE32.decode(of.text(0)?.replace(['\r', '\n'], "").as_bytes());
        of.answer(crate::from_bytes(&bytes.map_err(|error| of.failed(error))?))
    }),
    ("kindOf", |of| of.answer(kind(of.value(0)?).to_owned())),
    ("typeOf", |of| of.answer(go_type(of.world, of.value(0)?).to_owned())),
    ("kindIs", |of| Ok(Value::Bool(kind(of.value(1)?) == of.text(0)?))),
    ("typeIs", |of| {
        let (name, value) = (of.text(0)?, of.value(1)?);
        Ok(Value::Bool(name == go_type(of.world, value) || name == kind(value)))
    }),
];

/// Decodes an argument. Go skips line breaks, which the program `base64` puts in.
pub(crate) fn base64_decode(
    of: &Arguments<'_>,
    at: usize,
    engine: &GeneralPurpose,
) -> Result<Value, TemplateError> {
    let bytes = engine.decode(of.text(at)?.replace(['\r', '\n'], "")).map_err(|error| of.failed(error))?;
    of.answer(crate::from_bytes(&bytes))
}

/// Returns the first argument as JSON.
pub(crate) fn json(of: &Arguments<'_>) -> Result<Json, TemplateError> {
    let mut json = of.world.json(of.value(0)?, str::to_owned);
    drop_zero_fractions(&mut json);
    Ok(json)
}

/// Go writes the float 2.0 as `2`.
fn drop_zero_fractions(json: &mut Json) {
    match json {
        Json::Array(items) => items.iter_mut().for_each(drop_zero_fractions),
        Json::Object(fields) => fields.values_mut().for_each(drop_zero_fractions),
        Json::Number(number) if number.is_f64() => {
            if let Some(whole) = number.to_string().strip_suffix(".0").and_then(|whole| whole.parse().ok()) {
                *number = whole;
            }
        }
        _ => {}
    }
}

/// Makes JSON fit for a page of HTML, as Go does by default.
pub(crate) fn escape_html(json: &str) -> String {
    let escape = |letter: char| match letter {
        '<' | '>' | '&' | '\u{2028}' | '\u{2029}' => format!("\\u{:04x}", u32::from(letter)),
        other => other.to_string(),
    };
    json.chars().map(escape).collect()
}

/// Returns Go's name for the type of a value. All lists and maps count as untyped.
pub(crate) fn go_type(world: &World, value: &Value) -> &'static str {
    match value {
        Value::Nil => "<nil>",
        Value::List(_) => "[]interface {}",
        Value::Map(_) => "map[string]interface {}",
        _ => world.scalars.get(value).map_or_else(|| kind(value), |scalar| scalar.go_type()),
    }
}

fn kind(value: &Value) -> &'static str {
    match value {
        Value::Nil => "invalid",
        Value::Bool(_) => "bool",
        Value::Int(_) => "int",
        Value::Uint(_) => "uint",
        Value::Float(_) => "float64",
        Value::String(_) => "string",
        Value::List(_) => "slice",
        Value::Map(_) => "map",
        Value::Function(_) => "func",
    }
}
