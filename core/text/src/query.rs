//! Query strings.

use std::borrow::Cow;

use crate::percent_decode;

/// Returns the names and values of a query string without its question mark, decoded as Go's `url.Values` does: `+` is a
/// space, and a pair with a broken escape or a semicolon is dropped.
pub fn query_pairs(query: &str) -> impl Iterator<Item = (Cow<'_, str>, Cow<'_, str>)> {
    query.split('&').filter_map(decode_pair)
}

/// Returns the name and the value of a pair; `None` for one that is dropped.
#[inline]
fn decode_pair(pair: &str) -> Option<(Cow<'_, str>, Cow<'_, str>)> {
    if pair.is_empty() || pair.contains(';') {
        return None;
    }
    let (name, value) = pair.split_once('=').unwrap_or((pair, ""));
    Some((decode(name)?, decode(value)?))
}

/// Decodes a name or a value. Most have no escape, and need no copy.
#[inline]
fn decode(text: &str) -> Option<Cow<'_, str>> {
    if text.bytes().any(|byte| matches!(byte, b'%' | b'+')) {
        percent_decode(text, true).map(Cow::Owned)
    } else {
        Some(Cow::Borrowed(text))
    }
}
