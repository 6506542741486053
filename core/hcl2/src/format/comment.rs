//! Comments at the end of an expression, which hcl-edit does not accept there.

use super::scan::{Production, scan_as};
use super::token::{Kind, Token};

/// Returns an expression without the comments that follow it. One that is never closed stays, for the parser to refuse.
pub(crate) fn without_final_comments(text: &str) -> &str {
    let is_unclosed = |comment: &str| comment.strip_prefix("/*").is_some_and(|rest| !rest.ends_with("*/"));
    let is_blank = |token: &&Token| {
        token.kind == Kind::Newline || (token.kind == Kind::Comment && !is_unclosed(token.text(text)))
    };
    let tokens = scan_as(text, Production::Expression);
    let last = tokens.iter().rfind(|token| !is_blank(token));
    last.and_then(|last| text.get(..last.range().end)).unwrap_or(text)
}
