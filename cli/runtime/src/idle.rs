//! Clean-up that threads of a runtime do before they wait for work.
//!
//! Purpose: an allocator keeps what one thread allocated and another freed until the first one looks. After a crowd of
//! clients has gone, nobody would look for a long time. And most of a small agent's resident memory is code that ran
//! once: the kernel maps 64 KiB around every page that is touched, and leaves them mapped.
//! Limits: pages of the program stay in the page cache, and are mapped again when they are needed. Looks happen only when a
//! thread has woken up, so a process that sleeps for seconds may still unmap them as new work begins.

use std::cell::Cell;
use std::fs;
use std::ops::Range;
use std::time::{Duration, Instant};

use frontend::PROGRAM;
use parking_lot::Mutex;
use rustix::time::{ClockId, clock_gettime};

use crate::allocator;

/// Time between two looks of a thread at its heap: each walks through it, which takes a millisecond for a gigabyte.
const HEAP_EVERY: Duration = Duration::from_secs(10);
/// Time between two looks at the pages of the program.
const PROGRAM_EVERY: Duration = Duration::from_secs(2);
/// Time after which a process that seems idle is looked at again.
const CONFIRM_AFTER: Duration = Duration::from_millis(100);
/// A process is idle when it uses less than one part in so many of a core.
const IDLE_PARTS: u32 = 10;
/// Mapped pages of files that are left alone, in KiB: an idle agent keeps touching 13 MB of them.
const WORKING_SET_KIB: u64 = 16 << 10;

/// The last look at the program. It is one for all threads: to one that has slept for long, the beginning of a burst of work
/// would look idle.
static PROGRAM_LOOK: Mutex<Option<Look>> = Mutex::new(None);

/// A look at the processor time that the process has used.
#[derive(Clone, Copy)]
struct Look {
    at: Instant,
    used: Duration,
    activity: Activity,
}

/// What the process did before a look.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Activity {
    Busy,
    /// Next to nothing; but what woke the thread may be the beginning of much work.
    Quiet,
    /// Next to nothing, also for a moment after it was found quiet.
    Idle,
}

impl Look {
    fn next_at(self) -> Instant {
        self.at
            + match self.activity {
                Activity::Busy => PROGRAM_EVERY,
                Activity::Quiet => CONFIRM_AFTER,
                Activity::Idle => PROGRAM_EVERY.saturating_sub(CONFIRM_AFTER),
            }
    }

    fn activity_until(self, now: Instant, used: Duration) -> Activity {
        let is_busy = used.saturating_sub(self.used) >= now.duration_since(self.at) / IDLE_PARTS;
        match self.activity {
            _ if is_busy => Activity::Busy,
            Activity::Quiet => Activity::Idle,
            Activity::Busy | Activity::Idle => Activity::Quiet,
        }
    }
}

thread_local! {
    static HEAP_LOOK: Cell<Option<Instant>> = const { Cell::new(None) };
}

/// Called by the main thread before it hands over to a runtime: nobody else can give back what it has freed.
pub(crate) fn before_runtime() {
    allocator::collect_heap(true);
}

/// Called by a thread that is about to wait.
pub(crate) fn about_to_wait() {
    let now = Instant::now();
    if HEAP_LOOK.get().is_none_or(|last| now.duration_since(last) >= HEAP_EVERY) {
        HEAP_LOOK.set(Some(now));
        allocator::collect_heap(false);
    }
    if has_been_idle(now) && is_mostly_files(&fs::read_to_string("/proc/self/status").unwrap_or_default()) {
        allocator::unmap_program();
    }
}

/// Returns whether a look is due, and shows that the process is idle.
fn has_been_idle(now: Instant) -> bool {
    let Some(mut last) = PROGRAM_LOOK.try_lock() else { return false };
    if last.is_some_and(|last| now < last.next_at()) {
        return false;
    }
    let used = Duration::try_from(clock_gettime(ClockId::ProcessCPUTime)).unwrap_or_default();
    let look =
        Look { at: now, used, activity: last.map_or(Activity::Busy, |last| last.activity_until(now, used)) };
    *last = Some(look);
    look.activity == Activity::Idle
}

/// Returns whether unmapping is worth the page faults that follow. It is not for a server with a large state.
fn is_mostly_files(status: &str) -> bool {
    match (kibibytes(status.lines(), "RssFile:"), kibibytes(status.lines(), "RssAnon:")) {
        (Some(files), Some(own)) => files > WORKING_SET_KIB.max(own),
        _ => false,
    }
}

/// Returns the addresses at which the code and the constants of this program are mapped, if they are read-only and every
/// page is the file's. A debugger or a packer leaves pages that are not.
#[must_use]
pub(crate) fn program_mappings() -> Vec<Range<usize>> {
    let smaps = fs::read("/proc/self/smaps").unwrap_or_default();
    let smaps = String::from_utf8_lossy(&smaps);
    let addresses = [(program_mappings as *const ()).addr(), PROGRAM.as_ptr().addr()];
    addresses.into_iter().filter_map(|address| unchanged_mapping(&smaps, address)).collect()
}

/// Returns the mapping of `smaps` that holds `address`, if it is read-only and has no pages of its own.
fn unchanged_mapping(smaps: &str, address: usize) -> Option<Range<usize>> {
    let mut lines = smaps.lines();
    let (range, rights) =
        lines.find_map(|line| mapping(line).filter(|(range, _)| range.contains(&address)))?;
    let fields = lines.take_while(|line| mapping(line).is_none());
    let is_zero = |name: &str| kibibytes(fields.clone(), name) == Some(0);
    (!rights.contains('w') && is_zero("Anonymous:") && is_zero("Swap:")).then_some(range)
}

/// Reads addresses and rights from the first line of a mapping.
pub(crate) fn mapping(line: &str) -> Option<(Range<usize>, &str)> {
    let mut words = line.split(' ');
    let (start, end) = words.next()?.split_once('-')?;
    let (start, end) = (usize::from_str_radix(start, 16).ok()?, usize::from_str_radix(end, 16).ok()?);
    Some((start..end, words.next()?))
}

/// Reads the amount of a line such as `Swap: 12 kB`.
fn kibibytes<'a>(mut lines: impl Iterator<Item = &'a str>, name: &str) -> Option<u64> {
    lines.find_map(|line| line.strip_prefix(name))?.split_whitespace().next()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_small_process_with_much_mapped_code_unmaps_it() {
        let unmaps =
            |own: u32, files: u32| is_mostly_files(&format!("RssAnon:\t {own} kB\nRssFile:\t {files} kB\n"));
        assert!(unmaps(6_000, 38_000));
        assert!(!unmaps(6_000, 13_000), "it would be mapped again at once");
        assert!(!unmaps(500_000, 38_000), "it would make no difference");
        assert!(!is_mostly_files(""));
    }

    #[test]
    fn a_thread_that_wakes_up_does_not_repeat_the_look_of_another() {
        let later = |hours: u64| Instant::now() + Duration::from_secs(hours * 3_600);
        has_been_idle(later(1));
        has_been_idle(later(2));
        assert!(std::thread::spawn(move || has_been_idle(later(3))).join().expect("a look"));
        assert!(!has_been_idle(later(3)));
    }

    #[test]
    fn work_that_has_just_begun_is_not_taken_for_idleness() {
        let first = Look { at: Instant::now(), used: Duration::ZERO, activity: Activity::Idle };
        let (at, used) = (first.next_at(), Duration::from_millis(5));
        let second = Look { at, used, activity: first.activity_until(at, used) };
        assert_eq!(second.activity, Activity::Quiet);
        assert_eq!(second.activity_until(second.next_at(), used + CONFIRM_AFTER), Activity::Busy);
        assert_eq!(second.activity_until(second.next_at(), used), Activity::Idle);
    }

    #[test]
    fn a_mapping_that_may_differ_from_its_file_is_left_alone() {
        let entry = |range: &str, rights: &str, own: u32, swapped: u32| {
            format!("{range} {rights} 00000000 fe:00 7 /bin/a-b\nAnonymous: {own} kB\nSwap: {swapped} kB\n")
        };
        let smaps = [
            entry("1000-2000", "r-xp", 4, 0),
            entry("2000-3000", "r-xp", 0, 4),
            entry("3000-4000", "rw-p", 0, 0),
            "4000-5000 r--p 00000000 fe:00 7 /bin/a-b\n".to_owned(),
            entry("5000-a000", "r-xp", 0, 0),
        ]
        .concat();
        for address in [0x1000, 0x2000, 0x3000, 0x4000, 0xa000] {
            assert_eq!(unchanged_mapping(&smaps, address), None, "{address:x}");
        }
        assert_eq!(unchanged_mapping(&smaps, 0x5008), Some(0x5000..0xa000));
    }

    #[test]
    fn the_code_of_this_program_is_found() {
        let code = (about_to_wait as *const ()).addr();
        assert!(program_mappings().iter().any(|range| range.contains(&code)));
    }
}
