//! The runtime of the program: its allocator, and the threads and memory of a process that serves.
//!
//! Limits: only the program links it, since it sets the global allocator.
#![deny(unsafe_code)]

mod allocator;
mod huge_pages;
mod idle;
mod threads;

pub use allocator::choose_for_executor;
pub use huge_pages::HugePages;
pub use threads::many_threads;
