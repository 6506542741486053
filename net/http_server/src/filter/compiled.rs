//! A filter that has been read once and can be asked often.
//!
//! Purpose: the face of the module.
//! Limits: those of the constants below.

use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;

use serde::Serialize;
use serde_json::{Map, Value};

use super::error::{EvaluateError, ParseError};
use super::evaluate::{Evaluation, MAX_STEPS};
use super::projection::Projection;
use super::{parse, syntax};

/// Longest expression in bytes.
pub const MAX_LEN: usize = 16 << 10;
/// Deepest nesting of groups, negations and collections.
pub const MAX_DEPTH: usize = 64;
/// Largest compiled regular expression in bytes.
pub const MAX_REGEX: usize = 1 << 20;
/// Steps that each document gives back to the budget, so that usual filters work on lists of any length.
const STEPS_PER_DOCUMENT: usize = 5_000;

/// A parsed expression.
#[derive(Debug)]
pub struct Filter {
    expression: syntax::Expression,
    projection: Projection,
    steps: AtomicUsize,
    three_valued: bool,
}

impl Filter {
    /// Parses an expression.
    pub fn parse(text: &str) -> Result<Filter, ParseError> {
        let expression = parse::parse(text)?;
        Ok(Filter {
            projection: Projection::of(&expression),
            expression,
            steps: AtomicUsize::new(0),
            three_valued: false,
        })
    }

    /// Treats a test of a missing field as unknown, like `NULL` in SQL: it is an error only if the result depends on it.
    #[must_use]
    pub fn three_valued(self) -> Filter {
        Filter { three_valued: true, ..self }
    }

    /// Parses an expression, unless there is none.
    pub fn parse_optional(text: &str) -> Result<Option<Filter>, ParseError> {
        if text.is_empty() { Ok(None) } else { Filter::parse(text).map(Some) }
    }

    /// Parses text that may as well be words to look for; `None` if it is no expression and has no operator of one.
    /// `in` and `is` do not count, since they are common words.
    pub fn parse_unless_words(text: &str) -> Option<Result<Filter, ParseError>> {
        let has_symbol = text.contains("==") || text.contains("!=");
        let has_word = text.split_whitespace().skip(1).any(|word| matches!(word, "contains" | "matches"));
        Some(Filter::parse(text)).filter(|parsed| parsed.is_ok() || has_symbol || has_word)
    }

    /// Tells whether the view of a record fits. Only the fields that the expression names are serialized.
    pub fn matches(&self, view: &impl Serialize) -> Result<bool, EvaluateError> {
        self.evaluate(&self.project(view)?)
    }

    /// The same for a view that omits empty fields, which then have these `defaults`.
    pub fn matches_with(
        &self,
        view: &impl Serialize,
        defaults: &Map<String, Value>,
    ) -> Result<bool, EvaluateError> {
        let mut document = self.project(view)?;
        if let Value::Object(fields) = &mut document {
            for (name, default) in self.projection.names().filter_map(|name| defaults.get_key_value(name)) {
                fields.entry(name).or_insert_with(|| default.clone());
            }
        }
        self.evaluate(&document)
    }

    fn project(&self, view: &impl Serialize) -> Result<Value, EvaluateError> {
        self.projection.apply(view).map_err(|error| EvaluateError::Select(error.to_string()))
    }

    fn evaluate(&self, document: &Value) -> Result<bool, EvaluateError> {
        let steps = self.steps.load(Relaxed);
        if steps > MAX_STEPS {
            return Err(EvaluateError::Steps(MAX_STEPS));
        }

        let mut evaluation = Evaluation {
            document,
            bindings: Vec::new(),
            steps: steps.saturating_sub(STEPS_PER_DOCUMENT),
            three_valued: self.three_valued,
        };
        let outcome = evaluation.holds(&self.expression);
        self.steps.store(evaluation.steps, Relaxed);
        outcome
    }
}
