//! Mistakes that people often make: what stands where the parser gave up, and what to write instead.
//!
//! Limits: looks at the surroundings of one place; whatever is not known here, `explain.rs` words as the parser does.

use std::ops::Range;

use hcl_edit::parser::parse_expr;

use super::split::{Scan, TokenKind, skip_template};
use crate::format::{KeyComparisons, Production, find_excess};

/// The position at which the parser gave up, and its message.
pub(super) struct ParseFailure<'a> {
    pub(super) text: &'a str,
    pub(super) at: usize,
    pub(super) message: &'a str,
    pub(super) scan: &'a Scan,
}

/// A known mistake.
pub(super) struct Mistake {
    pub(super) range: Range<usize>,
    pub(super) summary: &'static str,
    pub(super) detail: String,
    pub(super) help: String,
}

/// The advice for a text that is not a valid template.
const ESCAPE: &str =
    "write `$${` instead of `${` for text that somebody else reads, such as a shell; `%%{` for `%{`";

/// Returns the mistake at a place, if it is one of those that are known.
pub(super) fn mistake(place: &ParseFailure<'_>) -> Option<Mistake> {
    character(place)
        .or_else(|| invisible(place))
        .or_else(|| template(place))
        .or_else(|| name(place))
        .or_else(|| separator(place))
        .or_else(|| escape(place))
        .or_else(|| header(place))
}

impl<'a> ParseFailure<'a> {
    fn rest(&self) -> &'a str {
        &self.text[self.at..]
    }

    fn before(&self) -> &'a str {
        &self.text[..self.at]
    }

    /// The next character.
    fn next(&self) -> Option<char> {
        self.rest().chars().next()
    }

    /// Says whether nothing but blanks stands before the place on its line, or the line's block opens there.
    fn starts_item(&self) -> bool {
        let line = self.before().rsplit('\n').next().unwrap_or("").trim_end();
        line.is_empty() || line.ends_with('{')
    }

    /// Returns a mistake that marks the next `bytes` bytes.
    fn mark(
        &self,
        bytes: usize,
        summary: &'static str,
        detail: impl Into<String>,
        help: impl Into<String>,
    ) -> Mistake {
        Mistake { range: self.at..self.at + bytes, summary, detail: detail.into(), help: help.into() }
    }

    /// Returns the type of the block that the place is in.
    fn block(&self) -> Option<&'a str> {
        let before = self.scan.tokens.iter().take_while(|token| token.range.start < self.at);
        let (mut open, mut line_start) = (Vec::new(), None);
        for token in before {
            match token.kind {
                TokenKind::Open => open.push(line_start.take()),
                TokenKind::Close => {
                    open.pop();
                }
                TokenKind::Newline => line_start = None,
                TokenKind::Word => line_start = line_start.or(Some(&self.text[token.range.clone()])),
                TokenKind::Text | TokenKind::Other(_) => {}
            }
        }
        open.pop().flatten()
    }

    /// Says how to write a name that only a map can have.
    fn as_entry(&self, name: &str) -> String {
        match self.block() {
            Some(block @ ("env" | "meta")) => {
                format!("write {block} = {{ \"{name}\" = … }}: the names of a map take quotes")
            }
            Some(_) | None => format!("names like this one stand in maps only: name = {{ \"{name}\" = … }}"),
        }
    }
}

/// Characters that no HCL has outside of texts.
fn character(place: &ParseFailure<'_>) -> Option<Mistake> {
    let next = place.next()?;
    let (detail, help) = match next {
        '\'' => (
            "Single quotes are not valid. Use double quotes (\") to enclose strings.",
            "write \"…\" instead of '…'",
        ),
        '“' | '”' | '„' | '‘' | '’' => (
            "Curly quotes are not valid. Use straight double quotes (\") to enclose strings.",
            "write \"…\"; some editors and web pages replace the quotes",
        ),
        ';' => (
            "The \";\" character is not valid. Use newlines to separate arguments and blocks, and commas to separate \
             items in collection values.",
            "put each argument on a line of its own",
        ),
        _ => return None,
    };
    Some(place.mark(next.len_utf8(), "Invalid character", detail, help))
}

/// Characters that look like a space, a line break or nothing.
fn invisible(place: &ParseFailure<'_>) -> Option<Mistake> {
    let next = place.next()?;
    let help = match next {
        '\r' if !place.rest().starts_with("\r\n") => "save the file with LF line endings",
        '\u{ad}' | '\u{200b}'..='\u{200f}' | '\u{2060}' | '\u{feff}' => "delete it, or retype the line",
        _ if next.is_whitespace() && !next.is_ascii() => "replace it with an ordinary space",
        _ => return None,
    };
    let detail = format!("The invisible character U+{:04X} is not valid here.", u32::from(next));
    Some(place.mark(next.len_utf8(), "Invalid character", detail, help))
}

/// Text for a shell or another program that is taken for a template.
fn template(place: &ParseFailure<'_>) -> Option<Mistake> {
    // A directive that is none is noticed where another one should end, or where its argument begins.
    if place.message.contains("`endif`") || place.message.contains("`endfor`") {
        return foreign_sequence(place, place.before().rfind("%{").unwrap_or(place.at));
    }
    let in_line = place.message.contains("invalid block body") && place.next().is_some_and(is_name_part);
    if place.message.contains("heredoc end delimiter")
        || (in_line && place.rest().lines().next().is_some_and(|line| line.contains("%{")))
    {
        return foreign_sequence(place, place.at);
    }
    let ends = place.message == "expected `}`" || place.message.starts_with("invalid expression");
    let start = place.before().rfind("${").filter(|_| ends)?;
    let inside = !place.text[start..place.at].contains(['}', '\n', '"']);
    let next = place.next().filter(|next| inside && !matches!(next, '\n' | '"'))?;
    let detail = format!("A template sequence holds an expression, and \"{next}\" cannot stand here in one.");
    Some(place.mark(next.len_utf8(), "Extra characters after interpolation expression", detail, ESCAPE))
}

/// The first sequence after a place that is no template.
fn foreign_sequence(place: &ParseFailure<'_>, from: usize) -> Option<Mistake> {
    /// Sequences that are looked at.
    const MOST_SEQUENCES: usize = 1_000;
    let (mut at, mut seen) = (from, 0);
    let spent = KeyComparisons::default();
    while let Some(found) = place.text[at..].find(['$', '%']).filter(|_| seen < MOST_SEQUENCES) {
        let start = at + found;
        let rest = &place.text[start..];
        if rest.starts_with("$${") || rest.starts_with("%%{") {
            at = start + 3;
            continue;
        }
        if !rest[1..].starts_with('{') {
            at = start + 1;
            continue;
        }
        seen += 1;
        let (Ok(end) | Err(end)) = skip_template(place.text.as_bytes(), start + 2, 1);
        let inner = place.text.get(start + 2..end.saturating_sub(1)).unwrap_or("");
        let inner = inner.trim_matches('~').trim();
        let is_template = if rest.starts_with('%') {
            ["if ", "for ", "else", "endif", "endfor"].iter().any(|word| inner.starts_with(word))
        } else {
            // What is too costly to parse is not blamed.
            find_excess(inner, Production::Expression, &spent).is_some() || parse_expr(inner).is_ok()
        };
        if !is_template {
            let detail = format!(
                "\"{}…\" opens a template sequence, and what follows is not a valid one.",
                &rest[..2]
            );
            let range = start..start + 2;
            return Some(Mistake {
                range,
                summary: "Invalid template sequence",
                detail,
                help: ESCAPE.to_owned(),
            });
        }
        at = end.max(start + 2);
    }
    None
}

/// Names of arguments that are none.
fn name(place: &ParseFailure<'_>) -> Option<Mistake> {
    let rest = place.rest();
    let line = rest.lines().next().unwrap_or("");
    let before = place.before().trim_end_matches([' ', '\t']);
    let word = before.rsplit([' ', '\t', '\n', '{']).next().unwrap_or("");
    let is_word = !word.is_empty() && word.chars().all(is_name_part);
    match place.next()? {
        '"' if place.starts_item() => {
            let (quoted, after) = line[1..].split_once('"')?;
            let is_name = quoted.starts_with(|first: char| first.is_ascii_alphabetic() || first == '_')
                && quoted.chars().all(is_name_part);
            after.trim_start().strip_prefix('=')?;
            let help =
                if is_name { format!("write {quoted} without the quotes") } else { place.as_entry(quoted) };
            let bytes = quoted.len() + 2;
            Some(place.mark(bytes, "Invalid argument name", "Argument names must not be quoted.", help))
        }
        '0'..='9' if place.starts_item() => {
            let written: String =
                line.chars().take_while(|&part| is_name_part(part) || part == '.').collect();
            let detail = "The name of an argument begins with a letter.";
            Some(place.mark(written.len(), "Invalid argument name", detail, place.as_entry(&written)))
        }
        '.' if is_word && place.message.contains("invalid structure") => {
            let tail: String = line.chars().take_while(|&part| is_name_part(part) || part == '.').collect();
            let help = place.as_entry(&format!("{word}{tail}"));
            Some(place.mark(1, "Invalid argument name", "The name of an argument has no dots.", help))
        }
        ':' if is_word && place.message.contains("invalid structure") => {
            let help = format!("write {word} = …");
            Some(place.mark(
                1,
                "Invalid argument definition",
                "An equals sign stands between name and value.",
                help,
            ))
        }
        _ => None,
    }
}

fn is_name_part(char: char) -> bool {
    char.is_alphanumeric() || matches!(char, '_' | '-')
}

/// Commas and line breaks that are missing or too many.
fn separator(place: &ParseFailure<'_>) -> Option<Mistake> {
    let ends_argument =
        place.message.starts_with("expected newline or eof") || place.message.contains("invalid block body");
    if place.next() == Some(',') && ends_argument {
        let detail = "Argument definitions must be separated by newlines, not commas. An argument definition must end \
                      with a newline.";
        return Some(place.mark(1, "Unexpected comma after argument", detail, "remove the comma"));
    }
    let after_text = place.before().ends_with('"') && place.next().is_some_and(is_name_part);
    let quotes = "a quote within a text is written \\\"";
    if place.message == "expected `]`" {
        let detail = "Expected a comma to mark the beginning of the next item.";
        let help = if after_text { quotes } else { "put a comma between the items" };
        let bytes = place.next().map_or(0, char::len_utf8);
        return Some(place.mark(bytes, "Missing item separator", detail, help));
    }
    (after_text && ends_argument).then(|| {
        let detail = "The text ends at the quote before, and an argument definition must end with a newline.";
        let bytes = place.next().map_or(0, char::len_utf8);
        place.mark(bytes, "Missing newline after argument", detail, quotes)
    })
}

/// Backslashes of paths and patterns.
fn escape(place: &ParseFailure<'_>) -> Option<Mistake> {
    let known = place.message.contains("invalid escape sequence") || place.message.contains("hex code");
    let start = place.before().rfind('\\').filter(|_| known)?;
    let sequence: String = place.text[start..].chars().take(2).collect();
    let detail = format!("\"{sequence}\" is not a valid escape sequence.");
    let help = "write a backslash as \\\\, or the whole text as a heredoc".to_owned();
    Some(Mistake { range: start..start + sequence.len(), summary: "Invalid escape sequence", detail, help })
}

/// Diagnoses a mistake between the type of a block and its brace.
fn header(place: &ParseFailure<'_>) -> Option<Mistake> {
    let rest = place.rest();
    if place.message != "expected `{`" {
        return None;
    }
    if rest.starts_with(['\n', '\r']) && rest.trim_start().starts_with('{') {
        let detail = "A block must have its opening brace on the same line as its type and labels.";
        return Some(place.mark(
            1,
            "Invalid block definition",
            detail,
            "move the brace to the end of this line",
        ));
    }
    let label = rest.strip_prefix('"')?.split('"').next()?;
    if !label.contains("${") {
        return None;
    }
    let line = place.before().rsplit('\n').next().unwrap_or("");
    let help = match line.split_whitespace().next() {
        Some("job") => format!("write a plain name here and id = \"{label}\" in the block"),
        Some(_) | None => "write a plain name, or a dynamic block with labels = [ … ]".to_owned(),
    };
    let detail = "The label of a block is plain text; it cannot hold a template sequence.";
    Some(place.mark(label.len() + 2, "Invalid label", detail, help))
}
