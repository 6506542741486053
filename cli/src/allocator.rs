//! The allocator of the process: the system's in the helper processes of an agent, mimalloc elsewhere.
//!
//! mimalloc reserves an arena in advance. That would cost every task 4 MB for its executor, and would get around the memory
//! limits that renderers and parsers set on themselves.
#![expect(unsafe_code, reason = "a global allocator cannot be written without")]

use std::alloc::{GlobalAlloc, Layout, System};
use std::sync::LazyLock;

use mimalloc::MiMalloc;
use rustix::fs::{Mode, OFlags};

const HELPERS: [&str; 5] = [
    executor::SUBCOMMAND,
    mesh::SUBCOMMAND,
    resolver::SUBCOMMAND,
    render::SUBCOMMAND,
    agent::job_parser::SUBCOMMAND,
];

/// Decided at the first allocation, which may come before `main`.
static IS_HELPER: LazyLock<bool> = LazyLock::new(is_helper);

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

unsafe extern "C" {
    /// Part of mimalloc, which the global allocator links.
    safe fn mi_collect(force: bool);
}

/// Gives memory back that the calling thread's heap holds and nobody uses. mimalloc does so by itself only with what a
/// thread both allocates and frees.
pub(crate) fn collect_heap(at_once: bool) {
    mi_collect(at_once);
}

/// Looks at the first argument without allocating, which rules out `std::env::args`.
fn is_helper() -> bool {
    // Room for the longest path of the program, and for a subcommand.
    let mut buffer = [0_u8; 4_096 + 64];
    let length = rustix::fs::open(c"/proc/self/cmdline", OFlags::RDONLY | OFlags::CLOEXEC, Mode::empty())
        .and_then(|file| rustix::io::read(file, &mut buffer))
        .unwrap_or(0);

    let subcommand = buffer[..length].split(|byte| *byte == 0).nth(1);
    HELPERS.iter().any(|helper| subcommand == Some(helper.as_bytes()))
}
