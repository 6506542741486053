//! Reads a text into a tree: native HCL by hcl-edit, the JSON form by our own reader.
//!
//! Limits: a text that does not parse yields no tree, but one finding for each of its top-level
//! items that is broken.

use hcl_edit::parser::{parse_body, parse_expr, parse_template};

use super::explain::explain;
use super::json::{FileKind, read_json};
use super::json_blocks::json_body;
use super::lower::{Lowering, Places};
use super::lower_template::{Quoting, lower_template};
use super::prepare::{Origin, prepare};
use super::split::split_items;
use super::tree::{Body, Expr, Syntax};
use crate::diagnostic::{Diagnostic, Failed, Report};
use crate::format::{KeyComparisons, Production, find_excess, without_final_comments};
use crate::limits::Budget;
use crate::source::SourceMap;
use crate::span::{FileId, Span};

/// Reads a whole file.
pub fn read_body(
    sources: &SourceMap,
    file: FileId,
    kind: FileKind,
    budget: &Budget,
    report: &Report,
) -> Result<Body, Failed> {
    let text = checked_text(sources, file, budget, report)?;
    if text.trim_start_matches(' ').starts_with('{') || sources.name(file).ends_with(".json") {
        let tree = read_json(sources, file, kind, budget, report)?;
        return json_body(&tree, report);
    }
    read_native(sources, file, text, report)
}

/// Checks that a text is native HCL, of whatever schema.
pub(crate) fn check_syntax(
    sources: &SourceMap,
    file: FileId,
    budget: &Budget,
    report: &Report,
) -> Result<(), Failed> {
    let text = checked_text(sources, file, budget, report)?;
    read_native(sources, file, text, report).map(|_| ())
}

fn read_native(sources: &SourceMap, file: FileId, text: &str, report: &Report) -> Result<Body, Failed> {
    let text = &*prepare(text, Production::Body, Origin::File(file), report)?;
    match parse_body(text) {
        Ok(body) => {
            let before = report.mark();
            let lowering = Lowering { file, text, places: Places::Shifted(0), report };
            let open = Span::new(file, 0..0);
            let body = lowering.body(body, open);
            if report.mark() > before { Err(Failed) } else { Ok(body) }
        }
        Err(error) => {
            explain_all(sources, file, text, &error, report);
            Err(Failed)
        }
    }
}

/// Reads a text that is one expression, such as the value of a `-var` flag.
pub(crate) fn read_expression(
    sources: &SourceMap,
    file: FileId,
    budget: &Budget,
    report: &Report,
) -> Result<Expr, Failed> {
    let text = checked_text(sources, file, budget, report)?;
    let text = &*prepare(text, Production::Expression, Origin::File(file), report)?;
    let lead = text.len() - text.trim_start().len();
    let text = without_final_comments(text).trim();
    match parse_expr(text) {
        Ok(expr) => {
            let before = report.mark();
            let lowering = Lowering { file, text, places: Places::Shifted(lead), report };
            let expr = lowering.expr(expr);
            if report.mark() > before { Err(Failed) } else { Ok(expr) }
        }
        Err(error) => Err(report.fail(explain(sources, file, lead, text, &error))),
    }
}

/// Reads an expression that the JSON form holds in a string; all of it is at the string's place.
pub(crate) fn read_quoted_expression(
    text: &str,
    span: Span,
    budget: &Budget,
    report: &Report,
) -> Result<Expr, Failed> {
    let text = prepare(text, Production::Expression, Origin::String(span, budget), report)?;
    let text = without_final_comments(&text).trim();
    match parse_expr(text) {
        Ok(expr) => Ok(Lowering { file: span.file, text, places: Places::Fixed(span), report }.expr(expr)),
        Err(error) => {
            let detail = format!("The expression in this string does not parse: {}.", error.message());
            Err(report.fail(Diagnostic::error(span, "Invalid expression", detail)))
        }
    }
}

/// Reads a template that belongs to no file; `None` if it does not parse.
pub(crate) fn read_template(text: &str, budget: &Budget, report: &Report) -> Option<Expr> {
    let span = Span::new(FileId(0), 0..0);
    let text = &*prepare(text, Production::Template, Origin::String(span, budget), report).ok()?;
    let lowering = Lowering { file: span.file, text, places: Places::Fixed(span), report };
    Some(lower_template(&lowering, parse_template(text).ok()?, span, Quoting::Quoted))
}

fn checked_text<'a>(
    sources: &'a SourceMap,
    file: FileId,
    budget: &Budget,
    report: &Report,
) -> Result<&'a str, Failed> {
    let text = sources.text(file);
    let most = budget.limits().source_bytes;
    if text.len() > most {
        let detail = format!("{} is {} bytes long; at most {most} are read.", sources.name(file), text.len());
        return Err(report.fail(Diagnostic::global("Source too large", detail)));
    }
    Ok(text)
}

/// Reports the first syntax error of every top-level item.
fn explain_all(
    sources: &SourceMap,
    file: FileId,
    text: &str,
    first: &hcl_edit::parser::Error,
    report: &Report,
) {
    let (mark, spent) = (report.mark(), KeyComparisons::default());
    for item in split_items(text) {
        let part = &text[item.clone()];
        // A piece may be costly although the whole was not.
        if find_excess(part, Production::Body, &spent).is_none()
            && let Err(error) = parse_body(part)
        {
            report.add(explain(sources, file, item.start, part, &error));
        }
    }
    if report.mark() == mark {
        report.add(explain(sources, file, 0, text, first));
    }
}

impl Body {
    /// Says whether the body was written in the JSON form.
    pub fn is_json(&self) -> bool {
        self.syntax == Syntax::Json
    }
}
