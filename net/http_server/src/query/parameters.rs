//! The raw parameters of a query string.
//!
//! Purpose: names and values as [`query_pairs`] decodes them; the first value of a name wins.
//! Limits: keeps the order; looks names up by scanning, queries are short.

use smallvec::SmallVec;
use text::query_pairs;

use super::scalar::{ScalarError, parse_bool};
use crate::short_text::ShortText;
use crate::{ApiError, ErrorKind};

/// Decoded names and values. A short query keeps no allocation, which a blocking query would free before its answer goes out.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Parameters {
    /// All names and values, one after the other.
    joined: ShortText<48>,
    /// For each pair, the offsets of its name, its value and its end.
    offsets: SmallVec<[usize; 3], 3>,
}

impl Parameters {
    /// Decodes a query string (without the question mark).
    #[must_use]
    pub fn parse(query: &str) -> Parameters {
        let mut parameters = Parameters::default();
        let Parameters { joined, offsets } = &mut parameters;
        for (name, value) in query_pairs(query) {
            let start = joined.len();
            joined.push_str(&name);
            joined.push_str(&value);
            offsets.push([start, start + name.len(), joined.len()]);
        }
        parameters
    }

    /// Returns the first value of a name; `Some("")` when it is there without a value.
    #[must_use]
    pub fn get(&self, name: &str) -> Option<&str> {
        self.pairs().find(|(found, _)| *found == name).map(|(_, value)| value)
    }

    /// Returns the first value of a name, or the empty text.
    #[must_use]
    pub fn text(&self, name: &str) -> &str {
        self.get(name).unwrap_or_default()
    }

    /// Returns all values of a name.
    pub fn all<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a str> {
        self.pairs().filter(move |(found, _)| *found == name).map(|(_, value)| value)
    }

    /// Returns all names with their values.
    pub fn pairs(&self) -> impl Iterator<Item = (&str, &str)> {
        let joined = self.joined.as_str();
        self.offsets.iter().map(move |&[name, value, end]| (&joined[name..value], &joined[value..end]))
    }

    /// Tells whether a name is there at all.
    #[must_use]
    pub fn has(&self, name: &str) -> bool {
        self.get(name).is_some()
    }

    /// Reads a boolean; absent or empty is `None`. A bad one is a 500 in Nomad's words.
    pub fn boolean(&self, name: &str) -> Result<Option<bool>, ApiError> {
        let value = self.text(name);
        if value.is_empty() {
            return Ok(None);
        }
        parse_bool(value).map(Some).map_err(|error: ScalarError| {
            ApiError::internal(format!("Failed to parse value of \"{name}\" ({value}) as a bool: {error}"))
                .with_kind(ErrorKind::Invalid)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_value_wins_and_broken_pairs_are_dropped() {
        let parameters = Parameters::parse("a=1&a=2&b&c=x+y%2Fz&d=%zz&e;f=1&=7");
        assert_eq!(parameters.get("a"), Some("1"));
        assert_eq!(parameters.all("a").collect::<Vec<_>>(), ["1", "2"]);
        assert_eq!(parameters.get("b"), Some(""));
        assert_eq!(parameters.get("c"), Some("x y/z"));
        assert_eq!(parameters.get("d"), None);
        assert!(!parameters.has("e") && !parameters.has("f"));
    }

    #[test]
    fn a_bad_boolean_is_refused_in_nomads_words() {
        let parameters = Parameters::parse("purge=maybe&global=true&detach=");
        assert_eq!(parameters.boolean("global"), Ok(Some(true)));
        assert_eq!(parameters.boolean("detach"), Ok(None));
        assert_eq!(parameters.boolean("other"), Ok(None));
        let error = parameters.boolean("purge").unwrap_err();
        assert_eq!(error.status(), 500);
        let text = r#"Failed to parse value of "purge" (maybe) as a bool: strconv.ParseBool: parsing "maybe": invalid syntax"#;
        assert_eq!(error.text(), text);
    }
}
