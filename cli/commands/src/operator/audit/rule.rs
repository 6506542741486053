//! One rule, and what came of it.

use frontend::Hints;
use serde_json::{Value, json};

use super::facts::Facts;

/// The violations of a rule, one text each; the error names what could not be read.
pub(super) type Findings = Result<Vec<String>, String>;

/// Something that a good cluster does.
pub(super) struct Rule {
    /// Its name.
    pub(super) id: &'static str,
    /// The risk of breaking it.
    pub(super) reason: &'static str,
    /// The remedy for a violation. `<target>` stands for the flags that choose the audited cluster.
    pub(super) fix: &'static str,
    /// Whether it is kept.
    pub(super) check: fn(&Facts) -> Findings,
}

/// The result of checking a rule.
pub(super) struct Checked {
    pub(super) rule: &'static Rule,
    pub(super) findings: Findings,
}

impl Checked {
    /// `pass`, `fail` or `unknown`.
    pub(super) fn status(&self) -> &'static str {
        match &self.findings {
            Ok(findings) if findings.is_empty() => "pass",
            Ok(_) => "fail",
            Err(_) => "unknown",
        }
    }

    /// Returns the violations of the rule, or the reason why it could not be checked.
    pub(super) fn details(&self) -> Vec<String> {
        match &self.findings {
            Ok(findings) => findings.clone(),
            Err(unread) => vec![unread.clone()],
        }
    }

    pub(super) fn fix(&self, hints: &Hints) -> String {
        self.rule.fix.replace("<target>", &hints.target_flags())
    }

    pub(super) fn to_json(&self, hints: &Hints) -> Value {
        let Rule { id, reason, .. } = self.rule;
        let fix = self.fix(hints);
        json!({ "ID": id, "Status": self.status(), "Details": self.details(), "Reason": reason, "Fix": fix })
    }
}

/// A finding unless something holds.
pub(super) fn unless(holds: bool, finding: impl Into<String>) -> Vec<String> {
    if holds { Vec::new() } else { vec![finding.into()] }
}

/// A finding that names the first few of many.
pub(super) fn unless_any(names: &[String], what: &str) -> Vec<String> {
    const SHOWN: usize = 5;
    if names.is_empty() {
        return Vec::new();
    }
    let more = names.len().saturating_sub(SHOWN);
    let more = if more > 0 { format!(" and {more} more") } else { String::new() };
    vec![format!("{what}: {}{more}", names[..names.len().min(SHOWN)].join(", "))]
}
