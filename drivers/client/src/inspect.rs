//! Inspection of a client that does not run.

use std::path::Path;

use serde_json::Value;

use crate::state_db::{self, StateError};

/// Reads the state of a client in its state directory. Nothing is changed.
///
/// # Errors
/// There is none, an agent uses it, or it is damaged.
pub fn kept_state(state_dir: &Path) -> Result<Value, StateError> {
    state_db::as_json(state_dir)
}
