//! Evaluating expressions.
//!
//! Purpose: the meaning of each operator for each type of value.
//! Limits: recursion is as deep as the expression, which the parser bounds. Work is counted before it is done.

use std::borrow::Cow;

use serde_json::Value;

use super::error::EvaluateError;
use super::select::{Bindings, Selected, select};
use super::syntax::{Expression, Match, Names, Operator, Selector};
use crate::query::{parse_bool, parse_int};

/// The budget of a filter. A step is one operator, one part of a selector or one entry of a collection.
pub(super) const MAX_STEPS: usize = 2_000_000;
/// Bytes that are compared, hashed or copied in one step.
const BYTES_PER_STEP: usize = 64;

/// The evaluation of an expression for one document.
pub(super) struct Evaluation<'a> {
    pub(super) document: &'a Value,
    pub(super) bindings: Bindings<'a>,
    /// The steps that have been taken.
    pub(super) steps: usize,
    /// Whether a missing field leaves the decision to the other operands.
    pub(super) three_valued: bool,
}

impl<'a> Evaluation<'a> {
    /// Tells whether the document fits an expression.
    pub(super) fn holds(&mut self, expression: &'a Expression) -> Result<bool, EvaluateError> {
        self.spend(1)?;
        match expression {
            Expression::And(sides) => Ok(!self.any_side_is(false, sides)?),
            Expression::Or(sides) => self.any_side_is(true, sides),
            Expression::Not(inner) => Ok(!self.holds(inner)?),
            Expression::Match(comparison) => self.compare(comparison),
            Expression::Collection { any, selector, names, inner } => {
                let outer = self.bindings.len();
                let mut unknown = None;
                for entry in self.entries(selector, names)? {
                    self.spend(
                        entry
                            .iter()
                            .map(|(name, value)| text_steps(name) + value.as_str().map_or(0, text_steps))
                            .sum(),
                    )?;
                    self.bindings.extend(entry);
                    let held = self.operand(inner, &mut unknown)?;
                    self.bindings.truncate(outer);
                    if held == Some(*any) {
                        return Ok(*any);
                    }
                }
                unknown.map_or(Ok(!any), Err)
            }
        }
    }

    fn spend(&mut self, steps: usize) -> Result<(), EvaluateError> {
        self.steps = self.steps.saturating_add(steps);
        if self.steps > MAX_STEPS { Err(EvaluateError::Steps(MAX_STEPS)) } else { Ok(()) }
    }

    fn any_side_is(&mut self, wanted: bool, sides: &'a [Expression]) -> Result<bool, EvaluateError> {
        let mut unknown = None;
        for side in sides {
            if self.operand(side, &mut unknown)? == Some(wanted) {
                return Ok(true);
            }
        }
        unknown.map_or(Ok(false), Err)
    }

    /// Evaluates one of several operands. Returns `None`, with the cause in `unknown`, if the others must decide.
    fn operand(
        &mut self,
        expression: &'a Expression,
        unknown: &mut Option<EvaluateError>,
    ) -> Result<Option<bool>, EvaluateError> {
        match self.holds(expression) {
            Err(error @ EvaluateError::Select(_)) if self.three_valued => {
                *unknown = Some(error);
                Ok(None)
            }
            outcome => outcome.map(Some),
        }
    }

    fn select(&mut self, selector: &Selector) -> Result<Selected<'a>, EvaluateError> {
        self.spend(self.bindings.len() + selector.path.iter().map(|part| text_steps(part)).sum::<usize>())?;
        select(selector, self.document, &self.bindings)
    }

    /// Returns the names that each entry of a collection gets.
    fn entries(
        &mut self,
        selector: &Selector,
        names: &'a Names,
    ) -> Result<Box<dyn Iterator<Item = Bindings<'a>> + 'a>, EvaluateError> {
        let bind = move |key: Value, value: &'a Value| match names {
            Names::One(name) if key.is_string() => vec![(name.as_str(), Cow::Owned(key))],
            Names::One(name) => vec![(name.as_str(), Cow::Borrowed(value))],
            Names::Two(first, second) => {
                vec![(first.as_str(), Cow::Owned(key)), (second.as_str(), Cow::Borrowed(value))]
            }
        };
        Ok(match self.select(selector)? {
            Selected::Value(Cow::Borrowed(Value::Array(list))) => {
                Box::new(list.iter().enumerate().map(move |(index, value)| bind(index.into(), value)))
            }
            Selected::Value(Cow::Borrowed(Value::Object(map))) => {
                Box::new(map.iter().map(move |(key, value)| bind(key.as_str().into(), value)))
            }
            Selected::Value(Cow::Borrowed(Value::Null)) | Selected::NotPresent => {
                Box::new(std::iter::empty())
            }
            Selected::Value(other) => return Err(unfit("any/all", &other, selector)),
        })
    }

    fn compare(&mut self, comparison: &Match) -> Result<bool, EvaluateError> {
        let Match { selector, operator, negated } = comparison;
        let value = match self.select(selector)? {
            Selected::Value(value) => value,
            // Nothing is empty and nil, and equal to nothing else.
            Selected::NotPresent => {
                return Ok(matches!(operator, Operator::Empty | Operator::Nil) != *negated);
            }
        };
        self.spend(comparison_steps(operator, &value))?;

        let held = match operator {
            Operator::Equal(wanted) => equals(&value, wanted, selector)?,
            Operator::In(wanted) => contains(&value, wanted, selector)?,
            Operator::Matches(pattern) => match value.as_ref() {
                Value::String(text) => pattern.regex.is_match(text),
                Value::Null => false,
                other => return Err(unfit("matches", other, selector)),
            },
            Operator::Empty => match value.as_ref() {
                Value::String(text) => text.is_empty(),
                Value::Array(list) => list.is_empty(),
                Value::Object(map) => map.is_empty(),
                Value::Null => true,
                other => return Err(unfit("is empty", other, selector)),
            },
            Operator::Nil => value.is_null(),
        };
        Ok(held != *negated)
    }
}

fn text_steps(text: &str) -> usize {
    1 + text.len() / BYTES_PER_STEP
}

/// Returns the steps that a comparison takes at worst.
fn comparison_steps(operator: &Operator, value: &Value) -> usize {
    let text = value.as_str().unwrap_or("");
    match operator {
        Operator::Matches(pattern) => (text.len() + 1).saturating_mul(pattern.width) / BYTES_PER_STEP,
        Operator::Equal(wanted) | Operator::In(wanted) => {
            text.len() / BYTES_PER_STEP + value.as_array().map_or(1, Vec::len) * text_steps(wanted)
        }
        Operator::Empty | Operator::Nil => text_steps(text),
    }
}

/// Compares a scalar with a literal, which is read as the scalar's type.
fn equals(value: &Value, wanted: &str, selector: &Selector) -> Result<bool, EvaluateError> {
    match value {
        Value::String(text) => Ok(text == wanted),
        Value::Bool(value) => Ok(*value == parse_bool(wanted)?),
        Value::Number(number) => match number.as_i64() {
            Some(number) => Ok(number == parse_int(wanted)?),
            // Numbers above 2^63 and fractions: read the literal the same way.
            None => Ok(wanted.parse::<f64>().ok() == number.as_f64()),
        },
        Value::Null => Ok(false),
        Value::Array(_) | Value::Object(_) => Err(unfit("equality", value, selector)),
    }
}

/// Looks for a literal in a text, a list or the keys of a map.
fn contains(value: &Value, wanted: &str, selector: &Selector) -> Result<bool, EvaluateError> {
    match value {
        Value::String(text) => Ok(text.contains(wanted)),
        Value::Object(map) => Ok(map.contains_key(wanted)),
        Value::Null => Ok(false),
        Value::Array(list) => {
            for entry in list {
                if equals(entry, wanted, selector)? {
                    return Ok(true);
                }
            }
            Ok(false)
        }
        Value::Bool(_) | Value::Number(_) => Err(unfit("in/contains", value, selector)),
    }
}

fn unfit(operation: &'static str, value: &Value, selector: &Selector) -> EvaluateError {
    let found = match value {
        Value::Null => "nil",
        Value::Bool(_) => "bool",
        Value::Number(_) => "number",
        Value::String(_) => "string",
        Value::Array(_) => "slice",
        Value::Object(_) => "map",
    };
    EvaluateError::Operator { operation, found, selector: selector.path.join(".") }
}
