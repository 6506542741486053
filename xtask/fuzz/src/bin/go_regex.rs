//! Any pattern is translated without a panic, and grows by a bounded factor.

#![no_main]

libfuzzer_sys::fuzz_target!(|pattern: &str| {
    assert!(text::translate_go_regex(pattern).len() <= 32 * pattern.len());
});
