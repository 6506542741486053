//! Fields whose value is one of a closed set of words.

use std::fmt;

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::Value;

use super::{DecodeError, Field, FieldType, JsonPath};
use crate::Word;

/// A value of the enum `T`, or whatever other text was given in its place.
///
/// Validation has to quote a wrong word, and a stored job may hold an empty one or one that its release did not check.
/// So it is read, written and printed exactly like a string, and is empty by default.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Choice<T>(Content<T>);

#[derive(Clone, PartialEq, Eq, Hash)]
enum Content<T> {
    Known(T),
    /// Never a word of `T`.
    Other(String),
}

impl<T: Word> Choice<T> {
    /// Returns the value, unless the text is empty or unknown.
    #[must_use]
    pub const fn known(&self) -> Option<T> {
        match self.0 {
            Content::Known(value) => Some(value),
            Content::Other(_) => None,
        }
    }

    /// Returns the value of a key that may be written in any case.
    #[must_use]
    pub fn known_in_any_case(&self) -> Option<T> {
        self.known().or_else(|| self.as_str().to_ascii_lowercase().parse().ok())
    }

    /// Returns the text as it was given.
    #[must_use]
    pub fn as_str(&self) -> &str {
        match &self.0 {
            Content::Known(value) => value.word(),
            Content::Other(text) => text,
        }
    }

    /// Whether no text was given.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.as_str().is_empty()
    }

    /// Whether a text was given that is none of the words.
    #[must_use]
    pub fn is_misspelt(&self) -> bool {
        self.known().is_none() && !self.is_empty()
    }
}

impl<T> Default for Choice<T> {
    fn default() -> Self {
        Self(Content::Other(String::new()))
    }
}

impl<T: Word> From<T> for Choice<T> {
    fn from(value: T) -> Self {
        Self(Content::Known(value))
    }
}

impl<T: Word> From<&str> for Choice<T> {
    fn from(text: &str) -> Self {
        Self(text.parse().map_or_else(|_| Content::Other(text.to_owned()), Content::Known))
    }
}

impl<T: Word> PartialEq<T> for Choice<T> {
    fn eq(&self, other: &T) -> bool {
        self.known() == Some(*other)
    }
}

impl<T: Word> fmt::Display for Choice<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self.as_str(), f)
    }
}

impl<T: Word> fmt::Debug for Choice<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(self.as_str(), f)
    }
}

impl<T: Word> Serialize for Choice<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.as_str())
    }
}

impl<'de, T: Word> Deserialize<'de> for Choice<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        String::deserialize(deserializer).map(|text| text.as_str().into())
    }
}

impl<T: Word> Field for Choice<T> {
    type Draft = Self;
    const TYPE: FieldType = FieldType::Text;
    const VALUES: &'static [&'static str] = T::WORDS;
    fn resolve(draft: Option<Self>) -> Self {
        draft.unwrap_or_default()
    }
    fn draft(&self) -> Option<Self> {
        Some(self.clone())
    }
    fn to_json(&self) -> Value {
        self.as_str().into()
    }
    fn draft_to_json(draft: &Self) -> Value {
        draft.to_json()
    }
    fn zero_json() -> Value {
        String::zero_json()
    }
    fn from_json(value: &Value, path: &mut JsonPath) -> Result<Option<Self>, DecodeError> {
        Ok(String::from_json(value, path)?.map(|text| text.as_str().into()))
    }
}
