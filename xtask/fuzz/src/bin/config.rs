//! Any text is a configuration or an error with its place; what is accepted can be checked and shown.
//!
//! `net/agent_config/src/load.rs` replays the corpus.
#![no_main]

use std::path::Path;

use agent_config::{AgentConfig, apply};
use libfuzzer_sys::fuzz_target;

fuzz_target!(|text: &str| {
    let mut config = AgentConfig::default();
    if apply(Path::new("agent.hcl"), text, &mut config).is_ok() {
        let _ = config.check();
        let _ = config.to_json(false);
    }
});
