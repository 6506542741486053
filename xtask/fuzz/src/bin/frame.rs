//! Bytes are a call of a client or none, and what was read can be written and read again.
//!
//! `net/server/src/protocol.rs` replays the corpus, also as calls of servers.
#![no_main]

use libfuzzer_sys::fuzz_target;
use server::{FromServer, ToServer};

fuzz_target!(|bytes: &[u8]| {
    if let Ok(call) = msgpack::from_slice::<ToServer>(bytes) {
        let written = msgpack::to_vec(&call).expect("what was read can be written");
        msgpack::from_slice::<ToServer>(&written).expect("what was written can be read");
    }
    // An answer may be anything, too: clients trust the certificate, not the bytes.
    let _ = msgpack::from_slice::<FromServer>(bytes);
});
