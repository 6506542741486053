//! The allocator of the process: the system's in executors and template renderers, mimalloc elsewhere.
//!
//! Purpose: mimalloc reserves an arena that costs an executor 4 MB; the system's allocator costs it 0.2 MB.
//! Limits: the choice is made by `before_main` in `cli`, before any Rust code allocates.
#![expect(unsafe_code, reason = "a global allocator cannot be written without")]

use std::alloc::{GlobalAlloc, Layout, System};
use std::ops::Range;
use std::sync::atomic::{AtomicBool, Ordering};

use mimalloc::MiMalloc;

/// Set once, by [`choose_for_executor`], before the first allocation.
static IS_EXECUTOR: AtomicBool = AtomicBool::new(false);

#[global_allocator]
static ALLOCATOR: Chosen = Chosen;

struct Chosen;

// SAFETY: every method passes its arguments on unchanged, and always to the same allocator, since the choice is made
// before the first allocation and never again.
unsafe impl GlobalAlloc for Chosen {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        // SAFETY: the caller's promises are those of the chosen allocator.
        unsafe { if is_executor() { System.alloc(layout) } else { MiMalloc.alloc(layout) } }
    }

    unsafe fn alloc_zeroed(&self, layout: Layout) -> *mut u8 {
        // SAFETY: the caller's promises are those of the chosen allocator.
        unsafe { if is_executor() { System.alloc_zeroed(layout) } else { MiMalloc.alloc_zeroed(layout) } }
    }

    unsafe fn dealloc(&self, block: *mut u8, layout: Layout) {
        // SAFETY: the block came from the same allocator; the rest is promised by the caller.
        unsafe { if is_executor() { System.dealloc(block, layout) } else { MiMalloc.dealloc(block, layout) } }
    }

    unsafe fn realloc(&self, block: *mut u8, layout: Layout, new_size: usize) -> *mut u8 {
        // SAFETY: the block came from the same allocator; the rest is promised by the caller.
        unsafe {
            if is_executor() {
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

/// Unmaps the pages of the program's code and constants; the kernel maps again those that are used.
pub(crate) fn unmap_program() {
    for range in crate::idle::program_mappings() {
        let start = std::ptr::without_provenance_mut::<libc::c_void>(range.start);
        // SAFETY: the mapping lasts as long as the process, is read-only and has no page that differs from the file, so
        // that every address reads the same afterwards. When the call fails, the pages stay.
        unsafe { libc::madvise(start, range.len(), libc::MADV_DONTNEED) };
    }
}

/// Tells the kernel whether new memory in `range` is to come in huge pages.
pub(crate) fn advise_huge_pages(range: &Range<usize>, wanted: bool) {
    let start = std::ptr::without_provenance_mut::<libc::c_void>(range.start);
    let advice = if wanted { libc::MADV_HUGEPAGE } else { libc::MADV_NOHUGEPAGE };
    // SAFETY: neither advice changes what any address reads as. When the call fails, the pages stay as they are.
    unsafe { libc::madvise(start, range.len(), advice) };
}

fn is_executor() -> bool {
    IS_EXECUTOR.load(Ordering::Relaxed)
}

/// Chooses the system's allocator. Nothing may have been allocated yet.
pub fn choose_for_executor() {
    IS_EXECUTOR.store(true, Ordering::Relaxed);
}
