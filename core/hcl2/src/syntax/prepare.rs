//! Prepares a text for hcl-edit: rewrites the heredocs that it would misread, and refuses what would take it too long.

use std::borrow::Cow;

use super::heredoc::settle_heredocs;
use crate::diagnostic::{Diagnostic, Failed, Report};
use crate::format::{Excess, KeyComparisons, Production, find_excess};
use crate::limits::Budget;
use crate::span::{FileId, Span};

/// Where a text comes from.
#[derive(Clone, Copy)]
pub(super) enum Origin<'a> {
    /// It is a whole file or flag, which has the limits to itself.
    File(FileId),
    /// It is the string at this place, and shares the limits with the other strings of its parse.
    String(Span, &'a Budget),
}

/// Returns the text to parse as `production`, in which everything keeps its place.
pub(super) fn prepare<'t>(
    text: &'t str,
    production: Production,
    origin: Origin<'_>,
    report: &Report,
) -> Result<Cow<'t, str>, Failed> {
    let text = settle_heredocs(text, production);
    let spent = match origin {
        Origin::File(_) => &KeyComparisons::default(),
        Origin::String(_, budget) => &budget.string_comparisons,
    };
    let Some(Excess { place, summary, detail }) = find_excess(&text, production, spent) else {
        return Ok(text);
    };

    let span = match origin {
        Origin::File(file) => Span::new(file, place),
        Origin::String(span, _) => span,
    };
    Err(report.fail(Diagnostic::error(span, summary, detail)))
}
