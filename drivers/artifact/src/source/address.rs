//! An address in its parts. Nothing is resolved here.

use std::fmt;

use percent_encoding::{AsciiSet, CONTROLS, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};

/// The characters that must be percent-encoded in a query value.
const QUERY: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');
/// The characters that a path cannot have on the wire. Escapes that the job wrote itself are kept.
const PATH: &AsciiSet = &CONTROLS
    .add(b' ')
    .add(b'"')
    .add(b'<')
    .add(b'>')
    .add(b'\\')
    .add(b'^')
    .add(b'`')
    .add(b'{')
    .add(b'|')
    .add(b'}');

/// An address.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Address {
    /// Such as `https`.
    pub(crate) scheme: String,
    /// Host with port and user; empty for files.
    pub(crate) authority: String,
    /// The path as it is written, with its first slash.
    pub(crate) path: String,
    /// The query, decoded.
    pub(crate) query: Vec<(String, String)>,
}

impl Address {
    pub(super) fn parse(text: &str) -> Option<Self> {
        let (scheme, rest) = text.split_once("://")?;
        let plain = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'+' | b'-' | b'.');
        if scheme.is_empty() || !scheme.bytes().all(plain) || text.contains(char::is_control) {
            return None;
        }
        let (rest, _fragment) = rest.split_once('#').unwrap_or((rest, ""));
        let (rest, query) = rest.split_once('?').unwrap_or((rest, ""));
        let (authority, path) = rest.find('/').map_or((rest, "/"), |at| rest.split_at(at));
        if authority.is_empty() && scheme != "file" {
            return None;
        }
        let decode =
            |text: &str| percent_decode_str(&text.replace('+', " ")).decode_utf8_lossy().into_owned();
        let pairs = query.split('&').filter(|pair| !pair.is_empty());
        let query = pairs.map(|pair| pair.split_once('=').unwrap_or((pair, "")));
        Some(Self {
            scheme: scheme.to_ascii_lowercase(),
            authority: authority.to_owned(),
            path: path.to_owned(),
            query: query.map(|(key, value)| (decode(key), decode(value))).collect(),
        })
    }

    /// Takes a value out of the query.
    pub(crate) fn take(&mut self, key: &str) -> Option<String> {
        let at = self.query.iter().position(|(own, _)| own == key)?;
        Some(self.query.remove(at).1)
    }

    /// Host and port, without a user.
    pub(crate) fn host(&self) -> &str {
        self.authority.rsplit('@').next().unwrap_or_default()
    }

    /// User and password before the host, decoded.
    pub(crate) fn user(&self) -> Option<Vec<u8>> {
        let (user, _host) = self.authority.rsplit_once('@')?;
        Some(percent_decode_str(user).collect())
    }

    /// The same address without a user.
    pub(crate) fn without_user(&self) -> Self {
        Self { authority: self.host().to_owned(), ..self.clone() }
    }

    /// The path, decoded.
    pub(crate) fn decoded_path(&self) -> String {
        percent_decode_str(&self.path).decode_utf8_lossy().into_owned()
    }

    /// The last part of the path; the host where there is none.
    pub(super) fn base_name(&self) -> String {
        let path = self.decoded_path();
        let last = path.trim_end_matches('/').rsplit('/').next().filter(|name| !name.is_empty());
        last.unwrap_or(self.host()).to_owned()
    }
}

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}://{}{}", self.scheme, self.authority, utf8_percent_encode(&self.path, PATH))?;
        for (at, (key, value)) in self.query.iter().enumerate() {
            let (key, value) = (utf8_percent_encode(key, QUERY), utf8_percent_encode(value, QUERY));
            write!(f, "{}{key}={value}", if at == 0 { '?' } else { '&' })?;
        }
        Ok(())
    }
}
