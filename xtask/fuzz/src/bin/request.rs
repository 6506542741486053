//! Any bytes are read or refused as the body, the query and the path of a request.
#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    let _ = http_server::body::json(bytes);
    if let Ok(text) = str::from_utf8(bytes) {
        let _ = http_server::Query::parse(text);
        let _ = http_server::route::clean(text);
    }
});
