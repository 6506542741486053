//! The end of a file or a log.

/// The most bytes in which the last lines are looked for.
pub const MAX_TAIL: usize = 4 << 20;
/// Bytes that a line of a log has on average; more are asked for than are shown.
const LINE_BYTES: u64 = 256;

/// The amount of a file's end to show first.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Tail {
    Lines(u64),
    Bytes(u64),
}

impl Tail {
    /// Returns how many bytes before the end the stream must start.
    #[must_use]
    pub fn offset(self) -> u64 {
        match self {
            Tail::Lines(lines) => lines.saturating_mul(LINE_BYTES).clamp(64 << 10, MAX_TAIL as u64),
            Tail::Bytes(bytes) => bytes,
        }
    }
}

/// Returns the last lines of a text; a last line may lack its break.
#[must_use]
pub fn last_lines(text: &[u8], lines: u64) -> &[u8] {
    let end = text.len() - usize::from(text.last() == Some(&b'\n'));
    let breaks = text[..end].iter().enumerate().rev().filter(|(_, byte)| **byte == b'\n');
    let Ok(skip) = usize::try_from(lines) else { return text };
    if skip == 0 {
        return &[];
    }
    match breaks.map(|(at, _)| at).nth(skip - 1) {
        Some(at) => &text[at + 1..],
        None => text,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_last_lines_are_found_with_and_without_a_final_break() {
        assert_eq!(last_lines(b"a\nb\nc\n", 2), b"b\nc\n");
        assert_eq!(last_lines(b"a\nb\nc", 2), b"b\nc");
        assert_eq!(last_lines(b"a\n", 5), b"a\n");
        assert_eq!(last_lines(b"a\nb\n", 0), b"");
        assert_eq!(last_lines(b"", 3), b"");
    }
}
