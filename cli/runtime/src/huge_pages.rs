//! Transparent huge pages for the heap of a server that loads a large state, until it has started.
//!
//! Purpose: a fifth of that work is page faults, and one huge page saves 511 of them. They are switched off afterwards, since the
//! kernel would fill up again what the allocator gives back.
//! Limits: only on hosts that give huge pages to those who ask; on the others it is not ours to decide. Only the allocator's first
//! reservation, of a gigabyte, gets them.

use std::fs;
use std::ops::Range;

use crate::allocator;
use crate::idle::mapping;

/// A smaller snapshot is loaded quickly anyway, and pages that stay half empty would double the server's memory.
const LARGE_SNAPSHOT: u64 = 4 << 20;
const HOST_SETTING: &str = "/sys/kernel/mm/transparent_hugepage/enabled";

/// Tells the kernel whether new memory at these addresses is to come in huge pages.
type Advise = fn(&Range<usize>, bool);

/// The heap gets huge pages until this is dropped. It keeps those that it has by then.
pub struct HugePages {
    heap: Range<usize>,
    advise: Advise,
}

impl HugePages {
    /// Switches them on if a snapshot of so many bytes is worth it.
    #[must_use]
    pub fn for_snapshot(bytes: u64) -> Option<Self> {
        Self::advised_by(bytes, allocator::advise_huge_pages)
    }

    fn advised_by(bytes: u64, advise: Advise) -> Option<Self> {
        if bytes < LARGE_SNAPSHOT || !are_on_request(&fs::read_to_string(HOST_SETTING).ok()?) {
            return None;
        }
        let heap = heap()?;
        advise(&heap, true);
        Some(Self { heap, advise })
    }
}

impl Drop for HugePages {
    fn drop(&mut self) {
        (self.advise)(&self.heap, false);
    }
}

fn are_on_request(setting: &str) -> bool {
    setting.contains("[madvise]")
}

/// Returns the mapping that the allocator takes memory from.
fn heap() -> Option<Range<usize>> {
    let maps = fs::read("/proc/self/maps").ok()?;
    let on_heap = maps.as_ptr().addr();
    let maps = String::from_utf8_lossy(&maps);
    maps.lines().filter_map(mapping).map(|(range, _)| range).find(|range| range.contains(&on_heap))
}

#[cfg(test)]
mod tests {
    use parking_lot::Mutex;

    use super::*;

    #[test]
    fn only_a_host_that_waits_to_be_asked_is_asked() {
        let settings = ["always [madvise] never\n", "[always] madvise never\n", "always madvise [never]\n"];
        assert_eq!(settings.map(are_on_request), [true, false, false]);
    }

    #[test]
    fn a_large_snapshot_gets_huge_pages_for_a_while_and_a_small_one_never() {
        static ADVICE: Mutex<Vec<bool>> = Mutex::new(Vec::new());
        let advise: Advise = |heap, wanted| {
            assert!(!heap.is_empty());
            ADVICE.lock().push(wanted);
        };
        assert!(HugePages::advised_by(LARGE_SNAPSHOT - 1, advise).is_none());
        drop(HugePages::advised_by(LARGE_SNAPSHOT, advise));
        let is_asked = fs::read_to_string(HOST_SETTING).is_ok_and(|setting| are_on_request(&setting));
        assert_eq!(*ADVICE.lock(), if is_asked { vec![true, false] } else { Vec::new() });
    }
}
