//! Rules and preferences about nodes.

use crate::document;
use crate::document::{key, label};

document! {
    /// A rule that a node, or a device, must meet.
    Constraint / ConstraintDraft {
        /// Property to test: `${attr.NAME}`, `${meta.NAME}`, `${node.datacenter}`, `${node.class}`, `${node.pool}`,
        /// `${node.unique.name}` or `${node.unique.id}`.
        ltarget: String = "LTarget" val show => key("attribute"),
        /// Value that the attribute is compared with.
        rtarget: String = "RTarget" val show => key("value"),
        /// Comparison: `=` (also `==`, `is`), `!=` (also `not`), `<`, `<=`, `>`, `>=`, `regexp`, `version`, `semver`,
        /// `set_contains`, `set_contains_all`, `set_contains_any`, `is_set`, `is_not_set`, `distinct_hosts` or
        /// `distinct_property`.
        operand: String = "Operand" val show => key("operator").parser_default("="),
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
        /// Comparison: any of a constraint's, except `is_set`, `is_not_set`, `distinct_hosts` and `distinct_property`.
        operand: String = "Operand" val show => key("operator").parser_default("="),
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
