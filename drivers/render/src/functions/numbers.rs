//! Numbers. As in consul-template the second argument comes first: `subtract 2 5` is 3.

use gotmpl::{TemplateError, Value};

use crate::sprig::{Arguments, Function, float_of, int_of};

pub(super) const FUNCTIONS: &[(&str, Function)] = &[
    ("add", |of| compute(of, i64::checked_add, |a, b| a + b)),
    ("divide", |of| compute(of, i64::checked_div, |a, b| a / b)),
    ("maximum", |of| compute(of, |a, b| Some(a.max(b)), f64::max)),
    ("minimum", |of| compute(of, |a, b| Some(a.min(b)), f64::min)),
    ("modulo", |of| compute(of, i64::checked_rem, |a, b| a % b)),
    ("multiply", |of| compute(of, i64::checked_mul, |a, b| a * b)),
    ("parseBool", |of| match of.text(0)?.as_str() {
        "" => Ok(Value::Bool(false)),
        given => text::parse_bool(given)
            .map(Value::Bool)
            .ok_or_else(|| of.failed("the text is neither true nor false")),
    }),
    ("parseFloat", |of| parse(of, "0", Value::Float)),
    ("parseInt", |of| parse(of, "0", Value::Int)),
    ("parseUint", |of| parse(of, "0", Value::Uint)),
    ("subtract", |of| compute(of, i64::checked_sub, |a, b| a - b)),
];

fn compute(
    of: &Arguments<'_>,
    whole: fn(i64, i64) -> Option<i64>,
    broken: fn(f64, f64) -> f64,
) -> Result<Value, TemplateError> {
    let (b, a) = (&of.number(0)?, &of.number(1)?);
    if matches!(a, Value::Float(_)) || matches!(b, Value::Float(_)) {
        return Ok(Value::Float(broken(float_of(a), float_of(b))));
    }
    let (a, b) = (int_of(a), int_of(b));
    whole(a, b).map(Value::Int).ok_or_else(|| of.failed(format!("{a} and {b} give no whole number")))
}

fn parse<T: std::str::FromStr>(
    of: &Arguments<'_>,
    empty: &str,
    value: fn(T) -> Value,
) -> Result<Value, TemplateError> {
    let text = of.text(0)?;
    let number = if text.is_empty() { empty } else { text.as_str() };
    number.parse().map(value).map_err(|_| of.failed("the text is not a valid number of this type"))
}
