//! Benchmark of the history, measured by that of the crate `history_store`.

use anyhow::Result;

use crate::run::{cargo, stage};

/// Measures and prints the figures, beside the aims.
pub(crate) fn history() -> Result<()> {
    stage("history", &mut cargo(&["bench", "--quiet", "--package", "history_store", "--bench", "million"]))
}
