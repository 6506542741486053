//! Hooks into the allocator and the kernel's paging.
//!
//! Purpose: they need unsafe code, which the program has and this library has not.
//! Limits: until they are registered, idle threads clean nothing up and no heap gets huge pages.

use std::ops::Range;
use std::sync::OnceLock;

static REGISTERED: OnceLock<MemoryHooks> = OnceLock::new();

/// The ways to manage the memory of the process.
#[derive(Clone, Copy, Debug)]
pub struct MemoryHooks {
    /// Collects the heap of the calling thread; with `true` the system gets the memory at once.
    pub collect_heap: fn(bool),
    /// Unmaps the pages of [`program_mappings`](crate::program_mappings).
    pub unmap_program: fn(),
    /// Tells the kernel whether new memory at these addresses is to come in huge pages.
    pub advise_huge_pages: fn(&Range<usize>, bool),
}

impl MemoryHooks {
    /// Makes these the hooks of the process. The first call counts.
    pub fn register(self) {
        // A second caller would want the same.
        let _ = REGISTERED.set(self);
    }

    pub(crate) fn registered() -> Option<&'static Self> {
        REGISTERED.get()
    }
}
