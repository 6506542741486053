//! Records as they follow from entries of the log, and what readers get of them.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

mod cluster;
mod records;
