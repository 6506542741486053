//! The runtime of commands that serve.

use std::cell::Cell;
use std::time::{Duration, Instant};

use frontend::CommandError;
use rustix::process::{Resource, getrlimit};

/// Descriptors for which an agent has room from its start: those of a thousand tasks, in 33 kB of the kernel's memory.
const DESCRIPTORS: u64 = 4_096;
/// Time between two collections of a thread's heap, each of which takes a millisecond for a gigabyte.
const COLLECT_INTERVAL: Duration = Duration::from_secs(10);

thread_local! {
    static LAST_COLLECTION: Cell<Option<Instant>> = const { Cell::new(None) };
}

/// A runtime with a thread for each core.
///
/// # Errors
/// The system gives no threads.
pub(crate) fn many_threads() -> Result<tokio::runtime::Runtime, CommandError> {
    // No other thread can give back what this one has freed.
    collect_heap(true);
    executor::link::raise_file_limit();
    make_room_for_descriptors();
    tokio::runtime::Builder::new_multi_thread()
        .enable_all()
        .on_thread_park(collect_heap_if_due)
        .build()
        .map_err(|error| CommandError::failed(format!("Error starting the runtime: {error}")))
}

#[expect(unsafe_code, reason = "the crate has no binding for it")]
unsafe extern "C" {
    /// Part of mimalloc, which the global allocator links.
    safe fn mi_collect(force: bool);
}

/// Gives memory back that the calling thread's heap holds and nobody uses. mimalloc does so by itself only with what a
/// thread both allocates and frees.
fn collect_heap(at_once: bool) {
    mi_collect(at_once);
}

/// mimalloc keeps what one thread allocated and another freed until the first one collects it: 170 MB after ten thousand
/// connections have closed.
fn collect_heap_if_due() {
    if LAST_COLLECTION.get().is_none_or(|last| last.elapsed() >= COLLECT_INTERVAL) {
        LAST_COLLECTION.set(Some(Instant::now()));
        collect_heap(false);
    }
}

/// Grows the kernel's table of descriptors while that is free. Once threads share it, each doubling from 64 on makes all
/// who open something wait some 15 ms.
fn make_room_for_descriptors() {
    let room = getrlimit(Resource::Nofile).current.map_or(DESCRIPTORS, |limit| limit.min(DESCRIPTORS));
    if let Ok(last) = i32::try_from(room.saturating_sub(1)) {
        // The table never shrinks. After a failure it grows when it has to.
        drop(rustix::io::fcntl_dupfd_cloexec(std::io::stderr(), last));
    }
}

#[cfg(test)]
mod tests {
    use rustix::process::{Rlimit, setrlimit};

    use super::*;

    #[test]
    fn an_agent_begins_with_room_for_the_descriptors_of_many_tasks() {
        let hard = getrlimit(Resource::Nofile).maximum;
        setrlimit(Resource::Nofile, Rlimit { current: hard.map(|hard| hard - 1), maximum: hard }).unwrap();
        drop(many_threads());
        assert_eq!(getrlimit(Resource::Nofile).current, hard);
        let status = std::fs::read_to_string("/proc/self/status").unwrap();
        let room = status.lines().find_map(|line| line.strip_prefix("FDSize:")).unwrap();
        assert!(room.trim().parse::<u64>().unwrap() >= 1_024, "{room}");
    }
}
