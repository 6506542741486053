//! The map of clients.

mod map;
mod reservations;

pub use map::{Reasons, mapped_job, topology};
