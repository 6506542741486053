//! Escaping of control characters. Names and descriptions come from other people, and must not drive the reader's terminal.

const CSI: &str = "\u{1b}[";

/// Writes control characters as escapes, such as `\u{1b}`, except for tabs and line endings.
pub(crate) fn escape_controls(text: &str) -> String {
    escape(text, |_| false)
}

/// Like [`escape_controls`], but keeps the colours that commands use. None of those can hide text.
pub(crate) fn escape_all_but_colours(text: &str) -> String {
    escape(text, starts_with_colour)
}

fn escape(text: &str, is_allowed: fn(&str) -> bool) -> String {
    let mut escaped = String::with_capacity(text.len());
    for (position, character) in text.char_indices() {
        let rest = &text[position..];
        if !character.is_control()
            || rest.starts_with(['\n', '\t'])
            || rest.starts_with("\r\n")
            || is_allowed(rest)
        {
            escaped.push(character);
        } else {
            escaped.extend(character.escape_default());
        }
    }
    escaped
}

fn starts_with_colour(text: &str) -> bool {
    let code = text.strip_prefix(CSI).map(str::as_bytes);
    matches!(code, Some([b'0' | b'1', b'm', ..] | [b'3' | b'9', b'1'..=b'6', b'm', ..]))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::format::{KeyValue, Table};

    #[test]
    fn no_cell_or_value_moves_the_cursor() {
        let (name, shown) = ("a\u{1b}[1A\u{9b}2K\rü", r"a\u{1b}[1A\u{9b}2K\rü");
        let mut table = Table::new(&["ID"]);
        table.row([name]);

        assert_eq!(table.render(), format!("ID\n{shown}"));
        assert_eq!(KeyValue::new().add(name, name).render(), format!("{shown} = {shown}"));
    }

    #[test]
    fn colours_and_line_endings_stay_but_concealment_does_not() {
        let coloured = "\u{1b}[1m\u{1b}[91merror\u{1b}[0m\r\n\tnext\n";
        assert_eq!(escape_all_but_colours(coloured), coloured);
        assert_eq!(
            escape_all_but_colours("\u{1b}[8m\u{1b}[30m\u{1b}[1;8m"),
            r"\u{1b}[8m\u{1b}[30m\u{1b}[1;8m"
        );
    }
}
