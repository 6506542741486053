//! Polling for what another process brings about.

use std::time::{Duration, Instant};

const FIRST_PAUSE: Duration = Duration::from_millis(2);
const LONGEST_PAUSE: Duration = Duration::from_millis(40);
/// Long enough for a local process on a busy machine.
const DEFAULT_TIMEOUT: Duration = Duration::from_secs(20);

/// Polls until there is a value, and returns it.
///
/// # Panics
/// If there is none within `timeout`.
#[track_caller]
pub fn eventually<T>(timeout: Duration, poll: impl FnMut() -> Option<T>) -> T {
    let Some(value) = poll_until(timeout, poll) else { panic!("timed out after {timeout:?}") };
    value
}

/// Polls until a condition holds.
///
/// # Panics
/// If it does not hold within 20 seconds.
#[track_caller]
pub fn wait_for(what: &str, mut holds: impl FnMut() -> bool) {
    let held = poll_until(DEFAULT_TIMEOUT, || holds().then_some(()));
    assert!(held.is_some(), "timed out waiting for: {what}");
}

fn poll_until<T>(timeout: Duration, mut poll: impl FnMut() -> Option<T>) -> Option<T> {
    let deadline = Instant::now() + timeout;
    let mut pause = FIRST_PAUSE;
    loop {
        let value = poll();
        if value.is_some() || Instant::now() >= deadline {
            return value;
        }

        std::thread::sleep(pause);
        pause = LONGEST_PAUSE.min(pause * 2);
    }
}
