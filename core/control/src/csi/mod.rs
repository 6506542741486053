//! Decisions about CSI volumes: where to publish them, who may mount them, and which changes are allowed.
//!
//! All are functions of the state, so a new leader continues where the last one stopped.

mod admission;
mod claim;
mod publish;

pub use admission::{ChangeError, changed_volume, check_canaries, needs_expansion};
pub use claim::claim;
pub use publish::{Step, controllers, is_releasing, steps};
