//! Media type of a file, by its first bytes.
//!
//! Limits: the few kinds that people look at in a browser; everything else is text or bytes.

/// Bytes that are looked at.
pub(crate) const LOOKED_AT: usize = 512;
const TEXT: &str = "text/plain; charset=utf-8";
const BYTES: &str = "application/octet-stream";

/// The magic bytes of some file types.
const MAGIC: [(&[u8], &str); 9] = [
    (b"\x89PNG\r\n\x1a\n", "image/png"),
    (b"\xff\xd8\xff", "image/jpeg"),
    (b"GIF87a", "image/gif"),
    (b"GIF89a", "image/gif"),
    (b"%PDF-", "application/pdf"),
    (b"\x1f\x8b\x08", "application/x-gzip"),
    (b"PK\x03\x04", "application/zip"),
    (b"<?xml", "text/xml; charset=utf-8"),
    (b"%!PS-Adobe-", "application/postscript"),
];
/// The prefixes that mark an HTML page, ignoring leading whitespace and case.
const PAGES: [&str; 7] = ["<!doctype html", "<html", "<head", "<body", "<script", "<title", "<!--"];

/// Returns the media type of what begins with these bytes.
pub(crate) fn media_type(beginning: &[u8]) -> &'static str {
    let beginning = &beginning[..beginning.len().min(LOOKED_AT)];
    let text = beginning.trim_ascii_start();
    let is_page =
        |tag: &&str| text.get(..tag.len()).is_some_and(|start| start.eq_ignore_ascii_case(tag.as_bytes()));
    if PAGES.iter().any(is_page) {
        return "text/html; charset=utf-8";
    }
    if let Some((_, kind)) = MAGIC.iter().find(|(magic, _)| beginning.starts_with(magic)) {
        return kind;
    }
    let is_binary = |byte: &u8| matches!(byte, 0..=8 | 11 | 14..=26 | 28..=31);
    if beginning.iter().any(is_binary) { BYTES } else { TEXT }
}

/// Returns the type under which a file of a task is shown: a browser must not run what a task wrote.
pub(crate) fn harmless(kind: &'static str) -> &'static str {
    match kind {
        "text/html; charset=utf-8" | "text/xml; charset=utf-8" | "application/pdf" => TEXT,
        other => other,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_is_known_by_how_it_begins() {
        for (beginning, kind) in [
            (&b"hello from 2\n"[..], TEXT),
            (b"", TEXT),
            (b"\n <!DOCTYPE html><p>", "text/html; charset=utf-8"),
            (b"\x89PNG\r\n\x1a\n\0\0", "image/png"),
            (b"\x7fELF\x02\x01\x01\0", BYTES),
            ("grün".as_bytes(), TEXT),
        ] {
            assert_eq!(media_type(beginning), kind, "{beginning:?}");
        }
        assert_eq!(harmless(media_type(b"<HTML>")), TEXT);
        assert_eq!(harmless("image/png"), "image/png");
    }
}
