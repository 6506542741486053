//! Paths and URLs.
//!
//! URLs are split as RFC 3986 describes it. A browser's parser would drop default ports and refuse relative references.

use std::sync::{Arc, LazyLock};

use gotmpl::Value;
use percent_encoding::{AsciiSet, CONTROLS, utf8_percent_encode};
use regex::Regex;

use super::{Arguments, Function, text_of};

static URL: LazyLock<Regex> = LazyLock::new(|| {
    let pattern = r"(?x) ^ (?: (?<scheme> [A-Za-z][A-Za-z0-9+.-]* ) : (?<opaque> [^/?\#][^?\#]* )? )?
        (?: // (?: (?<userinfo> [^/?\#]* ) @ )? (?<host> (?<hostname> \[[^\]]*\] | [^:/?\#]* ) [^/?\#]* ) )?
        (?<path> [^?\#]* ) (?: \? (?<query> [^\#]* ) )? (?: \# (?<fragment> .* ) )? $";
    Regex::new(pattern).expect("the pattern is valid")
});

#[rustfmt::skip]
const ESCAPED_IN_FRAGMENT: &AsciiSet = &CONTROLS
    .add(b' ').add(b'"').add(b'#').add(b'%').add(b'\'').add(b'<').add(b'>').add(b'[').add(b'\\').add(b']')
    .add(b'^').add(b'`').add(b'{').add(b'|').add(b'}');
const ESCAPED_IN_PATH: &AsciiSet = &ESCAPED_IN_FRAGMENT.add(b'?').add(b'!').add(b'(').add(b')').add(b'*');

pub(super) const FUNCTIONS: &[(&str, Function)] = &[
    ("base", |of| of.answer(text::base_name(&of.text(0)?).to_owned())),
    ("dir", |of| of.answer(text::dir_name(&of.text(0)?))),
    ("clean", |of| of.answer(text::clean_path(&of.text(0)?))),
    ("ext", |of| {
        let path = of.text(0)?;
        let extension = path.rfind('.').map(|dot| &path[dot..]).filter(|extension| !extension.contains('/'));
        of.answer(extension.unwrap_or_default().to_owned())
    }),
    ("isAbs", |of| Ok(Value::Bool(of.text(0)?.starts_with('/')))),
    ("urlParse", parse_url),
    ("urlJoin", join_url),
];

fn parse_url(of: &Arguments<'_>) -> gotmpl::Result<Value> {
    let (url, invalid) = (of.text(0)?, || of.failed("the URL is not valid"));
    let parts = URL.captures(&url).filter(|_| !url.contains(char::is_control)).ok_or_else(invalid)?;

    let entries = URL.capture_names().flatten().map(|name| {
        let part = parts.name(name).map_or("", |part| part.as_str());
        let part = match name {
            "scheme" => part.to_lowercase(),
            "hostname" => part.trim_matches(['[', ']']).to_owned(),
            "path" | "fragment" => text::percent_decode(part, false)?,
            _ => part.to_owned(),
        };
        Some((Arc::from(name), Value::String(part.into())))
    });
    Ok(Value::Map(Arc::new(entries.collect::<Option<_>>().ok_or_else(invalid)?)))
}

fn join_url(of: &Arguments<'_>) -> gotmpl::Result<Value> {
    let parts = of.map(0)?;
    let part = |name: &str| parts.get(name).map(text_of).unwrap_or_default();
    let delimited = |before: &str, part: String, after: &str| {
        if part.is_empty() { part } else { format!("{before}{part}{after}") }
    };

    let scheme = delimited("", part("scheme"), ":");
    let authority = delimited("", part("userinfo"), "@") + &part("host");
    let path = utf8_percent_encode(&part("path"), ESCAPED_IN_PATH).to_string();
    let query = delimited("?", part("query"), "");
    let fragment =
        delimited("#", utf8_percent_encode(&part("fragment"), ESCAPED_IN_FRAGMENT).to_string(), "");

    let location = if !part("opaque").is_empty() {
        part("opaque")
    } else if scheme.is_empty() && authority.is_empty() {
        path
    } else if authority.is_empty() || path.is_empty() || path.starts_with('/') {
        delimited("//", authority + &path, "")
    } else {
        format!("//{authority}/{path}")
    };
    of.answer([scheme, location, query, fragment].concat())
}
