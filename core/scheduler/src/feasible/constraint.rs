//! Constraints: one comparison between what a node says and what a job asks.
//!
//! Both sides are read once for all nodes: a literal right side keeps its pattern or version range compiled.
//! A pattern compiles to at most 1 MiB; one that is larger, or is no pattern, matches nothing.

use std::borrow::Cow;
use std::cmp::Ordering;
use std::sync::{Arc, LazyLock};

use model::document::Choice;
use model::{Affinity, Constraint, Node, Operator};
use regex::{Regex, RegexBuilder};

use super::order::compare;
use super::target::{Target, is_unique};
use super::version::{Flavour, Version, VersionRange};
use crate::recent::Recent;

const MAX_PATTERN: usize = 1 << 20;

/// The operator that compares the two sides.
#[derive(Debug, Clone)]
pub(crate) enum Operand {
    Equal,
    NotEqual,
    Less,
    LessEqual,
    Greater,
    GreaterEqual,
    Version(Flavour, Option<VersionRange>),
    Regexp(Option<Arc<Regex>>),
    ContainsAll,
    ContainsAny,
    IsSet,
    IsNotSet,
    /// Enforced elsewhere: `distinct_hosts`, `distinct_property`.
    Elsewhere,
    Unknown,
}

impl Operand {
    /// Reads an operand; `literal` is the right side when it is the same for all nodes.
    pub(crate) fn parse(operator: Option<Operator>, literal: Option<&str>) -> Self {
        let Some(operator) = operator else { return Self::Unknown };
        match operator {
            Operator::Equal | Operator::DoubleEqual | Operator::Is => Self::Equal,
            Operator::NotEqual | Operator::Not => Self::NotEqual,
            Operator::Less => Self::Less,
            Operator::LessEqual => Self::LessEqual,
            Operator::Greater => Self::Greater,
            Operator::GreaterEqual => Self::GreaterEqual,
            Operator::Version => Self::Version(
                Flavour::Loose,
                literal.and_then(|text| VersionRange::parse(text, Flavour::Loose)),
            ),
            Operator::Semver => Self::Version(
                Flavour::Semver,
                literal.and_then(|text| VersionRange::parse(text, Flavour::Semver)),
            ),
            Operator::Regexp => Self::Regexp(literal.and_then(pattern)),
            Operator::SetContains | Operator::SetContainsAll => Self::ContainsAll,
            Operator::SetContainsAny => Self::ContainsAny,
            Operator::IsSet => Self::IsSet,
            Operator::IsNotSet => Self::IsNotSet,
            Operator::DistinctHosts | Operator::DistinctProperty => Self::Elsewhere,
        }
    }

    /// Compares two texts; a side that is missing is none.
    pub(crate) fn matches(&self, left: Option<&str>, right: Option<&str>, right_is_literal: bool) -> bool {
        match self {
            Self::IsSet => return left.is_some(),
            Self::IsNotSet => return left.is_none(),
            Self::NotEqual => return left.unwrap_or("") != right.unwrap_or(""),
            Self::Elsewhere => return true,
            Self::Unknown => return false,
            Self::Equal
            | Self::Less
            | Self::LessEqual
            | Self::Greater
            | Self::GreaterEqual
            | Self::Version(..)
            | Self::Regexp(_)
            | Self::ContainsAll
            | Self::ContainsAny => {}
        }
        let (Some(left), Some(right)) = (left, right) else { return false };
        match self {
            Self::Equal => left == right,
            Self::Less => compare(left, right) == Some(Ordering::Less),
            Self::LessEqual => compare(left, right).is_some_and(Ordering::is_le),
            Self::Greater => compare(left, right) == Some(Ordering::Greater),
            Self::GreaterEqual => compare(left, right).is_some_and(Ordering::is_ge),
            Self::Version(flavour, range) => {
                let computed = if right_is_literal { None } else { VersionRange::parse(right, *flavour) };
                let range = if right_is_literal { range.as_ref() } else { computed.as_ref() };
                range.is_some_and(|range| Version::parse(left).is_some_and(|version| range.matches(&version)))
            }
            Self::Regexp(compiled) if right_is_literal => {
                compiled.as_ref().is_some_and(|regex| regex.is_match(left))
            }
            Self::Regexp(_) => pattern(right).is_some_and(|regex| regex.is_match(left)),
            Self::ContainsAll => items(right).all(|wanted| items(left).any(|item| item == wanted)),
            Self::ContainsAny => items(right).any(|wanted| items(left).any(|item| item == wanted)),
            Self::NotEqual | Self::IsSet | Self::IsNotSet | Self::Elsewhere | Self::Unknown => false,
        }
    }
}

/// Compiles a pattern, unless that was done lately: rules about devices are parsed for every node that is examined.
fn pattern(text: &str) -> Option<Arc<Regex>> {
    static COMPILED: LazyLock<Recent<(String, Option<Arc<Regex>>), 16>> = LazyLock::new(Recent::default);

    let compile = || {
        let regex = RegexBuilder::new(&text::translate_go_regex(text)).size_limit(MAX_PATTERN).build();
        (text.to_owned(), regex.ok().map(Arc::new))
    };
    COMPILED.get_or_make(|(known, _)| known == text, compile).1.clone()
}

fn items(list: &str) -> impl Iterator<Item = &str> {
    list.split(',').map(str::trim)
}

/// Returns the first of these constraints that a node does not meet, as metrics count it.
#[must_use]
pub fn unmet(constraints: &[Constraint], node: &Node) -> Option<String> {
    constraints.iter().map(Check::of_constraint).find(|check| !check.matches(node)).map(|check| check.text)
}

/// A comparison that is ready to be made on many nodes.
#[derive(Debug, Clone)]
pub(crate) struct Check {
    left: Target,
    right: Target,
    operand: Operand,
    /// The text under which metrics count it.
    pub(crate) text: String,
    /// Whether it tells nodes of one class apart.
    pub(crate) unique: bool,
}

impl Check {
    fn new(ltarget: &str, operand: &Choice<Operator>, rtarget: &str) -> Self {
        let right = Target::parse(rtarget);
        let literal = matches!(right, Target::Literal(_)).then_some(rtarget);
        Self {
            left: Target::parse(ltarget),
            operand: Operand::parse(operand.known(), literal),
            right,
            text: format!("{ltarget} {operand} {rtarget}"),
            unique: is_unique(ltarget) || is_unique(rtarget),
        }
    }

    pub(crate) fn of_constraint(constraint: &Constraint) -> Self {
        Self::new(&constraint.ltarget, &constraint.operand, &constraint.rtarget)
    }

    pub(crate) fn of_affinity(affinity: &Affinity) -> Self {
        Self::new(&affinity.ltarget, &affinity.operand, &affinity.rtarget)
    }

    /// Returns the node's value for the side that is looked up: the left one, unless that is a literal.
    pub(crate) fn says<'a>(&'a self, node: &'a Node) -> Option<Cow<'a, str>> {
        let looked_up = if matches!(self.left, Target::Literal(_)) { &self.right } else { &self.left };
        looked_up.resolve(node)
    }

    /// Whether the node meets it.
    pub(crate) fn matches(&self, node: &Node) -> bool {
        let (left, right) = (self.left.resolve(node), self.right.resolve(node));
        let literal = matches!(self.right, Target::Literal(_));
        self.operand.matches(left.as_deref(), right.as_deref(), literal)
    }
}
