//! Any text is formatted or refused, and what was formatted is still HCL. The corpus of `hcl_text` serves as its seed.

#![no_main]

use jobspec::{Format, Limits, Source, format_text};

libfuzzer_sys::fuzz_target!(|text: &str| {
    let source = |text| Source { file_name: "input.hcl".to_owned(), text, format: Format::Hcl };
    if let Ok(formatted) = format_text(source(text.to_owned()), Limits::default()) {
        assert!(format_text(source(formatted), Limits::default()).is_ok());
    }
});
