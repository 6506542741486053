//! `operator audit`: good practice, checked on a running cluster.
//!
//! Facts are read once; every rule is a function over them. What may not be read is said, and breaks no rule.

mod agents;
mod facts;
mod jobs;
mod nodes;
mod rule;
mod run;
mod servers;
mod trust;

pub(super) use run::AuditArgs;
