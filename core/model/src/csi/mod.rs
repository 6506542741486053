//! Container Storage Interface (CSI): volumes, the plugins that nodes run, and what servers and clients tell each other.

mod error;
mod plugin;
mod publication;
mod request;
mod volume;

pub use error::{CsiError, CsiErrorKind, csi_backoff};
pub use publication::*;
pub use request::*;
pub use volume::*;
