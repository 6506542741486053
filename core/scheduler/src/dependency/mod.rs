//! Conditions of `depends_on` blocks, judged on a snapshot.
//!
//! The leader releases groups by these verdicts, and commands and pages show the same ones.

mod checker;
mod inputs;
mod progress;

pub use checker::{DependencyChecker, UnmetDependency};
pub(crate) use inputs::has_stale_inputs;
