//! Word splitting and quoting for bash, which leaves both to the completer.
//!
//! Readline breaks words at `=` and `:`, replaces only the last piece, and inserts a candidate as it is.

/// A command line up to the cursor.
pub(super) struct BashLine {
    /// The words without their quotes. The last one is being completed.
    pub(super) words: Vec<String>,
    /// The start of the last word, which readline leaves in place.
    kept: String,
    /// Whether the replacement goes inside quotes.
    is_quoted: bool,
}

impl BashLine {
    /// Parses the line and the piece at its end that readline will replace.
    pub(super) fn parse(args: &[String]) -> Option<BashLine> {
        let [line, piece] = args else { return None };
        let (words, _) = split(line)?;
        let (mut head, is_quoted) = split(line.strip_suffix(piece.as_str())?)?;
        Some(BashLine { words, kept: head.pop()?, is_quoted })
    }

    /// Returns the text that turns the last word into `value`, unless that cannot be quoted safely.
    pub(super) fn replacement(&self, value: &str) -> Option<String> {
        let rest = value.strip_prefix(&self.kept)?;
        if self.is_quoted {
            return (!rest.contains(['\'', '"', '\\', '$', '`', '!'])).then(|| rest.to_owned());
        }

        // Unlike quotes, backslashes keep the common prefix of several candidates usable.
        let mut escaped = String::new();
        for c in rest.chars() {
            if c.is_ascii() && !c.is_ascii_alphanumeric() && !"-_./:=@,+%".contains(c) {
                escaped.push('\\');
            }
            escaped.push(c);
        }
        Some(escaped)
    }
}

/// Splits an unfinished line into words, and tells whether it ends inside quotes.
fn split(line: &str) -> Option<(Vec<String>, bool)> {
    ["", "'", "\""].into_iter().find_map(|quote| {
        // A placeholder makes sure that there is a last word, even after a space.
        let mut words = shlex::split(&format!("{line}_{quote}"))?;
        words.last_mut()?.pop();
        Some((words, !quote.is_empty()))
    })
}
