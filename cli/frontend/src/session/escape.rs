//! The way out of a session whose command takes every key: `~.` at the beginning of a line.

/// Finds the letters that end a session.
///
/// ```text
/// line begins ── letter ──▶ held back ── . ──▶ the session ends
///                                     └─ letter ──▶ one letter goes on
///                                     └─ other ──▶ both go on
/// ```
#[derive(Clone, Debug)]
pub(super) struct Escape {
    letter: Option<u8>,
    line_begins: bool,
    held: bool,
}

/// The typed input that remains after escape sequences are handled.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Typed {
    /// Keys for the command.
    pub(super) keys: Vec<u8>,
    /// Whether the session is to end.
    pub(super) ends: bool,
}

impl Escape {
    pub(super) fn new(letter: Option<u8>) -> Self {
        Self { letter, line_begins: true, held: false }
    }

    pub(super) fn take(&mut self, typed: &[u8]) -> Typed {
        let Some(letter) = self.letter else { return Typed { keys: typed.to_vec(), ends: false } };
        let mut keys = Vec::with_capacity(typed.len() + 1);
        for &key in typed {
            if std::mem::take(&mut self.held) {
                match key {
                    b'.' => return Typed { keys, ends: true },
                    key if key == letter => {}
                    _ => keys.push(letter),
                }
            } else if key == letter && self.line_begins {
                self.held = true;
                continue;
            }
            keys.push(key);
            self.line_begins = matches!(key, b'\r' | b'\n');
        }
        Typed { keys, ends: false }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(pieces: &[&str]) -> (String, bool) {
        let mut escape = Escape::new(Some(b'~'));
        let mut text = String::new();
        for piece in pieces {
            let typed = escape.take(piece.as_bytes());
            text.push_str(std::str::from_utf8(&typed.keys).unwrap());
            if typed.ends {
                return (text, true);
            }
        }
        (text, false)
    }

    #[test]
    fn only_the_letter_and_a_dot_at_the_beginning_of_a_line_end_a_session() {
        assert_eq!(check(&["~."]), (String::new(), true));
        assert_eq!(check(&["ls\r", "~", "."]), ("ls\r".to_owned(), true));
        assert_eq!(check(&["ls ~.\r"]), ("ls ~.\r".to_owned(), false));
        assert_eq!(check(&["~/bin\r"]), ("~/bin\r".to_owned(), false));
        assert_eq!(check(&["~~.\r"]), ("~.\r".to_owned(), false));
        let typed = Escape::new(None).take(b"~.");
        assert_eq!((typed.keys.as_slice(), typed.ends), (&b"~."[..], false));
    }
}
