//! Job keys: the facts about a field that job files can set.
//!
//! The decoder and the writer of job files, the defaults, the feature level of a job, the replacement of allocations and
//! the manual's reference all read them. The field itself gives the type, the allowed values and, as its comment, the
//! sentence in the reference.

use serde_json::Value;

use super::{AnyField, FieldDef, FieldType};
use crate::Nanos;

/// Declares an optional key without a default, which every release knows and which changes in place.
#[must_use]
pub const fn key(name: &'static str) -> Key {
    Key {
        name,
        syntax: Syntax::ByType,
        is_required: false,
        default: None,
        parser_default: None,
        empty_is_unset: false,
        gets_defaults: true,
        level: 0,
        level_needs_positive: false,
        on_change: OnChange::InPlace,
    }
}

/// Declares the field that holds its block's label, as `web` in `group "web"`.
#[must_use]
pub const fn label() -> Key {
    Key { syntax: Syntax::Label, ..key("") }
}

/// An attribute or block of the job language.
#[derive(Debug, Clone, Copy)]
pub struct Key {
    /// Name in job files.
    pub name: &'static str,
    /// The way it is written.
    pub syntax: Syntax,
    /// Whether the parser refuses a block without it.
    pub is_required: bool,
    /// The value that canonicalisation fills in.
    pub default: Option<&'static str>,
    /// The value that the parser fills in.
    pub parser_default: Option<&'static str>,
    pub(super) empty_is_unset: bool,
    pub(super) gets_defaults: bool,
    /// The feature level that servers need to store it.
    pub level: u8,
    level_needs_positive: bool,
    /// The effect of a change on running allocations.
    pub on_change: OnChange,
}

/// The way a key is written.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Syntax {
    /// Documents and free-form values are blocks, maps are blocks or attributes, and the rest are attributes.
    ByType,
    /// A map that is only written `name { … }`.
    Block,
    /// A map that is only written `name = { … }`.
    Attribute,
    /// The label of the enclosing block.
    Label,
    /// Read by code of its own in `jobspec`.
    ByHand,
}

/// The effect that changing a key has on running allocations.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum OnChange {
    /// They keep running, unless a key within it or a block around it says otherwise.
    InPlace,
    /// They are replaced.
    Replace,
    /// They are replaced under this condition.
    ReplaceIf(&'static str),
}

impl Key {
    /// Makes the parser refuse a block without it.
    #[must_use]
    pub const fn required(self) -> Self {
        Self { is_required: true, ..self }
    }

    /// Sets the default, written as in a job file but without quotes: `30s`, `1`, `true`, `checks`.
    #[must_use]
    pub const fn default(self, value: &'static str) -> Self {
        Self { default: Some(value), ..self }
    }

    /// Applies the default to an empty string too.
    #[must_use]
    pub const fn also_if_empty(self) -> Self {
        Self { empty_is_unset: true, ..self }
    }

    /// Has the parser fill in the default already, as the JSON of a parsed job shows it in Nomad.
    #[must_use]
    pub const fn also_in_parser(self) -> Self {
        Self { parser_default: self.default, ..self }
    }

    /// Sets a default for job files that jobs in JSON do not get.
    #[must_use]
    pub const fn parser_default(self, value: &'static str) -> Self {
        Self { parser_default: Some(value), ..self }
    }

    /// Leaves the block as it is written in this place, although its keys have defaults.
    #[must_use]
    pub const fn without_defaults(self) -> Self {
        Self { gets_defaults: false, ..self }
    }

    /// Sets the feature level of a job that uses it. A released level never changes.
    #[must_use]
    pub const fn level(self, level: u8) -> Self {
        Self { level, ..self }
    }

    /// Sets the feature level of a job in which it is above zero.
    #[must_use]
    pub const fn level_if_positive(self, level: u8) -> Self {
        Self { level, level_needs_positive: true, ..self }
    }

    /// Makes any change of it, or within it, replace allocations.
    #[must_use]
    pub const fn replaces(self) -> Self {
        Self { on_change: OnChange::Replace, ..self }
    }

    /// Describes the condition under which code of its own in `job/replacement.rs` replaces allocations.
    #[must_use]
    pub const fn replaces_if(self, condition: &'static str) -> Self {
        Self { on_change: OnChange::ReplaceIf(condition), ..self }
    }

    /// Accepts a map only as a block.
    #[must_use]
    pub const fn block_only(self) -> Self {
        Self { syntax: Syntax::Block, ..self }
    }

    /// Accepts a map only as an attribute.
    #[must_use]
    pub const fn attribute_only(self) -> Self {
        Self { syntax: Syntax::Attribute, ..self }
    }

    /// Leaves decoding to `decode/irregular.rs` in `jobspec`.
    #[must_use]
    pub const fn by_hand(self) -> Self {
        Self { syntax: Syntax::ByHand, ..self }
    }

    fn level_of(&self, value: &dyn AnyField) -> u8 {
        let is_new = self.level > 0
            && !value.is_default()
            && (!self.level_needs_positive || value.json().as_i64() > Some(0));
        if is_new { self.level } else { 0 }
    }
}

impl FieldDef {
    /// Whether it holds the label of its block.
    #[must_use]
    pub fn is_label(&self) -> bool {
        self.key.is_some_and(|key| key.syntax == Syntax::Label)
    }

    /// Returns the JSON of one of its key's defaults.
    ///
    /// # Panics
    /// If the text is not of the field's type. A test tries every declared default.
    #[must_use]
    pub fn default_json(&self, text: &str) -> Value {
        if matches!(self.field_type, FieldType::Text) {
            text.into()
        } else if matches!(self.field_type, FieldType::Duration) {
            text.parse::<Nanos>().expect("a declared default has its field's type").0.into()
        } else {
            text.parse().expect("a declared default has its field's type")
        }
    }
}

/// Returns the highest feature level among the keys that a document uses, at any depth.
pub fn highest_level(fields: &[FieldDef], values: &[&dyn AnyField]) -> u8 {
    let levels = fields
        .iter()
        .zip(values)
        .filter_map(|(field, value)| Some(field.key.as_ref()?.level_of(*value).max(value.inner_level())));
    levels.max().unwrap_or(0)
}
