//! Bytes are an entry of the log or none, and any entry can be applied.
//!
//! `core/state/tests` replays the corpus.
#![no_main]

use libfuzzer_sys::fuzz_target;
use state::{State, codec};

fuzz_target!(|bytes: &[u8]| {
    if let Ok(entry) = codec::decode(bytes) {
        State::new().apply(1, &entry);
    }
});
