//! Semantic versions, and constraints in sprig's dialect.
//!
//! Unlike Cargo's, it has `||`, `!=` and `1.2 - 1.4`, a bare version means equality, and a pre-release in a comparison
//! admits the pre-releases of all versions.

use std::sync::LazyLock;

use gotmpl::Value;
use regex::Regex;
use semver::Version;

use super::{Arguments, Function};
use crate::scalars::Scalar;

static COMPARISON: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r" *([=!<>~^]*) *([^ ,]+)(?: +- +([^ ,]+))?").expect("the pattern is valid"));

pub(super) const FUNCTIONS: &[(&str, Function)] = &[
    ("semver", |of| {
        Ok(of.world.scalars.add(Scalar::Version { version: argument(of, 0)?, original: of.text(0)? }))
    }),
    ("semverCompare", |of| {
        let (constraint, version) = (of.text(0)?, argument(of, 1)?);
        let verdict = constraint.split("||").try_fold(false, |verdict, alternative| {
            Some(meets_all(&version, alternative.trim())? || verdict)
        });
        verdict.map(Value::Bool).ok_or_else(|| of.failed(format!("{constraint:?} is not a valid constraint")))
    }),
];

/// Calls a method of a version; none if there is no such method.
pub(crate) fn version_method(version: &Version, of: &Arguments<'_>) -> gotmpl::Result<Option<Value>> {
    let order = || argument(of, 0).map(|other| version.cmp_precedence(&other));
    let release = |major, minor, patch| {
        let version = Version::new(major, minor, patch);
        of.world.scalars.add(Scalar::Version { original: version.to_string(), version })
    };

    let [major, minor, patch] = numbers(version);
    Ok(Some(match of.name {
        "Major" => Value::Uint(major),
        "Minor" => Value::Uint(minor),
        "Patch" => Value::Uint(patch),
        "Prerelease" => of.answer(version.pre.to_string())?,
        "Metadata" => of.answer(version.build.to_string())?,
        "Compare" => Value::Int(order()? as i64),
        "Equal" => Value::Bool(order()?.is_eq()),
        "LessThan" => Value::Bool(order()?.is_lt()),
        "GreaterThan" => Value::Bool(order()?.is_gt()),
        "IncMajor" => release(major.saturating_add(1), 0, 0),
        "IncMinor" => release(major, minor.saturating_add(1), 0),
        "IncPatch" => release(major, minor, patch.saturating_add(version.pre.is_empty().into())),
        _ => return Ok(None),
    }))
}

fn argument(of: &Arguments<'_>, at: usize) -> gotmpl::Result<Version> {
    let text = of.text(at)?;
    let (version, _) = parse(&text).ok_or_else(|| of.failed(format!("{text:?} is not a valid version")))?;
    Ok(version)
}

/// Parses a possibly partial version, such as `v1.2` or `1.x`, and counts the numbers that it gives.
fn parse(text: &str) -> Option<(Version, usize)> {
    let text = text.strip_prefix('v').unwrap_or(text);
    let (core, suffix) = text.split_at(text.find(['-', '+']).unwrap_or(text.len()));

    let (mut numbers, mut precision) = ([0_u64; 3], 0);
    for part in core.split('.').take_while(|part| !matches!(*part, "x" | "X" | "*")) {
        *numbers.get_mut(precision)? = part.parse().ok()?;
        precision += 1;
    }

    let [major, minor, patch] = numbers;
    Some((format!("{major}.{minor}.{patch}{suffix}").parse().ok()?, precision))
}

fn meets_all(version: &Version, comparisons: &str) -> Option<bool> {
    let mut verdict = None;
    for parts in COMPARISON.captures_iter(comparisons) {
        let is_met = match parts.get(3) {
            Some(upper) => meets(version, ">=", &parts[2])? & meets(version, "<=", upper.as_str())?,
            None => meets(version, &parts[1], &parts[2])?,
        };
        *verdict.get_or_insert(true) &= is_met;
    }
    verdict
}

fn meets(version: &Version, operator: &str, bound: &str) -> Option<bool> {
    let (bound, precision) = parse(bound)?;
    let order = version.cmp_precedence(&bound);
    let is_in_series = |length: usize| {
        let length = length.min(precision);
        order.is_ge() && numbers(version)[..length] == numbers(&bound)[..length]
    };
    let is_equal = if precision == 3 { order.is_eq() } else { is_in_series(precision) };

    let is_met = match operator {
        "" | "=" => is_equal,
        "!=" if precision == 3 => return Some(!is_equal),
        "!=" => !is_equal,
        ">" => order.is_gt() && !is_equal,
        "<" => order.is_lt(),
        ">=" | "=>" => order.is_ge(),
        "<=" | "=<" => order.is_lt() || is_equal,
        "~" | "~>" => is_in_series(2),
        "^" => is_in_series(1 + numbers(&bound).iter().take_while(|number| **number == 0).count()),
        _ => return None,
    };
    Some(is_met && (version.pre.is_empty() || !bound.pre.is_empty()))
}

const fn numbers(version: &Version) -> [u64; 3] {
    [version.major, version.minor, version.patch]
}
