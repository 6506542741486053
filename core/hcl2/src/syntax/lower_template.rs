//! hcl-edit's templates to ours, with strip markers applied and indented heredocs flushed.
//!
//! Limits: a strip marker removes white space from the literal beside it, never across another part, and in heredocs
//! from one line only.

use std::rc::Rc;

use hcl_edit::Span as _;
use hcl_edit::template::{Directive, Element, Strip, Template};

use super::flush::flush;
use super::lower::Lowering;
use super::tree::{Expr, ExprKind, Part};
use crate::span::Span;

/// Whether a template stands between quotes or in a heredoc.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Quoting {
    Quoted,
    /// A string of the JSON form, which is stripped like a heredoc.
    Json,
    Heredoc,
    /// `<<-`: the lines lose their common indentation.
    IndentedHeredoc,
}

/// Returns the template as an expression: a plain string, a wrapped expression or a list of parts.
pub(super) fn lower_template(
    lowering: &Lowering<'_>,
    template: Template,
    span: Span,
    quoting: Quoting,
) -> Expr {
    let mut parts = lower_parts(lowering, template, quoting);
    if quoting == Quoting::IndentedHeredoc {
        flush(&mut parts);
        parts.retain(|part| !matches!(part, Part::Literal(text, _) if text.is_empty()));
    }
    let kind = match parts.as_slice() {
        [] => ExprKind::String(Rc::from("")),
        [Part::Literal(text, _)] => ExprKind::String(text.clone()),
        [Part::Interpolation(expr)] if matches!(quoting, Quoting::Quoted | Quoting::Json) => {
            ExprKind::Wrapped(Box::new(expr.clone()))
        }
        _ => ExprKind::Template(parts),
    };
    Expr { kind, span }
}

fn lower_parts(lowering: &Lowering<'_>, template: Template, quoting: Quoting) -> Vec<Part> {
    let mut parts: Vec<Part> = Vec::new();
    let mut strip_next = false;
    for element in template {
        let (before, after) = outer_strip(&element);
        if before {
            strip_end(&mut parts, quoting);
        }
        let mut lowered = lower_element(lowering, element, quoting);
        if strip_next {
            strip_start(std::slice::from_mut(&mut lowered), quoting);
        }
        parts.push(lowered);
        strip_next = after;
    }
    parts.retain(|part| !matches!(part, Part::Literal(text, _) if text.is_empty()));
    parts
}

fn lower_element(lowering: &Lowering<'_>, element: Element, quoting: Quoting) -> Part {
    match element {
        Element::Literal(literal) => {
            let span = lowering.span(literal.span());
            let source = literal.span().and_then(|range| lowering.text.get(range)).unwrap_or("");
            match quoting {
                Quoting::Quoted => lowering.refuse_line_breaks(source, span),
                Quoting::Json | Quoting::Heredoc => {}
                // hcl-edit has taken off an indentation of its own.
                Quoting::IndentedHeredoc => return Part::Literal(Rc::from(unescaped(source)), span),
            }
            Part::Literal(Rc::from(literal.as_str()), span)
        }
        Element::Interpolation(interpolation) => {
            let written = interpolation.span().and_then(|range| lowering.text.get(range));
            let mut expr = lowering.expr(interpolation.expr);
            if let (ExprKind::Reference { text, .. }, Some(written)) = (&mut expr.kind, written) {
                *text = Rc::from(between_braces(written));
            }
            Part::Interpolation(expr)
        }
        Element::Directive(directive) => lower_directive(lowering, *directive, quoting),
    }
}

/// Returns what the text of a heredoc means: only what would open a template is escaped there.
fn unescaped(source: &str) -> String {
    source.replace("$${", "${").replace("%%{", "%{")
}

/// Returns what stands in an interpolation, spaces included: a reference that is kept keeps them too.
fn between_braces(written: &str) -> &str {
    let inner = written.strip_prefix("${").and_then(|rest| rest.strip_suffix('}')).unwrap_or(written);
    let inner = inner.strip_prefix('~').unwrap_or(inner);
    inner.strip_suffix('~').unwrap_or(inner)
}

fn lower_directive(lowering: &Lowering<'_>, directive: Directive, quoting: Quoting) -> Part {
    match directive {
        Directive::If(directive) => {
            let opens = directive.if_expr.strip;
            let closes = directive.endif_expr.strip;
            let condition = lowering.expr(directive.if_expr.cond_expr);
            let mut then = lower_parts(lowering, directive.if_expr.template, quoting);
            let mut otherwise = Vec::new();
            strip_inner_start(&mut then, opens, quoting);
            match directive.else_expr {
                Some(branch) => {
                    otherwise = lower_parts(lowering, branch.template, quoting);
                    strip_inner_end(&mut then, branch.strip, quoting);
                    strip_inner_start(&mut otherwise, branch.strip, quoting);
                    strip_inner_end(&mut otherwise, closes, quoting);
                }
                None => strip_inner_end(&mut then, closes, quoting),
            }
            Part::If { condition, then, otherwise }
        }
        Directive::For(directive) => {
            let span = lowering.span(directive.span());
            let mut body = lower_parts(lowering, directive.for_expr.template, quoting);
            strip_inner_start(&mut body, directive.for_expr.strip, quoting);
            strip_inner_end(&mut body, directive.endfor_expr.strip, quoting);
            Part::For {
                key_name: directive.for_expr.key_var.map(|name| Rc::from(name.as_str())),
                value_name: Rc::from(directive.for_expr.value_var.as_str()),
                collection: lowering.expr(directive.for_expr.collection_expr),
                body,
                span,
            }
        }
    }
}

/// Says whether the element strips the text before it and after it.
fn outer_strip(element: &Element) -> (bool, bool) {
    match element {
        Element::Literal(_) => (false, false),
        Element::Interpolation(interpolation) => {
            (interpolation.strip.strip_start(), interpolation.strip.strip_end())
        }
        Element::Directive(directive) => match directive.as_ref() {
            Directive::If(directive) => {
                (directive.if_expr.strip.strip_start(), directive.endif_expr.strip.strip_end())
            }
            Directive::For(directive) => {
                (directive.for_expr.strip.strip_start(), directive.endfor_expr.strip.strip_end())
            }
        },
    }
}

fn strip_inner_start(parts: &mut [Part], marker: Strip, quoting: Quoting) {
    if marker.strip_end() {
        strip_start(parts, quoting);
    }
}

fn strip_inner_end(parts: &mut [Part], marker: Strip, quoting: Quoting) {
    if marker.strip_start() {
        strip_end(parts, quoting);
    }
}

/// Takes the white space off that a literal starts with; in a heredoc, no more than its first line has.
fn strip_start(parts: &mut [Part], quoting: Quoting) {
    if let Some(Part::Literal(text, _)) = parts.first_mut() {
        let line = match quoting {
            Quoting::Quoted => text.len(),
            Quoting::Json | Quoting::Heredoc | Quoting::IndentedHeredoc => {
                text.find('\n').map_or(text.len(), |end| end + 1)
            }
        };
        let (line, rest) = text.split_at(line);
        *text = Rc::from([line.trim_start(), rest].concat());
    }
}

/// Takes the white space off that a literal ends with; in a heredoc, no more than its last line has.
fn strip_end(parts: &mut [Part], quoting: Quoting) {
    if let Some(Part::Literal(text, _)) = parts.last_mut() {
        let line = match quoting {
            Quoting::Quoted => 0,
            Quoting::Json | Quoting::Heredoc | Quoting::IndentedHeredoc => {
                text.strip_suffix('\n').unwrap_or(text).rfind('\n').map_or(0, |end| end + 1)
            }
        };
        let (before, line) = text.split_at(line);
        *text = Rc::from([before, line.trim_end()].concat());
    }
}
