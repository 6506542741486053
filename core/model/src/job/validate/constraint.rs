//! Constraints, affinities, spreads.

use std::collections::BTreeSet;

use super::Problems;
use crate::{Affinity, Constraint, Operator, Spread};

/// The level at which a constraint appears, which limits its content.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Level {
    Job,
    Group,
    Task,
    Device,
}

/// Bytes that a compiled pattern may take: whoever places the job compiles it again.
const LARGEST_PATTERN: usize = 1 << 20;
/// Characters that are told of why a pattern does not compile.
const MAX_WORDS: usize = 1_000;

/// Checks constraints of one level.
pub(super) fn check_all(constraints: &[Constraint], level: Level, problems: &mut Problems) {
    for (at, constraint) in (1..).zip(constraints) {
        let mut inner = Problems::default();
        check(constraint, level, &mut inner);
        problems.nest(&format!("Constraint {at}"), &inner);
    }
}

fn check(constraint: &Constraint, level: Level, problems: &mut Problems) {
    let (operand, operator) = (&constraint.operand, constraint.operand.known());
    problems.add_if(operand.is_empty(), || "Missing constraint operand".to_owned());
    problems.add_if(operand.is_misspelt(), || format!("Unknown constraint type {operand:?}"));
    problems.add_if(*operand != Operator::DistinctHosts && constraint.ltarget.is_empty(), || {
        format!("No LTarget provided but is required by constraint {operand:?}")
    });
    let distinct = operator.is_some_and(Operator::is_distinct);
    problems.add_if(distinct && matches!(level, Level::Task | Level::Device), || {
        format!("Disallowed constraint {operand:?}: it must be set on the job or group")
    });
    let needs_right = operator.is_some_and(|known| known.is_equality() || known.tests_order_or_set());
    problems.add_if(needs_right && constraint.rtarget.is_empty(), || {
        format!("Operator {operand:?} requires an RTarget")
    });
    problems.add_if(operator.is_some_and(Operator::tests_presence) && !constraint.rtarget.is_empty(), || {
        format!("Operator {operand:?} does not support an RTarget")
    });
    let right = constraint.rtarget.as_str();
    if *operand == Operator::DistinctProperty && !right.is_empty() {
        match right.parse::<u64>() {
            Ok(0) => problems.add("Distinct Property must have an allowed count of 1 or greater: 0 < 1"),
            Ok(_) => {}
            Err(_) => problems.add(format!(
                "Failed to convert RTarget {right:?} to uint64: strconv.ParseUint: parsing {right:?}: invalid syntax"
            )),
        }
    }
    right_side(operator, right, problems);
    target("constraint", &constraint.ltarget, problems);
}

/// Checks a value that its operand gives a form.
fn right_side(operator: Option<Operator>, right: &str, problems: &mut Problems) {
    if operator == Some(Operator::Regexp)
        && !right.contains("${")
        && let Err(error) =
            regex::RegexBuilder::new(&text::translate_go_regex(right)).size_limit(LARGEST_PATTERN).build()
    {
        // The words quote the pattern, which may be long.
        let words: String = error.to_string().chars().take(MAX_WORDS).collect();
        problems.add(format!("Regular expression failed to compile: {words}"));
    }
    problems.add_if(
        matches!(operator, Some(Operator::Version | Operator::Semver)) && !is_version_rule(right),
        || format!("Version constraint is invalid: Malformed constraint: {right}"),
    );
}

/// Whether a text is a list of versions with operators, such as `>= 1.2, < 2.0-beta1`.
fn is_version_rule(text: &str) -> bool {
    let is_number = |part: &str| !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_digit());
    text.contains("${")
        || text.split(',').all(|rule| {
            let version = rule.trim().trim_start_matches(['=', '!', '<', '>', '~']).trim();
            let version = version.strip_prefix('v').unwrap_or(version);
            let numbers =
                version.split(|c: char| c.is_ascii_alphabetic() || "-+~".contains(c)).next().unwrap_or("");
            numbers.split('.').all(is_number)
        })
}

/// Checks what a rule is about.
fn target(rule: &str, target: &str, problems: &mut Problems) {
    if let Some(name) = target.strip_prefix('$').filter(|name| !name.starts_with('{')) {
        problems.add(format!("Invalid {rule} attribute {target:?}: write \"${{{name}}}\", with braces"));
    } else if !is_known_target(target) {
        problems.add(format!("Invalid {rule} attribute {target:?}: {}", target_hint(target)));
    }
}

/// Says what to write instead of an unknown target.
fn target_hint(target: &str) -> String {
    match target.strip_prefix("${node.").map(|rest| format!("${{{rest}")) {
        Some(shorter) if is_known_target(&shorter) => format!("write {shorter:?}"),
        Some(_) => format!("a node has {}", NODE_TARGETS.join(", ")),
        None => "node, attr, meta and device exist".to_owned(),
    }
}

/// The properties of a node that a rule can name.
const NODE_TARGETS: [&str; 5] =
    ["${node.unique.id}", "${node.unique.name}", "${node.datacenter}", "${node.class}", "${node.pool}"];

/// Whether a target is plain text or names something that exists.
fn is_known_target(target: &str) -> bool {
    !target.contains("${")
        || NODE_TARGETS.contains(&target)
        || ["${attr.", "${meta.", "${device."].iter().any(|prefix| target.starts_with(prefix))
}

/// Checks affinities.
pub(super) fn check_affinities(affinities: &[Affinity], problems: &mut Problems) {
    for (at, affinity) in (1..).zip(affinities) {
        let mut inner = Problems::default();
        let (operand, operator) = (&affinity.operand, affinity.operand.known());
        let allowed = operator.is_some_and(|known| !known.is_distinct() && !known.tests_presence());
        inner.add_if(!allowed, || format!("Unknown affinity operator {operand:?}"));
        inner.add_if(affinity.ltarget.is_empty(), || "No LTarget provided but is required".to_owned());
        let needs_right = operator.is_some_and(Operator::tests_order_or_set);
        inner.add_if(needs_right && affinity.rtarget.is_empty(), || {
            format!("Operator {operand:?} requires an RTarget")
        });
        right_side(operator, &affinity.rtarget, &mut inner);
        target("affinity", &affinity.ltarget, &mut inner);
        inner.add_if(affinity.weight == 0, || "Affinity weight cannot be zero".to_owned());
        inner.add_if(!(-100..=100).contains(&affinity.weight), || {
            "Affinity weight must be within the range [-100,100]".to_owned()
        });
        problems.nest(&format!("Affinity {at}"), &inner);
    }
}

/// Checks spreads.
pub(super) fn check_spreads(spreads: &[Spread], problems: &mut Problems) {
    for (at, spread) in (1..).zip(spreads) {
        let mut inner = Problems::default();
        inner.add_if(spread.attribute.is_empty(), || "Missing spread attribute".to_owned());
        inner.add_if(!(1..=100).contains(&spread.weight), || {
            "Spread block must have a positive weight from 0 to 100".to_owned()
        });
        let mut values = BTreeSet::new();
        for target in &spread.targets {
            inner.add_if(!values.insert(&target.value), || {
                format!("Spread target value {:?} already defined", target.value)
            });
            inner.add_if(target.percent > 100, || {
                format!("Spread target percentage for value {:?} must be between 0 and 100", target.value)
            });
        }
        let sum: u32 = spread.targets.iter().map(|target| u32::from(target.percent)).sum();
        inner.add_if(sum > 100, || {
            format!("Sum of spread target percentages must not be greater than 100%; got {sum}%")
        });
        problems.nest(&format!("Spread {at}"), &inner);
    }
}
