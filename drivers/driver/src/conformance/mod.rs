//! The suite that every driver passes: what the trait promises, tried on real tasks.
//!
//! A driver's tests implement [`Fixture`] and call [`run`]. A case that a driver cannot be put in (the mock has no
//! descendants) returns no task and is reported as not applicable, so that the list can be asserted.

mod cases;
mod fixture;
mod tasks;

use std::path::PathBuf;

pub use fixture::{Fixture, Script};
pub use tasks::{eventually, run_to_end, stdout, task};

/// The program under which tasks run: the one that `NOMADCTL_BINARY` names, else the test itself.
///
/// # Panics
/// If the system cannot say where the test's program is.
#[must_use]
pub fn program() -> PathBuf {
    let released = std::env::var_os("NOMADCTL_BINARY").map(PathBuf::from);
    released.unwrap_or_else(|| std::env::current_exe().expect("own program"))
}

/// The results of a run of the suite.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Report {
    /// Cases that passed.
    pub passed: Vec<&'static str>,
    /// Cases that the driver cannot be put in.
    pub not_applicable: Vec<&'static str>,
}

/// Runs every case; panics, with the name of the case, at the first broken promise.
pub async fn run(fixture: &dyn Fixture) -> Report {
    let mut report = Report::default();
    for (name, case) in cases::ALL {
        match case(fixture, name).await {
            cases::Verdict::Passed => report.passed.push(name),
            cases::Verdict::NotApplicable => report.not_applicable.push(name),
        }
    }
    report
}
