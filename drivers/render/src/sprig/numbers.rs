//! Numbers.

use bigdecimal::{BigDecimal, Zero as _};
use gotmpl::{TemplateError, Value};

use super::arguments::{float_of, int_of};
use super::{Arguments, Function};

/// Decimal places of a quotient.
const QUOTIENT_DIGITS: i64 = 16;

pub(super) const FUNCTIONS: &[(&str, Function)] = &[
    ("add", |of| Ok(Value::Int(all(of).fold(0, i64::wrapping_add)))),
    ("add1", |of| Ok(Value::Int(int_of(of.value(0)?).wrapping_add(1)))),
    ("sub", |of| Ok(Value::Int(int_of(of.value(0)?).wrapping_sub(int_of(of.value(1)?))))),
    ("mul", |of| Ok(Value::Int(all(of).fold(1, i64::wrapping_mul)))),
    ("div", |of| divide(of, i64::checked_div)),
    ("mod", |of| divide(of, i64::checked_rem)),
    ("max", |of| Ok(Value::Int(all(of).max().unwrap_or(0)))),
    ("min", |of| Ok(Value::Int(all(of).min().unwrap_or(0)))),
    ("biggest", |of| Ok(Value::Int(all(of).max().unwrap_or(0)))),
    ("addf", |of| decimal(of, of.values, |a, b| Some(a + b))),
    ("add1f", |of| decimal(of, &[of.value(0)?.clone(), Value::Int(1)], |a, b| Some(a + b))),
    ("subf", |of| decimal(of, of.values, |a, b| Some(a - b))),
    ("mulf", |of| decimal(of, of.values, |a, b| Some(a * b))),
    ("divf", |of| decimal(of, of.values, |a, b| (!b.is_zero()).then(|| (a / b).round(QUOTIENT_DIGITS)))),
    ("maxf", |of| Ok(Value::Float(of.values.iter().map(float_of).fold(f64::MIN, f64::max)))),
    ("minf", |of| Ok(Value::Float(of.values.iter().map(float_of).fold(f64::MAX, f64::min)))),
    ("ceil", |of| Ok(Value::Float(of.float(0)?.ceil()))),
    ("floor", |of| Ok(Value::Float(of.float(0)?.floor()))),
    ("round", |of| {
        let scale = 10_f64.powi(i32::try_from(of.int(1)?).unwrap_or(0).clamp(-300, 300));
        let (scaled, threshold) = (of.float(0)? * scale, of.values.get(2).map_or(0.5, float_of));
        let carry = if scaled.fract().abs() >= threshold { scaled.signum() } else { 0.0 };
        Ok(Value::Float((scaled.trunc() + carry) / scale))
    }),
    ("len", |of| {
        let length = of.value(0)?.len().ok_or_else(|| of.failed("the value has no length"))?;
        Ok(Value::Int(i64::try_from(length).unwrap_or(i64::MAX)))
    }),
];

fn all<'a>(of: &Arguments<'a>) -> impl Iterator<Item = i64> + use<'a> {
    of.values.iter().map(int_of)
}

fn divide(of: &Arguments<'_>, how: impl Fn(i64, i64) -> Option<i64>) -> Result<Value, TemplateError> {
    how(int_of(of.value(0)?), int_of(of.value(1)?))
        .map(Value::Int)
        .ok_or_else(|| of.failed("division by zero"))
}

/// Folds the operands in decimal arithmetic, so that 0.1 and 0.2 make 0.3.
fn decimal(
    of: &Arguments<'_>,
    operands: &[Value],
    operation: fn(BigDecimal, BigDecimal) -> Option<BigDecimal>,
) -> Result<Value, TemplateError> {
    let mut operands = operands.iter().map(|operand| {
        float_of(operand).to_string().parse::<BigDecimal>().map_err(|_| of.failed("an operand is not finite"))
    });

    let first = operands.next().transpose()?.unwrap_or_default();
    let result = operands.try_fold(first, |result, operand| {
        operation(result, operand?).ok_or_else(|| of.failed("division by zero"))
    })?;
    result.to_string().parse().map(Value::Float).map_err(|error| of.failed(error))
}
