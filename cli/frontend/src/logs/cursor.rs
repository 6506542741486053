//! The position of a reader in a rotated log, by which a new connection continues a broken one.
//!
//! A new stream overlaps with the old one by at least a byte. If that byte does not come, its file has been removed.

use api::LogPosition;

/// The end of the output that has been read.
#[derive(Debug, Default)]
pub(super) struct Cursor {
    position: Option<LogPosition>,
    /// Whether the stream has yet to reach `position`.
    is_catching_up: bool,
}

/// The new part of a frame.
pub(super) struct Unread<'a> {
    pub(super) bytes: &'a [u8],
    /// Whether output before it may have been lost to rotation.
    pub(super) follows_gap: bool,
}

impl Cursor {
    /// Prepares for a new stream, and returns where that must start at the latest.
    pub(super) fn rewind(&mut self) -> Option<LogPosition> {
        self.is_catching_up = self.position.is_some();
        self.position.map(|position| LogPosition { offset: position.offset.saturating_sub(1), ..position })
    }

    /// Moves past a frame that ends at `end`.
    pub(super) fn advance<'a>(&mut self, bytes: &'a [u8], end: Option<LogPosition>) -> Unread<'a> {
        let Some((position, end)) = self.position.zip(end) else {
            self.position = end;
            return Unread { bytes, follows_gap: false };
        };
        if self.is_catching_up && end < position {
            return Unread { bytes: &[], follows_gap: false };
        }

        self.position = Some(end);
        if !std::mem::take(&mut self.is_catching_up) {
            return Unread { bytes, follows_gap: end.file.saturating_sub(position.file) > 1 };
        }
        if end.file > position.file {
            return Unread { bytes, follows_gap: true };
        }

        let new_bytes = usize::try_from(end.offset - position.offset).unwrap_or(usize::MAX);
        Unread {
            bytes: &bytes[bytes.len().saturating_sub(new_bytes)..],
            follows_gap: new_bytes > bytes.len(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Reads frames after a stream that broke behind `abc` in file 1. A `?` marks a gap.
    fn resume(frames: &[(&str, u64, u64)]) -> String {
        let mut cursor = Cursor::default();
        cursor.advance(b"abc", Some(LogPosition { file: 1, offset: 3 }));
        assert_eq!(cursor.rewind(), Some(LogPosition { file: 1, offset: 2 }));

        let mut output = String::new();
        for &(text, file, offset) in frames {
            let unread = cursor.advance(text.as_bytes(), Some(LogPosition { file, offset }));
            output += if unread.follows_gap { "?" } else { "" };
            output += &String::from_utf8_lossy(unread.bytes);
        }
        output
    }

    #[test]
    fn nothing_is_repeated_wherever_the_new_stream_starts() {
        assert_eq!(resume(&[("cde", 1, 5), ("f", 2, 1)]), "def");
        assert_eq!(resume(&[("c", 1, 3), ("def", 2, 3)]), "def");
        assert_eq!(resume(&[("older", 0, 5), ("a", 1, 1), ("bcdef", 1, 6)]), "def");
    }

    #[test]
    fn output_that_was_rotated_away_is_noticed() {
        assert_eq!(resume(&[("x", 2, 1)]), "?x");
        assert_eq!(resume(&[("x", 1, 9)]), "?x");
        assert_eq!(resume(&[("cd", 1, 4), ("x", 3, 1)]), "d?x");
    }
}
