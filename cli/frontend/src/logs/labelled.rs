//! Labelled lines, so that several logs can share a terminal.
//!
//! Limits: a line is broken after [`MAX_LINE`] bytes.

/// Longest line that is held back until its end arrives.
const MAX_LINE: usize = 64 << 10;

/// Turns the chunks of one log into whole lines that begin with a label.
pub(super) struct Labelled<'a> {
    label: &'a str,
    line: Vec<u8>,
}

impl<'a> Labelled<'a> {
    pub(super) const fn new(label: &'a str) -> Self {
        Self { label, line: Vec::new() }
    }

    /// Returns the lines that a chunk completes.
    pub(super) fn push(&mut self, chunk: &[u8]) -> Vec<u8> {
        let mut lines = Vec::new();
        for &byte in chunk {
            self.line.push(byte);
            if byte == b'\n' || self.line.len() >= MAX_LINE {
                lines.extend(self.flush());
            }
        }
        lines
    }

    /// Ends and returns the line that has begun, if any.
    pub(super) fn flush(&mut self) -> Vec<u8> {
        let line = std::mem::take(&mut self.line);
        if line.is_empty() {
            return line;
        }
        [self.label.as_bytes(), b" | ", line.strip_suffix(b"\n").unwrap_or(&line), b"\n"].concat()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_whole_lines_come_out_and_none_is_endless() {
        let mut log = Labelled::new("a");
        assert_eq!(log.push(b"one\n\ntw"), b"a | one\na | \n");
        assert_eq!(log.push(b"o"), b"");
        assert_eq!(log.flush(), b"a | two\n");
        assert_eq!(log.push(&vec![b'x'; MAX_LINE + 1]).len(), MAX_LINE + 5);
    }
}
