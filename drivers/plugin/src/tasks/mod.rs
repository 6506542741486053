//! Driver plugins behind the `Driver` trait.

mod describe;
mod destroy;
mod driver;
mod exec;
mod monitor;
mod network;
mod record;
mod start;
mod stats;
mod wait;

pub(crate) use self::driver::ExternalDriver;
pub(crate) use destroy::abort_starts;
pub(crate) use monitor::{MAX_FINGERPRINT, PACE, monitor};
pub(crate) use record::Record;
pub(crate) use start::start_error;
