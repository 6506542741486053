//! Strings and heredocs that end inside an `if` or `for` directive.
//!
//! hcl-edit reads on to the end of the directive. The layout would take that text for code, and change its spaces.

use std::ops::Range;

use super::lexeme::directives_opened;
use super::scan::scan;
use super::token::Kind;

/// Returns the first quote or heredoc marker that ends a text while one of its directives is open.
pub(super) fn early_end(text: &str) -> Option<Range<usize>> {
    let (mut tokens, _) = scan(text);
    tokens.retain(|token| !matches!(token.kind, Kind::Comment | Kind::Newline));

    // The number of open directives in each enclosing text.
    let mut depths = Vec::new();
    for (position, token) in tokens.iter().enumerate() {
        if matches!(token.kind, Kind::OpenQuote | Kind::OpenHeredoc) {
            depths.push(0_i32);
        } else if matches!(token.kind, Kind::CloseQuote | Kind::CloseHeredoc) {
            if depths.pop()? > 0 {
                return Some(token.range());
            }
        } else if token.kind == Kind::OpenTemplate && token.text(text).starts_with('%') {
            *depths.last_mut()? += directives_opened(tokens.get(position + 1)?.text(text));
        }
    }
    None
}
