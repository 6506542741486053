//! The allocator of the process: the system's in the helper processes of an agent, mimalloc elsewhere.
//!
//! mimalloc reserves an arena in advance. That would cost every task 4 MB for its executor, and would get around the memory
//! limits that renderers and parsers set on themselves.
#![expect(unsafe_code, reason = "a global allocator cannot be written without")]

use std::alloc::{GlobalAlloc, Layout, System};
use std::sync::LazyLock;

use mimalloc::MiMalloc;

use crate::local::platform::SMALL_HELPERS;

/// Decided at the first allocation, which may come before `main`.
static IS_HELPER: LazyLock<bool> = LazyLock::new(|| os::process::has_first_argument(SMALL_HELPERS));

/// The global allocator of the program.
#[derive(Debug)]
pub struct Allocator;

// SAFETY: every method passes its arguments on unchanged, and always to the same allocator.
unsafe impl GlobalAlloc for Allocator {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        // SAFETY: the caller's promises are those of the chosen allocator.
        unsafe { if *IS_HELPER { System.alloc(layout) } else { MiMalloc.alloc(layout) } }
    }

    unsafe fn alloc_zeroed(&self, layout: Layout) -> *mut u8 {
        // SAFETY: the caller's promises are those of the chosen allocator.
        unsafe { if *IS_HELPER { System.alloc_zeroed(layout) } else { MiMalloc.alloc_zeroed(layout) } }
    }

    unsafe fn dealloc(&self, block: *mut u8, layout: Layout) {
        // SAFETY: the block came from the same allocator; the rest is promised by the caller.
        unsafe { if *IS_HELPER { System.dealloc(block, layout) } else { MiMalloc.dealloc(block, layout) } }
    }

    unsafe fn realloc(&self, block: *mut u8, layout: Layout, new_size: usize) -> *mut u8 {
        // SAFETY: the block came from the same allocator; the rest is promised by the caller.
        unsafe {
            if *IS_HELPER {
                System.realloc(block, layout, new_size)
            } else {
                MiMalloc.realloc(block, layout, new_size)
            }
        }
    }
}
