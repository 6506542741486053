//! Constructs that would keep hcl-edit busy for minutes.
//!
//! It compares each key of an object with all earlier ones. And it reads all that follows an empty heredoc twice, first as its content.

use std::cell::Cell;
use std::ops::Range;

use super::scan::{Production, scan_like_parser};
use super::token::{Kind, Token};

/// The limit of an object that is a value in a block.
const MAX_ENTRIES: usize = 5_000;
/// All other objects, such as those of variables and templates, may together cost as much as one of this size.
const MAX_OTHER_ENTRIES: usize = 30_000;
/// The bytes of the shortest entry: a key, an equals sign, a value and what ends it.
const SHORTEST_ENTRY: usize = 4;
/// A short text with no more heredocs is cheap, whatever they are. Its objects are within [`MAX_ENTRIES`], and are not counted.
const FEW_HEREDOCS: usize = 4;

/// Counts the comparisons of keys in texts that share [`MAX_OTHER_ENTRIES`].
#[derive(Debug, Default)]
pub(crate) struct KeyComparisons(Cell<usize>);

/// A reason not to parse a text, with its place.
pub(crate) struct Excess {
    pub(crate) place: Range<usize>,
    pub(crate) summary: &'static str,
    pub(crate) detail: String,
}

/// Returns the first costly construct of a text that is about to be parsed as `production`.
pub(crate) fn find_excess(text: &str, production: Production, spent: &KeyComparisons) -> Option<Excess> {
    if text.len() < MAX_ENTRIES * SHORTEST_ENTRY && text.matches("<<").count() <= FEW_HEREDOCS {
        return None;
    }
    let tokens = scan_like_parser(text, production);
    empty_heredoc(&tokens).or_else(|| crowded_object(text, &tokens, production, spent))
}

/// Those that HCL also takes for empty have been rewritten by now.
fn empty_heredoc(tokens: &[Token]) -> Option<Excess> {
    let pair = tokens
        .windows(2)
        .find(|pair| pair[0].kind == Kind::OpenHeredoc && pair[1].kind == Kind::CloseHeredoc)?;
    let detail = r#"The first line of this heredoc begins with its marker. Choose another marker, or write "" if it is empty."#;
    Some(Excess { place: pair[1].range(), summary: "Ambiguous heredoc", detail: detail.to_owned() })
}

/// A bracket or template sequence that is open.
#[derive(Default)]
struct Open {
    place: Range<usize>,
    is_object: bool,
    is_body: bool,
    /// Whether [`MAX_ENTRIES`] holds for it and for the objects within.
    is_capped: bool,
    entries: usize,
}

impl Open {
    fn inner(&self, token: &Token, previous: Kind) -> Self {
        let is_brace = token.kind == Kind::OpenBrace;
        let follows_word = is_brace && matches!(previous, Kind::Ident | Kind::CloseQuote);
        let is_body = follows_word && self.is_body;
        let is_capped = is_body || (self.is_capped && !follows_word && token.kind != Kind::OpenTemplate);
        Self { place: token.range(), is_object: is_brace && !is_body, is_body, is_capped, entries: 0 }
    }

    fn too_large(&self, detail: String) -> Excess {
        Excess { place: self.place.clone(), summary: "Object too large", detail }
    }
}

fn crowded_object(
    text: &str,
    tokens: &[Token],
    production: Production,
    spent: &KeyComparisons,
) -> Option<Excess> {
    let mut open = vec![Open { is_body: production == Production::Body, ..Open::default() }];
    let mut previous = Kind::Newline;
    for token in tokens.iter().filter(|token| !matches!(token.kind, Kind::Comment | Kind::Literal)) {
        // The parser does not get past a bracket that closes nothing.
        let innermost = open.last_mut()?;
        if token.brackets() > 0 {
            let inner = innermost.inner(token, previous);
            open.push(inner);
        } else if token.brackets() < 0 {
            open.pop();
        } else if innermost.is_object && matches!(token.text(text), "=" | ":") {
            if !innermost.is_capped {
                spent.0.update(|comparisons| comparisons + innermost.entries);
            } else if innermost.entries == MAX_ENTRIES {
                return Some(
                    innermost
                        .too_large(format!("An object is written with more than {MAX_ENTRIES} entries.")),
                );
            }
            if spent.0.get() > MAX_OTHER_ENTRIES.pow(2) / 2 {
                return Some(innermost.too_large(format!(
                    "The objects up to here take longer to read than one of {MAX_OTHER_ENTRIES} entries. Split them, or use JSON."
                )));
            }
            innermost.entries += 1;
        }
        previous = token.kind;
    }
    None
}
