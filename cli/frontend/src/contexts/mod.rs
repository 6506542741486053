//! Saved contexts: the settings for reaching a cluster, under a name.
//!
//! They are unrelated to the [`Context`](crate::Context) that a command runs in.

mod saved;
mod select;
mod store;

pub use saved::SavedContext;
pub(crate) use select::select;
pub use select::{NONE, notice_for};
pub use store::{ContextError, Contexts};
