//! Rules and preferences about nodes.

use crate::document;
use crate::document::{Choice, key, label};
use crate::word::words;

document! {
    /// A rule that a node, or a device, must meet.
    Constraint / ConstraintDraft {
        /// Property to test: `${attr.NAME}`, `${meta.NAME}`, `${node.datacenter}`, `${node.class}`, `${node.pool}`,
        /// `${node.unique.name}` or `${node.unique.id}`.
        ltarget: String = "LTarget" val show => key("attribute"),
        /// Value that the attribute is compared with.
        rtarget: String = "RTarget" val show => key("value"),
        /// Comparison, of which `==` and `is` mean `=`, and `not` means `!=`.
        operand: Choice<Operator> = "Operand" val show => key("operator").parser_default("="),
    }
}

impl std::fmt::Display for Constraint {
    /// The text under which metrics count it.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} {} {}", self.ltarget, self.operand, self.rtarget)
    }
}

document! {
    /// A preference for nodes, or devices, that match.
    Affinity / AffinityDraft {
        /// Property to test, as in a constraint; required.
        ltarget: String = "LTarget" val show => key("attribute"),
        /// Value that the attribute is compared with.
        rtarget: String = "RTarget" val show => key("value"),
        /// Comparison, as in a constraint, but not `is_set`, `is_not_set`, `distinct_hosts` or `distinct_property`.
        operand: Choice<Operator> = "Operand" val show => key("operator").parser_default("="),
        /// Strength from -100 to 100, but not 0; a negative weight avoids the nodes that match.
        weight: i8 = "Weight" ptr show => key("weight").default("50"),
    }
}

document! {
    /// A wish to spread allocations over the values of an attribute.
    Spread / SpreadDraft {
        /// Property to spread over, such as `${node.datacenter}` or `${meta.rack}`; required.
        attribute: String = "Attribute" val show => key("attribute"),
        /// Importance from 1 to 100, relative to the other `spread` blocks.
        weight: i8 = "Weight" ptr show => key("weight").default("50"),
        /// The share of allocations for one value; without targets, all values get equal shares.
        targets: Vec<SpreadTarget> = "SpreadTarget" val show => key("target"),
    }
}

document! {
    /// The share of allocations that one value should get.
    SpreadTarget / SpreadTargetDraft {
        /// Value of the attribute.
        value: String = "Value" val show => label(),
        /// Percentage of the group's `count`; all targets together may have at most 100.
        percent: u8 = "Percent" val show => key("percent"),
    }
}

words! {
    /// The comparison in a constraint or affinity. Synonyms are kept apart, since a job is stored as it was written.
    Operator {
        /// The same text.
        Equal = "=",
        /// A synonym of `=`.
        DoubleEqual = "==",
        /// A synonym of `=`.
        Is = "is",
        /// Another text, or none.
        NotEqual = "!=",
        /// A synonym of `!=`.
        Not = "not",
        /// Below the value.
        Less = "<",
        /// At most the value.
        LessEqual = "<=",
        /// Above the value.
        Greater = ">",
        /// At least the value.
        GreaterEqual = ">=",
        /// Matches a pattern.
        Regexp = "regexp",
        /// Within a range of versions.
        Version = "version",
        /// The same, in the order of semantic versioning.
        Semver = "semver",
        /// A synonym of `set_contains_all`.
        SetContains = "set_contains",
        /// Has every item of a list.
        SetContainsAll = "set_contains_all",
        /// Has one item of a list.
        SetContainsAny = "set_contains_any",
        /// The attribute exists.
        IsSet = "is_set",
        /// It does not.
        IsNotSet = "is_not_set",
        /// One allocation on each node.
        DistinctHosts = "distinct_hosts",
        /// A limited number of allocations for each value of the attribute.
        DistinctProperty = "distinct_property",
    }
}

impl Operator {
    /// Whether it keeps allocations apart instead of testing a node.
    #[must_use]
    pub const fn is_distinct(self) -> bool {
        matches!(self, Self::DistinctHosts | Self::DistinctProperty)
    }

    pub(crate) const fn is_equality(self) -> bool {
        matches!(self, Self::Equal | Self::DoubleEqual | Self::Is)
    }

    pub(crate) const fn tests_presence(self) -> bool {
        matches!(self, Self::IsSet | Self::IsNotSet)
    }

    pub(crate) const fn tests_order_or_set(self) -> bool {
        matches!(self, Self::Less | Self::LessEqual | Self::Greater | Self::GreaterEqual)
            || matches!(self, Self::SetContains | Self::SetContainsAll | Self::SetContainsAny)
    }
}
