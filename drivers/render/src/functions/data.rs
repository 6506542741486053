//! JSON, YAML, base64 and hashes.

use base64::Engine;
use base64::engine::general_purpose::{STANDARD, URL_SAFE};
use hmac::{Hmac, KeyInit, Mac};
use sha2::{Digest, Sha256};

use crate::sprig::{Function, base64_decode, escape_html, json};

pub(super) const FUNCTIONS: &[(&str, Function)] = &[
    ("base64Decode", |of| base64_decode(of, 0, &STANDARD)),
    ("base64Encode", |of| of.answer(STANDARD.encode(of.bytes(0)?))),
    ("base64URLDecode", |of| base64_decode(of, 0, &URL_SAFE)),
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
pub(super) const ENCODERS: &[(&str, Function)] = &[
    ("toJSON", |of| of.answer(escape_html(&json(of)?.to_string()))),
    ("toJSONPretty", |of| of.answer(escape_html(&format!("{:#}", json(of)?)))),
    ("toUnescapedJSON", |of| of.answer(json(of)?.to_string())),
    ("toUnescapedJSONPretty", |of| of.answer(format!("{:#}", json(of)?))),
    ("toTOML", |of| {
        let value = of.world.json(of.value(0)?, str::to_owned);
        of.answer(super::toml::encode(value.as_object().ok_or_else(|| of.failed("it takes a map"))?))
    }),
    ("toYAML", |of| {
        let value = of.world.json(of.value(0)?, str::to_lowercase);
        of.answer(super::yaml::encode(&value).map_err(|error| of.failed(error))?)
    }),
];
