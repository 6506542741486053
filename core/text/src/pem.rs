//! PEM texts as editors save them.

/// Returns a PEM text without byte-order marks, which hide a BEGIN line from parsers. A bundle can have one for each file in it.
#[must_use]
pub fn clean_pem(pem: &str) -> Vec<u8> {
    pem.replace('\u{feff}', "").into_bytes()
}
