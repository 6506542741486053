//! File operations that servers, clients and commands all rely on.
//!
//! Must never do: depend on a crate of ours but `os`, so that both `net` and `drivers` may use it.

#![forbid(unsafe_code)]
#![warn(missing_docs)]

mod atomic;
mod followed;
mod lock;
mod lossy;
mod presence;

pub use atomic::{
    AtomicFile, PARTIAL_SUFFIX, ignore_unsyncable, remove, sync_dir, sync_parent, write_atomic,
    write_atomic_unsynced,
};
pub use followed::Followed;
pub use lock::{DirLock, LockError};
pub use lossy::read_lossy;
pub use presence::{Listing, if_present, is_dir, read_all, retry_read};
