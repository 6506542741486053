//! Text to tokens. Every byte is in a token, or is a space before one.
//!
//! Limits: makes tokens of any text; whether they make sense is the parser's business. Templates in strings
//! in templates are followed with a stack of their own, not by recursion.

use super::lexeme::{
    directives_opened, is_escaped_template, is_word, is_word_start, number_length, opens_template, symbol,
};
use super::token::{Kind, Token};

/// Cuts a text into tokens; also returns how many spaces end it.
pub(super) fn scan(text: &str) -> (Vec<Token>, u32) {
    Scanner { text, ..Scanner::default() }.run()
}

/// Cuts a text that is to be read as `production` into tokens.
pub(super) fn scan_as(text: &str, production: Production) -> Vec<Token> {
    Scanner { text, modes: production.outer_modes(), ..Scanner::default() }.run().0
}

/// Cuts a text where hcl-edit does, up to the first empty heredoc. Unlike in HCL, nothing ends a string or heredoc inside a directive, and a
/// line that merely begins with the marker ends a heredoc.
pub(super) fn scan_like_parser(text: &str, production: Production) -> Vec<Token> {
    Scanner { text, modes: production.outer_modes(), is_like_parser: true, ..Scanner::default() }.run().0
}

/// The part of the grammar that a text is parsed as.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Production {
    Body,
    Expression,
    Template,
}

impl Production {
    fn outer_modes<'a>(self) -> Vec<Mode<'a>> {
        match self {
            Self::Body | Self::Expression => Vec::new(),
            Self::Template => vec![Mode::Bare],
        }
    }
}

/// A construct that encloses the scan position; there is none at the top level.
#[derive(Clone, Copy)]
enum Mode<'a> {
    Quoted,
    /// Text in which quotes, backslashes and markers mean nothing.
    Bare,
    Heredoc {
        marker: &'a str,
        line_start: bool,
    },
    /// An expression or directive within a text, with the braces that it has opened itself.
    Template {
        braces: usize,
    },
}

#[derive(Default)]
struct Scanner<'a> {
    text: &'a str,
    /// The next byte.
    at: usize,
    /// The end of the last token.
    done: usize,
    modes: Vec<Mode<'a>>,
    tokens: Vec<Token>,
    is_like_parser: bool,
    /// Whether the next word is the keyword of a directive that has to be followed.
    awaits_keyword: bool,
}

impl<'a> Scanner<'a> {
    fn run(mut self) -> (Vec<Token>, u32) {
        while self.at < self.text.len() {
            let before = self.at;
            match self.modes.last().copied() {
                Some(Mode::Quoted) => self.quoted(),
                Some(Mode::Bare) => self.bare(),
                Some(Mode::Heredoc { marker, line_start }) => self.heredoc(marker, line_start),
                Some(Mode::Template { .. }) | None => self.code(),
            }
            debug_assert!(self.at > before || self.modes.is_empty(), "a scan goes on");
        }
        let rest = self.text.len() - self.done;
        (self.tokens, u32::try_from(rest).unwrap_or(u32::MAX))
    }

    fn rest(&self) -> &'a str {
        self.text.get(self.at..).unwrap_or("")
    }

    /// Adds the next `bytes` bytes as a token.
    fn push(&mut self, kind: Kind, bytes: usize) {
        let place = |offset: usize| u32::try_from(offset).unwrap_or(u32::MAX);
        let (start, end) = (self.at, self.at + bytes);
        self.tokens.push(Token {
            kind,
            start: place(start),
            end: place(end),
            spaces: place(start) - place(self.done),
        });
        self.at = end;
        self.done = end;
    }

    /// Scans one token of an expression or body.
    fn code(&mut self) {
        let rest = self.rest();
        let Some(first) = rest.chars().next() else { return };
        match first {
            ' ' | '\t' => self.at += 1,
            '\n' => self.push(Kind::Newline, 1),
            '\r' if rest.starts_with("\r\n") => self.push(Kind::Newline, 2),
            '#' => self.line_comment(),
            '/' if rest.starts_with("//") => self.line_comment(),
            '/' if rest.starts_with("/*") => {
                let end = rest[2..].find("*/").map_or(rest.len(), |end| end + 4);
                self.push(Kind::Comment, end);
            }
            '"' => {
                self.push(Kind::OpenQuote, 1);
                self.modes.push(Mode::Quoted);
            }
            '<' if rest.starts_with("<<") => self.open_heredoc(),
            '{' | '}' => self.brace(first),
            '~' if rest.starts_with("~}") && self.ends_template() => self.close_template(2),
            '0'..='9' => self.push(Kind::Number, number_length(rest)),
            first if is_word_start(first) => {
                let end = rest.find(|char| !is_word(char)).unwrap_or(rest.len());
                self.push(Kind::Ident, end);
                if std::mem::take(&mut self.awaits_keyword) {
                    self.follow_directive(&rest[..end]);
                }
            }
            _ => {
                let (kind, bytes) = symbol(rest);
                self.push(kind, bytes);
            }
        }
    }

    /// Sets the mode in which the text goes on after the current `%{ }`.
    fn follow_directive(&mut self, keyword: &str) {
        let sequence = self.modes.pop();
        match directives_opened(keyword) {
            0 => {}
            1.. => self.modes.push(Mode::Bare),
            ..0 => {
                self.modes.pop_if(|mode| matches!(mode, Mode::Bare));
            }
        }
        self.modes.extend(sequence);
    }

    fn line_comment(&mut self) {
        let rest = self.rest();
        self.push(Kind::Comment, rest.find('\n').map_or(rest.len(), |end| end + 1));
    }

    fn brace(&mut self, brace: char) {
        let ends = self.ends_template();
        match (brace, self.modes.last_mut()) {
            ('}', _) if ends => return self.close_template(1),
            ('{', Some(Mode::Template { braces })) => *braces += 1,
            ('}', Some(Mode::Template { braces })) => *braces = braces.saturating_sub(1),
            _ => {}
        }
        self.push(if brace == '{' { Kind::OpenBrace } else { Kind::CloseBrace }, 1);
    }

    fn ends_template(&self) -> bool {
        matches!(self.modes.last(), Some(Mode::Template { braces: 0 }))
    }

    fn close_template(&mut self, bytes: usize) {
        self.push(Kind::CloseTemplate, bytes);
        self.modes.pop();
    }

    fn open_heredoc(&mut self) {
        let rest = self.rest();
        let named = rest.strip_prefix("<<-").unwrap_or(&rest[2..]);
        let (marker, after) = named.split_at(named.find(|char| !is_word(char)).unwrap_or(named.len()));
        if marker.starts_with(is_word_start)
            && let Some(content) = after.trim_start_matches([' ', '\t', '\r']).strip_prefix('\n')
        {
            self.push(Kind::OpenHeredoc, rest.len() - content.len());
            self.modes.push(Mode::Heredoc { marker, line_start: true });
        } else {
            self.push(Kind::Operator, 1);
        }
    }

    /// Scans what follows in a quoted string: its text up to a template or its end.
    fn quoted(&mut self) {
        let rest = self.rest();
        if rest.starts_with('"') {
            self.push(Kind::CloseQuote, 1);
            self.modes.pop();
            return;
        }
        if self.open_template() {
            return;
        }
        let mut end = 0;
        while let Some(next) = rest[end..].chars().next() {
            if next == '"' || opens_template(&rest[end..]) {
                break;
            }
            end += match next {
                '\\' => 1 + rest[end + 1..].chars().next().map_or(0, char::len_utf8),
                '$' | '%' if is_escaped_template(&rest[end..]) => 3,
                _ => next.len_utf8(),
            };
        }
        self.push(Kind::Literal, end);
    }

    /// Scans what follows in a heredoc: one line of it, up to a template or the end marker.
    fn heredoc(&mut self, marker: &'a str, line_start: bool) {
        if line_start && let Some(bytes) = self.end_marker(marker) {
            self.push(Kind::CloseHeredoc, bytes);
            self.modes.pop();
            return;
        }
        if self.open_template() {
            if let Some(at) = self.modes.len().checked_sub(2) {
                self.modes[at] = Mode::Heredoc { marker, line_start: false };
            }
            return;
        }
        let line_start = self.literal_line().ends_with('\n');
        if let Some(mode) = self.modes.last_mut() {
            *mode = Mode::Heredoc { marker, line_start };
        }
    }

    /// Returns the bytes that end a heredoc, if this line does.
    fn end_marker(&self, marker: &str) -> Option<usize> {
        let line = self.rest().split_inclusive('\n').next()?;
        if self.is_like_parser {
            let after = line.trim_start_matches([' ', '\t']).strip_prefix(marker)?;
            (!after.starts_with(is_word)).then_some(line.len() - after.len())
        } else {
            (line.trim() == marker).then(|| line.trim_end_matches(['\n', '\r']).len())
        }
    }

    fn bare(&mut self) {
        if !self.open_template() {
            self.literal_line();
        }
    }

    /// Takes the text up to a template or the next line, and returns it.
    fn literal_line(&mut self) -> &'a str {
        let rest = self.rest();
        let mut end = 0;
        while let Some(next) = rest[end..].chars().next().filter(|_| !opens_template(&rest[end..])) {
            end += if is_escaped_template(&rest[end..]) { 3 } else { next.len_utf8() };
            if next == '\n' {
                break;
            }
        }
        self.push(Kind::Literal, end);
        &rest[..end]
    }

    /// Takes `${` or `%{`, with the mark that strips spaces, if it is next.
    fn open_template(&mut self) -> bool {
        let rest = self.rest();
        if !opens_template(rest) {
            return false;
        }
        self.push(Kind::OpenTemplate, if rest[2..].starts_with('~') { 3 } else { 2 });
        self.modes.push(Mode::Template { braces: 0 });
        self.awaits_keyword = self.is_like_parser && rest.starts_with('%');
        true
    }
}
