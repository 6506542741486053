//! Markdown in a job's description, reduced to paragraphs, emphasis, code and links.
//!
//! Limits: no nesting, and the first [`MAX_TEXT`] bytes. Everything else, HTML included, stays text.

use maud::{Markup, Render, html};

use super::external_link;

const MAX_TEXT: usize = 4_000;

pub(crate) fn markdown(text: &str) -> Markup {
    let paragraphs = text[..text.floor_char_boundary(MAX_TEXT)].split("\n\n").map(str::trim);
    html! { @for paragraph in paragraphs.filter(|text| !text.is_empty()) { p .text { (inline(paragraph)) } } }
}

fn inline(mut rest: &str) -> Markup {
    let mut parts = Vec::new();
    while let Some(at) = rest.find(['*', '`', '[']) {
        let (part, after) = element(&rest[at..]).unwrap_or_else(|| (rest[at..=at].render(), &rest[at + 1..]));
        parts.extend([rest[..at].render(), part]);
        rest = after;
    }
    html! { @for part in parts { (part) } (rest) }
}

/// Reads the element with which a text starts, and returns what follows it.
fn element(text: &str) -> Option<(Markup, &str)> {
    let between = |sign: &str| {
        text.strip_prefix(sign)?
            .split_once(sign)
            .filter(|(inner, _)| !inner.is_empty() && inner.trim() == *inner)
    };
    if let Some((inner, rest)) = between("**") {
        Some((html! { b { (inner) } }, rest))
    } else if let Some((inner, rest)) = between("*") {
        Some((html! { em { (inner) } }, rest))
    } else if let Some((inner, rest)) = between("`") {
        Some((html! { code { (inner) } }, rest))
    } else {
        let (label, rest) = text.strip_prefix('[')?.split_once(']')?;
        let (url, rest) = rest.strip_prefix('(')?.split_once(')')?;
        Some((external_link(url, label)?, rest))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_emphasis_code_and_web_links_become_markup() {
        assert_eq!(
            inline("**a** *b* `<c>` 2 * 3 * ä").0,
            "<b>a</b> <em>b</em> <code>&lt;c&gt;</code> 2 * 3 * ä"
        );
        assert_eq!(inline("[x](javascript:y) [").0, "[x](javascript:y) [");
        assert!(inline("[x](https://a.example)").0.contains("href=\"https://a.example\""));
    }
}
