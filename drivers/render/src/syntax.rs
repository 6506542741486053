//! Parsing of templates.

use std::borrow::Cow;

use gotmpl::TemplateError;
use gotmpl::parse::{DefineNode, ListNode, Parser};
use regex::{Captures, Regex};

use crate::template::Template;

/// Returns the main tree of a template, and the trees that it defines.
pub(crate) fn parse(template: &Template) -> gotmpl::Result<(ListNode, Vec<DefineNode>)> {
    let left = if template.left.is_empty() { "{{" } else { &template.left };
    let right = if template.right.is_empty() { "}}" } else { &template.right };

    let text = keep_space_after_comments(&template.text, left, right)?;
    Parser::new(&text, left, right)?.parse()
}

/// The engine trims both sides of `{{- /* comment */}}`, Go only the left. An empty comment behind it shields the right.
fn keep_space_after_comments<'a>(text: &'a str, left: &str, right: &str) -> gotmpl::Result<Cow<'a, str>> {
    const COMMENT: &str = r"(?<trims_left>-\s)?\s*/\*.*?\*/\s*(?<trims_right>-)?";
    // Other actions are matched too, since their strings may look like comments.
    const PIPELINE: &str = r#"(?:"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|`[^`]*`|.)*?"#;

    if !text.contains("*/") {
        return Ok(text.into());
    }

    let pattern = format!("(?s){}(?:{COMMENT}|{PIPELINE}){}", regex::escape(left), regex::escape(right));
    let actions =
        Regex::new(&pattern).map_err(|_| TemplateError::Exec("the delimiters are too long".to_owned()))?;
    Ok(actions.replace_all(text, |action: &Captures<'_>| {
        if action.name("trims_left").is_some() && action.name("trims_right").is_none() {
            format!("{}{left}/**/{right}", &action[0])
        } else {
            action[0].to_owned()
        }
    }))
}
