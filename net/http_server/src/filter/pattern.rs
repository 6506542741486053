//! Regular expressions of filters, with the cost of compiling and of matching them.
//!
//! Limits: all patterns of one filter share a [`PatternBudget`].

use std::convert::Infallible;

use regex_automata::meta::Regex;
use regex_syntax::ast::{self, Ast, ClassSetItem, Flag};
use regex_syntax::hir::translate::Translator;
use regex_syntax::hir::{Hir, HirKind};

use super::{MAX_REGEX, ParseError};

/// Bytes of all compiled patterns of a filter.
const MAX_TOTAL_BYTES: usize = 16 << 20;
/// Bytes in which one pattern caches the states of its automaton.
const CACHE_BYTES: usize = 64 << 10;
/// Unicode classes in case-insensitive patterns: folding the case of one takes up to ten milliseconds.
const MAX_FOLDED_CLASSES: usize = 64;
const MAX_NESTING: u32 = 100;

/// A compiled regular expression.
#[derive(Debug)]
pub(super) struct Pattern {
    pub(super) regex: Regex,
    /// The comparisons that one byte of text takes at worst.
    pub(super) width: usize,
}

/// The resources that the patterns of one filter have used.
#[derive(Default)]
pub(super) struct PatternBudget {
    bytes: usize,
    folded_classes: usize,
}

impl PatternBudget {
    pub(super) fn compile(&mut self, pattern: &str) -> Result<Pattern, ParseError> {
        let invalid = |reason: String| ParseError::Regex { pattern: pattern.to_owned(), reason };
        let mut parser = ast::parse::ParserBuilder::new().nest_limit(MAX_NESTING).build();
        let ast = parser.parse(pattern).map_err(|error| invalid(error.to_string()))?;

        let Ok(folded_classes) = ast::visit(&ast, FoldedClasses::default());
        self.folded_classes += folded_classes;
        if self.folded_classes > MAX_FOLDED_CLASSES {
            return Err(ParseError::Limit(format!(
                "its regular expressions ignore case in more than {MAX_FOLDED_CLASSES} Unicode classes"
            )));
        }

        let hir = Translator::new().translate(pattern, &ast).map_err(|error| invalid(error.to_string()))?;
        let config = Regex::config()
            .nfa_size_limit(Some(MAX_REGEX))
            .hybrid_cache_capacity(CACHE_BYTES)
            // The memory for a search grows with states times groups, and filters use no group.
            .which_captures(regex_automata::nfa::thompson::WhichCaptures::Implicit);
        let regex = Regex::builder().configure(config).build_from_hir(&hir).map_err(|error| {
            match error.size_limit() {
                Some(limit) => invalid(format!("Compiled regex exceeds size limit of {limit} bytes.")),
                None => invalid(error.to_string()),
            }
        })?;

        self.bytes += regex.memory_usage();
        if self.bytes > MAX_TOTAL_BYTES {
            return Err(ParseError::Limit(format!(
                "its regular expressions take more than {MAX_TOTAL_BYTES} bytes"
            )));
        }
        Ok(Pattern { regex, width: width(&hir) })
    }
}

/// Returns the length of a pattern with its counted repetitions written out.
fn width(hir: &Hir) -> usize {
    match hir.kind() {
        HirKind::Empty | HirKind::Class(_) | HirKind::Look(_) => 1,
        HirKind::Literal(literal) => literal.0.len(),
        HirKind::Capture(group) => width(&group.sub),
        HirKind::Repetition(repetition) => {
            let copies = repetition.max.unwrap_or(repetition.min).max(1);
            width(&repetition.sub).saturating_mul(copies as usize)
        }
        HirKind::Concat(parts) | HirKind::Alternation(parts) => {
            parts.iter().map(width).fold(0, usize::saturating_add)
        }
    }
}

/// Counts the classes that may reach beyond ASCII, from the first `(?i)` on.
#[derive(Default)]
struct FoldedClasses {
    ignores_case: bool,
    count: usize,
}

impl ast::Visitor for FoldedClasses {
    type Output = usize;
    type Err = Infallible;

    fn finish(self) -> Result<usize, Infallible> {
        Ok(self.count)
    }

    fn visit_pre(&mut self, ast: &Ast) -> Result<(), Infallible> {
        let flags = match ast {
            Ast::Flags(set) => Some(&set.flags),
            Ast::Group(group) => group.flags(),
            _ => None,
        };
        self.ignores_case |= flags.and_then(|flags| flags.flag_state(Flag::CaseInsensitive)) == Some(true);
        self.count += usize::from(self.ignores_case && matches!(ast, Ast::ClassUnicode(_)));
        Ok(())
    }

    fn visit_class_set_item_pre(&mut self, item: &ClassSetItem) -> Result<(), Infallible> {
        let is_wide = match item {
            ClassSetItem::Empty(_) | ClassSetItem::Literal(_) | ClassSetItem::Union(_) => false,
            ClassSetItem::Range(range) => !range.end.c.is_ascii(),
            ClassSetItem::Ascii(class) => class.negated,
            ClassSetItem::Unicode(_) | ClassSetItem::Perl(_) | ClassSetItem::Bracketed(_) => true,
        };
        self.count += usize::from(self.ignores_case && is_wide);
        Ok(())
    }
}
