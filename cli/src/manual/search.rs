//! Full-text search of the manual.
//!
//! Limits: no index and no stemming. A section matches if each term begins a word in it, ignoring case.

use std::cmp::Reverse;

use super::blocks::main_path;
use super::section::{Section, plain_text, row_names};
use super::topics::{Topic, topics};

/// Characters of an excerpt, so that it fits 80 columns with its indent and ellipses.
const EXCERPT: usize = 68;
/// Words that an excerpt keeps before a match far into its line.
const LEAD: usize = 3;

/// The score for a term in a heading, and for one that a table row defines. A mention scores 1.
const HEADING_SCORE: usize = 20;
const ROW_SCORE: usize = 10;
/// Mentions that count, so that long sections do not always win.
const MAX_MENTIONS: usize = 5;

/// A section that has all terms.
pub(super) struct Hit {
    pub(super) section: Section,
    pub(super) excerpt: String,
    score: usize,
}

/// Returns the matching sections, best first.
pub(super) fn search(query: &str) -> Vec<Hit> {
    let query = query.to_lowercase();
    let terms: Vec<&str> = query.split_whitespace().collect();

    let sections = topics().flat_map(Topic::sections).filter(|section| main_path(section).is_none());
    let mut hits: Vec<Hit> = sections.filter_map(|section| hit(section, &terms)).collect();
    hits.sort_by_key(|hit| Reverse(hit.score));
    hits
}

fn hit(section: Section, terms: &[&str]) -> Option<Hit> {
    let Topic { name, about, .. } = section.topic;
    let is_page = section.help_words() == *name;
    let heading = if is_page { format!("{} {name} {about}", section.title) } else { section.title.clone() };
    let body = plain_text(section.body);
    let rows = section.body.lines().flat_map(row_names).collect::<Vec<_>>().join(" ");

    let mut score = 0;
    for term in terms {
        let (in_heading, in_body) = (mentions(&heading, term), mentions(&body, term));
        if in_heading + in_body == 0 {
            return None;
        }
        score += in_heading.min(1) * HEADING_SCORE + mentions(&rows, term).min(1) * ROW_SCORE;
        score += in_body.min(MAX_MENTIONS);
    }

    let terms_in = |line: &str| terms.iter().filter(|term| mentions(line, term) > 0).count();
    let line = body.lines().min_by_key(|line| Reverse(terms_in(line))).unwrap_or(about);
    // Terms that stand together say more than scattered ones.
    score *= terms_in(line).max(terms_in(&heading));
    Some(Hit { excerpt: excerpt(line, terms), section, score })
}

/// Counts the words that begin with a term, which is in lower case.
fn mentions(text: &str, term: &str) -> usize {
    let text = text.to_lowercase();
    text.match_indices(term).filter(|(start, _)| !text[..*start].ends_with(char::is_alphanumeric)).count()
}

/// Returns the part of a line around its first match.
fn excerpt(line: &str, terms: &[&str]) -> String {
    let words: Vec<&str> = line.split_whitespace().collect();
    let first = words.iter().position(|word| terms.iter().any(|term| mentions(word, term) > 0));
    let far = first.filter(|&first| words[..=first].join(" ").len() > EXCERPT);
    let start = far.map_or(0, |first| first.saturating_sub(LEAD));

    let lines = text::wrap(&words[start..].join(" "), EXCERPT, str::len);
    format!(
        "{}{}{}",
        if start > 0 { "... " } else { "" },
        lines[0],
        if lines.len() > 1 { " ..." } else { "" }
    )
}
