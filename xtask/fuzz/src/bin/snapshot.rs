//! Bytes are a whole state or none, and what was read can be written.
//!
//! `core/state/tests` replays the corpus.
#![no_main]

use libfuzzer_sys::fuzz_target;
use state::State;

fuzz_target!(|bytes: &[u8]| {
    if let Ok(state) = State::read_snapshot(&mut &*bytes) {
        let mut written = Vec::new();
        state.write_snapshot(&mut written).expect("what was read can be written");
    }
});
