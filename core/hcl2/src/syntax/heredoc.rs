//! Brings heredocs into the form that hcl-edit reads as HCL does, without moving anything else.
//!
//! A heredoc ends at a line that holds nothing but its marker. hcl-edit is content with a line that begins with the
//! marker, such as `EOT;` or `EOT > file`. There, a marker of the same length stands in, so that places stay right.
//! Blanks after the opening marker, which editors leave behind, go in front of it. An empty heredoc becomes `""`, since hcl-edit
//! first takes a marker on the first line for text.
//!
//! Limits: markers of one byte have few substitutes; a heredoc that uses all of them stays as it is.

use std::borrow::Cow;

use crate::format::{Heredoc, Production, heredocs};

/// Letters that substitutes are made of.
const LETTERS: &[u8] = b"QXZJKVWYUHBGPFCMRDLNISTAOE";

/// Returns the text with heredocs that hcl-edit reads; it is as long as before.
pub(super) fn settle_heredocs(text: &str, production: Production) -> Cow<'_, str> {
    if !text.contains("<<") {
        return Cow::Borrowed(text);
    }
    let mut settled = Cow::Borrowed(text);
    for heredoc in heredocs(text, production) {
        if heredoc.content.is_empty() {
            let whole = heredoc.marker.start - signs(text, &heredoc).len()..heredoc.end_marker.end;
            settled.to_mut().replace_range(whole.clone(), &format!("\"\"{}", " ".repeat(whole.len() - 2)));
            continue;
        }
        let name = &text[heredoc.marker.clone()];
        let other = substitute(&text[heredoc.content.clone()], name);
        let blanks =
            text[heredoc.marker.end..].bytes().take_while(|byte| matches!(byte, b' ' | b'\t')).count();
        if other.is_none() && blanks == 0 {
            continue;
        }
        let name = other.unwrap_or_else(|| name.to_owned());
        replace(settled.to_mut(), text, &heredoc, &name, blanks);
    }
    settled
}

fn signs(text: &str, heredoc: &Heredoc) -> &'static str {
    if text[..heredoc.marker.start].ends_with('-') { "<<-" } else { "<<" }
}

/// Writes both markers of a heredoc anew, the first behind its `blanks`.
fn replace(settled: &mut String, text: &str, heredoc: &Heredoc, name: &str, blanks: usize) {
    let signs = signs(text, heredoc);
    let opening = heredoc.marker.start - signs.len()..heredoc.marker.end + blanks;
    let written = format!("{}{signs}{name}", " ".repeat(blanks));
    debug_assert_eq!((opening.len(), heredoc.end_marker.len()), (written.len(), name.len()), "places stay");
    settled.replace_range(opening, &written);
    settled.replace_range(heredoc.end_marker.clone(), name);
}

/// Returns another marker where a line of the content begins with this one: a letter as often as no line has it.
fn substitute(content: &str, marker: &str) -> Option<String> {
    if !content.lines().any(|line| line.trim_start_matches([' ', '\t']).starts_with(marker)) {
        return None;
    }
    let begins = |letter: u8| {
        content.lines().any(|line| {
            let line = line.trim_start().as_bytes();
            line.len() >= marker.len() && line.iter().take(marker.len()).all(|&byte| byte == letter)
        })
    };
    let letter = LETTERS.iter().copied().find(|&letter| !begins(letter))?;
    Some(char::from(letter).to_string().repeat(marker.len()))
}
