//! The Go plugin of the tests, built from `testdata/go-plugin`. Needs Go.

use std::path::{Path, PathBuf};
use std::process::Command;

/// Builds the plugin in `dir`, unless it is up to date, and returns its path.
///
/// # Panics
/// If it cannot be built.
#[must_use]
pub fn build(dir: &Path) -> PathBuf {
    let program = dir.join("go-plugin");
    let mut go = Command::new("go");
    go.args(["build", "-buildvcs=false", "-o"]).arg(&program).env("CGO_ENABLED", "0");
    let built = go.current_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/../../testdata/go-plugin")).output();
    let built = built.expect("Go is installed");
    assert!(built.status.success(), "{}", String::from_utf8_lossy(&built.stderr));
    program
}
