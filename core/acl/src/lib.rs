//! Access control lists: the rules of policies, and what a token with some of them may do.
//!
//! ```text
//! text of a policy ─▶ Rules (parse) ─▶ Permit (all rules of a token together) ─▶ yes or no
//! ```
//! Where several patterns match a name, the one that is closest to it decides alone; of everything that is said under
//! that pattern, a `deny` wins.
//!
//! Limits: knows no tokens, no state and no clock: who has which policy is decided elsewhere. Must never do: allow
//! something that no rule names.
#![forbid(unsafe_code)]

mod level;
mod parse;
mod pattern;
mod permit;
mod rules;
mod secret;
mod show;
mod words;

pub use level::Level;
pub use permit::{Permit, Workload};
pub use rules::{NamedRule, NamespaceRule, OperatorRule, PathRule, Rules, RulesError};
pub use secret::SecretHash;
pub use words::{NAMESPACE_CAPABILITIES, WRITE_INTENTIONS};
