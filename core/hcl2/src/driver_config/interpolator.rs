//! Walks a `config` block and evaluates the templates in its strings and nested keys.

use std::cell::{Cell, OnceCell, RefCell};
use std::collections::BTreeMap;

use serde_json::Value as Json;

use super::extent::leading_element;
use super::variables::{Roots, Variables, roots};
use crate::diagnostic::Report;
use crate::evaluate::{Dialect, Environment, Evaluator, Scope};
use crate::functions::value_to_json;
use crate::limits::{Budget, LimitError, Limits};
use crate::syntax::{ExprKind, read_template};
use crate::values::Value;

/// The stack that [`interpolate`] needs for the most deeply nested expression.
pub const STACK_BYTES: usize = 64 << 20;
/// Bytes of one interpolation, or of one directive with its body.
const MAX_ELEMENT: usize = 4 << 10;

/// Evaluates the templates in the values of a `config` block. Inserted text is not evaluated again.
///
/// # Errors
/// Names the limit that the block exceeds.
pub fn interpolate<'a>(
    values: impl IntoIterator<Item = &'a mut Json>,
    variables: &dyn Variables,
) -> Result<(), LimitError> {
    let limits = Limits { steps: 20_000, expansion_bytes: 8 << 20, work_bytes: 1 << 20, ..Limits::default() };
    let interpolator = Interpolator { variables, roots: OnceCell::new(), budget: Budget::new(limits) };
    values.into_iter().try_for_each(|value| interpolator.value(value))
}

struct Interpolator<'a> {
    variables: &'a dyn Variables,
    /// Built for the first expression; most blocks have plain references only.
    roots: OnceCell<Roots>,
    budget: Budget,
}

impl Interpolator<'_> {
    fn value(&self, value: &mut Json) -> Result<(), LimitError> {
        match value {
            Json::String(text) => *value = self.template(text)?,
            Json::Array(items) => items.iter_mut().try_for_each(|item| self.value(item))?,
            Json::Object(entries) => {
                for (key, mut entry) in std::mem::take(entries) {
                    self.value(&mut entry)?;
                    let key = if let Json::String(text) = self.template(&key)? { text } else { key };
                    entries.insert(key, entry);
                }
            }
            Json::Null | Json::Bool(_) | Json::Number(_) => {}
        }
        Ok(())
    }

    /// Returns a string, unless the whole text is one interpolation of a collection or of null.
    fn template(&self, text: &str) -> Result<Json, LimitError> {
        let mut output = String::with_capacity(text.len());
        let mut rest = text;
        while let Some(start) =
            rest.as_bytes().windows(2).position(|pair| matches!(pair, [b'$' | b'%', b'{']))
        {
            let (literal, tail) = rest.split_at(start);
            let is_escaped = literal.ends_with(&tail[..1]);

            if !is_escaped && let Some((element, value)) = self.leading_value(tail)? {
                if let Some(inserted) = value.to_text() {
                    output.push_str(if element[2..].starts_with('~') { literal.trim_end() } else { literal });
                    output.push_str(&inserted);
                    let after = &tail[element.len()..];
                    rest = if element.ends_with("~}") { after.trim_start() } else { after };
                    continue;
                }
                if element == text {
                    return Ok(value_to_json(&value));
                }
            }

            output.push_str(literal);
            output.push_str(if is_escaped { "{" } else { &tail[..2] });
            rest = &tail[2..];
        }
        output.push_str(rest);
        Ok(Json::String(output))
    }

    /// Returns the element that `text` begins with and its value, if it has one.
    fn leading_value<'t>(&self, text: &'t str) -> Result<Option<(&'t str, Value)>, LimitError> {
        let window = &text[..text.floor_char_boundary(MAX_ELEMENT)];
        let element = leading_element(window);
        self.budget.work(element.unwrap_or(window).len() as u64)?;

        let value = element.and_then(|element| self.element(element));
        self.budget.bytes(usize::try_from(value.as_ref().map_or(0, Value::bytes)).unwrap_or(usize::MAX))?;
        self.budget.check()?;
        Ok(element.zip(value))
    }

    fn element(&self, element: &str) -> Option<Value> {
        if let Some(inner) = element.strip_prefix("${").and_then(|rest| rest.strip_suffix('}')) {
            if let Some(text) = self.variables.get(inner.trim()) {
                return Some(Value::string(text));
            }
            if is_shell_parameter(inner) {
                return None;
            }
        }
        self.evaluate(element)
    }

    fn evaluate(&self, element: &str) -> Option<Value> {
        let report = Report::new(1);
        let expr = read_template(element, &self.budget, &report)?;

        let roots = self.roots.get_or_init(|| roots(self.variables));
        let mut scope = Scope::default();
        expr.visit_references(&mut |reference| {
            if let ExprKind::Reference { root, .. } = &reference.kind
                && let Some(value) = roots.get(root)
            {
                scope = scope.with(root.clone(), value.clone());
            }
        });

        let environment = Environment {
            dialect: Dialect::DriverConfig,
            variables: BTreeMap::new(),
            locals: RefCell::default(),
            broken: RefCell::default(),
            files: None,
            seed: [0; 32],
            drawn: Cell::new(0),
            last_pattern: RefCell::default(),
        };
        let evaluator = Evaluator { environment: &environment, report: &report, budget: &self.budget };
        evaluator.value(&expr, &scope).ok()
    }
}

/// Whether this is a word such as the `1` of `${1}` or the `node` of `${node}`, which HCL would also give a value.
fn is_shell_parameter(text: &str) -> bool {
    text.bytes().all(|byte| byte.is_ascii_alphanumeric()) && !matches!(text, "true" | "false" | "null")
}
