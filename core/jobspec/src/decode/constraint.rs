//! Shorthands of `constraint` and `affinity`.
//!
//! Limits: operands are checked by validation; here only the shorthand forms are unfolded.

use model::document::Choice;
use model::{AffinityDraft, ConstraintDraft, Operator};

use super::reader::Reader;

/// The shorthand keys of a constraint that name its operand.
const OPERANDS: [Operator; 4] =
    [Operator::Version, Operator::Semver, Operator::Regexp, Operator::SetContains];

/// Keys that Nomad accepts in a constraint and then ignores; they must be written as `operator`.
const IGNORED: [&str; 4] = ["set_contains_all", "set_contains_any", "is_set", "is_not_set"];

pub(super) fn constraint(reader: &mut Reader<'_>, draft: &mut ConstraintDraft) {
    for operand in OPERANDS {
        if let Some(value) = reader.text(operand.as_str()) {
            draft.operand = Some(operand.into());
            draft.rtarget = Some(value);
        }
    }
    for ignored in IGNORED {
        reader.ignored(ignored);
    }
    if let Some(distinct) = reader.flag("distinct_hosts") {
        draft.operand = Some(Operator::DistinctHosts.into());
        draft.rtarget = Some(distinct.to_string());
    }
    if let Some(attribute) = reader.text("distinct_property") {
        draft.operand = Some(Operator::DistinctProperty.into());
        draft.ltarget = Some(attribute);
    }
    draft.operand = Some(or_equals(draft.operand.take()));
}

pub(super) fn affinity(reader: &mut Reader<'_>, draft: &mut AffinityDraft) {
    for operand in [
        Operator::Version,
        Operator::Semver,
        Operator::Regexp,
        Operator::SetContains,
        Operator::SetContainsAny,
        Operator::SetContainsAll,
    ] {
        if let Some(value) = reader.text(operand.as_str()) {
            draft.operand = Some(operand.into());
            draft.rtarget = Some(value);
        }
    }
    draft.operand = Some(or_equals(draft.operand.take()));
}

fn or_equals(operand: Option<Choice<Operator>>) -> Choice<Operator> {
    operand.filter(|operand| !operand.is_empty()).unwrap_or_else(|| Operator::Equal.into())
}
