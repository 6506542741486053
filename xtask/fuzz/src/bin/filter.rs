//! Any text is a filter or an error, and any filter can be evaluated.
#![no_main]

use http_server::filter::Filter;

libfuzzer_sys::fuzz_target!(|text: &str| {
    if let Ok(filter) = Filter::parse(text) {
        let job = br#"{"ID": "web", "Stop": false, "Meta": {"a": "b"}, "Tags": null, "Groups": [{"N": 1}, {"N": 0.5}]}"#;
        let _ = filter.matches(&http_server::body::json(job).expect("it is JSON"));
    }
});
