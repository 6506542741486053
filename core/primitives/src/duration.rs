//! Reads durations as Go writes them: `1h30m`, `250ms`, `1.5s`.
//!
//! Limits: a signed 64-bit number of nanoseconds, about 292 years.

use std::str::FromStr;

use crate::Nanos;

/// An error from parsing a duration, worded as in Nomad.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DurationError {
    /// It is no number with a unit.
    #[error("time: invalid duration {0:?}")]
    Invalid(String),
    /// A number without a unit.
    #[error("time: missing unit in duration {0:?}")]
    MissingUnit(String),
    /// A unit that there is not.
    #[error("time: unknown unit {unit:?} in duration {text:?}")]
    UnknownUnit {
        /// The unit.
        unit: String,
        /// The whole text.
        text: String,
    },
}

impl FromStr for Nanos {
    type Err = DurationError;

    /// Reads Go's notation.
    fn from_str(text: &str) -> Result<Self, DurationError> {
        nanos(text).map(Self)
    }
}

fn nanos(text: &str) -> Result<i64, DurationError> {
    let invalid = || DurationError::Invalid(text.to_owned());
    let (sign, mut rest) = match text.as_bytes().first() {
        Some(b'-') => (-1, &text[1..]),
        Some(b'+') => (1, &text[1..]),
        _ => (1, text),
    };
    if rest == "0" {
        return Ok(0);
    }
    if rest.is_empty() {
        return Err(invalid());
    }
    let mut total: i128 = 0;
    while !rest.is_empty() {
        let digits = rest.len() - rest.trim_start_matches(|char: char| char.is_ascii_digit()).len();
        let (whole, after) = rest.split_at(digits);
        let (fraction, after) = match after.strip_prefix('.') {
            Some(after) => {
                let digits = after.len() - after.trim_start_matches(|char: char| char.is_ascii_digit()).len();
                after.split_at(digits)
            }
            None => ("", after),
        };
        if whole.is_empty() && fraction.is_empty() || whole.len() > 19 {
            return Err(invalid());
        }
        let end = after.find(|char: char| char == '.' || char.is_ascii_digit()).unwrap_or(after.len());
        let (unit, after) = after.split_at(end);
        if unit.is_empty() {
            return Err(DurationError::MissingUnit(text.to_owned()));
        }
        let Some(scale) = unit_nanos(unit) else {
            return Err(DurationError::UnknownUnit { unit: unit.to_owned(), text: text.to_owned() });
        };
        let whole: i128 = if whole.is_empty() { 0 } else { whole.parse().map_err(|_| invalid())? };
        total += whole * scale + fraction_nanos(fraction, scale);
        rest = after;
    }
    i64::try_from(total * sign).map_err(|_| invalid())
}

fn unit_nanos(unit: &str) -> Option<i128> {
    match unit {
        "ns" => Some(1),
        "us" | "µs" | "μs" => Some(1_000),
        "ms" => Some(1_000_000),
        "s" => Some(1_000_000_000),
        "m" => Some(60_000_000_000),
        "h" => Some(3_600_000_000_000),
        _ => None,
    }
}

/// Returns the fraction's share of the unit; digits beyond nanoseconds are dropped.
fn fraction_nanos(fraction: &str, scale: i128) -> i128 {
    let digits = &fraction[..fraction.len().min(18)];
    let Ok(number) = digits.parse::<i128>() else { return 0 };
    let exponent = u32::try_from(digits.len()).unwrap_or(0);
    number * scale / 10_i128.pow(exponent)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_are_read_as_go_reads_them() {
        for (text, nanos) in [
            ("0", 0),
            ("0s", 0),
            ("1s", 1_000_000_000),
            ("2000ms", 2_000_000_000),
            ("1h30m", 5_400_000_000_000),
            ("1m0.5s", 60_500_000_000),
            (".5m", 30_000_000_000),
            ("+1µs", 1_000),
            ("-250ms", -250_000_000),
        ] {
            assert_eq!(text.parse(), Ok(Nanos(nanos)), "{text:?}");
        }
    }

    #[test]
    fn what_is_no_duration_is_refused_as_go_refuses_it() {
        for (text, message) in [
            ("12 parsecs", "time: unknown unit \" parsecs\" in duration \"12 parsecs\""),
            ("5", "time: missing unit in duration \"5\""),
            ("x", "time: invalid duration \"x\""),
            ("", "time: invalid duration \"\""),
            ("-", "time: invalid duration \"-\""),
            ("9999999999h", "time: invalid duration \"9999999999h\""),
            ("99999999999999999999h", "time: invalid duration \"99999999999999999999h\""),
        ] {
            assert_eq!(text.parse::<Nanos>().unwrap_err().to_string(), message);
        }
    }
}
