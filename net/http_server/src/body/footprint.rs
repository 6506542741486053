//! Estimate of the memory that a JSON text takes once it is decoded.
//!
//! Three bytes of JSON can become a task of several kilobytes, so the length of a body says little. The weights cover the
//! tree and the documents that handlers make of it.
//! Limits: one pass that allocates nothing and checks no syntax.

/// Copies of the strings: in the tree, the document and the entry of the log.
const TEXT_COPIES: usize = 3;
/// Bytes for each member of an object or element of a list.
const VALUE_BYTES: usize = 192;
/// Further bytes for an object or list, which starts with room for several values.
const COLLECTION_BYTES: usize = 256;
/// Further bytes for an object or `null` in a list, which may become a group or task with all its defaults.
const RECORD_BYTES: usize = 2_048;
/// Records that count; decoding a document stops at about this many.
const MAX_RECORDS: usize = 32_000;
/// Deepest nesting that serde_json reads.
const MAX_DEPTH: usize = 127;

/// A JSON text that is too expensive to decode.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum JsonLimitError {
    #[error("the JSON is nested more than {MAX_DEPTH} levels deep")]
    Depth,
    #[error("the JSON has too many values: decoding it would take more than {} MiB of memory", .0 >> 20)]
    Memory(usize),
}

/// Returns the estimate for the first value of a text, in bytes, unless it exceeds `limit`.
pub(super) fn footprint(text: &[u8], limit: usize) -> Result<usize, JsonLimitError> {
    let mut total = text.len().saturating_mul(TEXT_COPIES);
    let mut is_list = [false; MAX_DEPTH + 1];
    let (mut depth, mut records) = (0, 0);
    let mut bytes = text.iter();

    while let Some(&byte) = bytes.next() {
        if is_list[depth] && matches!(byte, b'{' | b'n') && records < MAX_RECORDS {
            records += 1;
            total += RECORD_BYTES;
        }
        match byte {
            b'"' => skip_string(&mut bytes),
            b',' => total += VALUE_BYTES,
            b'[' | b'{' => {
                depth += 1;
                *is_list.get_mut(depth).ok_or(JsonLimitError::Depth)? = byte == b'[';
                total += COLLECTION_BYTES + VALUE_BYTES;
            }
            b']' | b'}' if depth <= 1 => break,
            b']' | b'}' => depth -= 1,
            _ => {}
        }
        if total > limit {
            return Err(JsonLimitError::Memory(limit));
        }
    }
    Ok(total.min(limit))
}

fn skip_string(bytes: &mut std::slice::Iter<'_, u8>) {
    while let Some(byte) = bytes.next() {
        match byte {
            b'"' => return,
            b'\\' => _ = bytes.next(),
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn punctuation_counts_outside_of_strings_only() {
        let lists = "[[0]],".repeat(10_000);
        let measure = |text: String| footprint(text.as_bytes(), 1 << 20);

        assert!(measure(format!(r#"["\"{lists}"]"#)).is_ok());
        assert_eq!(measure(format!(r#"["\\",{lists}0]"#)), Err(JsonLimitError::Memory(1 << 20)));
    }

    #[test]
    fn the_deepest_nesting_is_that_of_the_decoder() {
        for depth in [MAX_DEPTH, MAX_DEPTH + 1] {
            let text = "[".repeat(depth) + &"]".repeat(depth);
            let decoded = serde_json::from_str::<serde_json::Value>(&text);

            assert_eq!(footprint(text.as_bytes(), 1 << 20).is_ok(), decoded.is_ok(), "{depth}");
        }
    }
}
