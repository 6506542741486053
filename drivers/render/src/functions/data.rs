//! JSON, YAML, base64 and hashes.

use base64::Engine;
use base64::engine::general_purpose::{STANDARD, URL_SAFE};
use gotmpl::TemplateError;
use hmac::{Hmac, Mac};
use sha2::{Digest, Sha256};

use super::sources::Source;
use crate::sprig::{Arguments, Function, base64_decode};
use crate::template::World;

pub(super) const FUNCTIONS: [(&str, Function); 9] = [
    ("base64Decode", |of| base64_decode(of, &STANDARD)),
    ("base64Encode", |of| of.answer(STANDARD.encode(of.bytes(0)?))),
    ("base64URLDecode", |of| base64_decode(of, &URL_SAFE)),
    ("base64URLEncode", |of| of.answer(URL_SAFE.encode(of.bytes(0)?))),
    ("hmacSHA256Hex", |of| {
        let mut mac = Hmac::<Sha256>::new_from_slice(&of.bytes(1)?).map_err(|error| of.failed(error))?;
        mac.update(&of.bytes(0)?);
        of.answer(hex::encode(mac.finalize().into_bytes()))
    }),
    ("md5sum", |of| of.answer(hex::encode(md5::Md5::digest(of.bytes(0)?)))),
    ("parseJSON", |of| {
        let text = of.text(0)?;
        let text = if text.is_empty() { "{}" } else { &text };
        let value: serde_json::Value = serde_json::from_str(text).map_err(|error| of.failed(error))?;
        gotmpl::to_value(&value)
    }),
    ("parseYAML", |of| {
        let text = of.text(0)?;
        let text = if text.is_empty() { "{}" } else { &text };
        let value: serde_json::Value = yaml_serde::from_str(text).map_err(|error| of.failed(error))?;
        gotmpl::to_value(&value)
    }),
    ("sha256Hex", |of| of.answer(hex::encode(Sha256::digest(of.bytes(0)?)))),
];

/// Functions that write a value in a data format.
pub(super) const ENCODERS: [(&str, Source); 6] = [
    // As Go writes JSON: fit for a page of HTML.
    ("toJSON", |world, of| of.answer(escaped(&json(world, of)?.to_string()))),
    ("toJSONPretty", |world, of| of.answer(escaped(&format!("{:#}", json(world, of)?)))),
    ("toUnescapedJSON", |world, of| of.answer(json(world, of)?.to_string())),
    ("toUnescapedJSONPretty", |world, of| of.answer(format!("{:#}", json(world, of)?))),
    ("toTOML", |world, of| {
        let value = json(world, of)?;
        of.answer(super::toml::encode(value.as_object().ok_or_else(|| of.failed("it takes a map"))?))
    }),
    ("toYAML", |world, of| {
        let value = world.records.json(of.value(0)?, str::to_lowercase);
        of.answer(super::yaml::encode(&value).map_err(|error| of.failed(error))?)
    }),
];

fn json(world: &World, of: &Arguments<'_>) -> Result<serde_json::Value, TemplateError> {
    Ok(world.records.json(of.value(0)?, str::to_owned))
}

fn escaped(json: &str) -> String {
    let escape = |letter: char| match letter {
        '<' | '>' | '&' | '\u{2028}' | '\u{2029}' => format!("\\u{:04x}", u32::from(letter)),
        other => other.to_string(),
    };
    json.chars().map(escape).collect()
}
