//! Benchmark of the mesh's proxy beside Envoy and HAProxy, which `test --install` installs.
//!
//! Limits: over loopback, with the load on the same machine; measured by the benchmark of the crate `mesh`.

use anyhow::Result;

use super::programs::Programs;
use crate::run::{cargo, stage};

/// Measures the release and prints the table.
pub(crate) fn mesh() -> Result<()> {
    let programs = Programs::build()?;
    stage("mesh", cargo(&["bench", "--quiet", "--package", "mesh"]).env("NOMADCTL_BINARY", programs.server))
}
