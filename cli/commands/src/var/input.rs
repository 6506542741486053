//! Input of `var put`: a path, a specification, items, in any sensible mixture.
//!
//! ```text
//!  var put PATH k=v…          var put @FILE [k=v…]          var put - [k=v…]
//!  var put PATH @FILE [k=v…]  var put PATH - [k=v…]         a value: text, @file, or - for stdin
//! ```
//! Items of the command line win over those of a specification.

use std::collections::BTreeMap;

use frontend::CommandError;
use frontend::Context;
use serde_json::Value;

use crate::spec::{self, Spec};

/// A variable to be written.
#[derive(Debug, Default)]
pub(super) struct Input {
    /// The path to store it at.
    pub(super) path: String,
    /// The namespace that its specification names.
    pub(super) namespace: Option<String>,
    /// The index that its specification was read at.
    pub(super) modify_index: Option<u64>,
    /// Its items.
    pub(super) items: BTreeMap<String, String>,
}

impl Input {
    /// Reads the arguments; `form` is `hcl`, `json` or nothing, which means that the file's name says it.
    pub(super) fn read(
        context: &Context<'_>,
        target: &str,
        rest: &[String],
        form: Option<&str>,
    ) -> Result<Self, CommandError> {
        let is_spec = |word: &str| word == "-" || word.starts_with('@');
        if is_spec(target) {
            return specification(context, target, form)?.with_items(context, rest);
        }
        let (mut input, items) = match rest {
            [first, rest @ ..] if is_spec(first) => (specification(context, first, form)?, rest),
            items => (Self::default(), items),
        };
        target.clone_into(&mut input.path);
        input.with_items(context, items)
    }

    /// Adds items of the command line and checks that nothing is missing.
    fn with_items(mut self, context: &Context<'_>, items: &[String]) -> Result<Self, CommandError> {
        for item in items {
            let (name, value) =
                item.split_once('=').filter(|(name, _)| !name.is_empty()).ok_or_else(|| {
                    CommandError::usage(format!(
                        "Error: {item:?} is not a valid item: write it as name=value"
                    ))
                })?;
            let value = match value.strip_prefix('@') {
                Some(file) => spec::read_exactly(context, file)?,
                None if value == "-" => spec::read_exactly(context, "-")?,
                None => value.strip_prefix("\\@").map_or_else(|| value.to_owned(), |rest| format!("@{rest}")),
            };
            self.items.insert(name.to_owned(), value);
        }
        if self.path.is_empty() {
            return Err(CommandError::usage("Error: the variable has no path"));
        }
        if self.items.is_empty() {
            return Err(CommandError::usage("Error: the variable has no items: write them as name=value"));
        }
        Ok(self)
    }
}

fn specification(context: &Context<'_>, word: &str, form: Option<&str>) -> Result<Input, CommandError> {
    let file = word.strip_prefix('@').unwrap_or(word);
    let text = spec::read(context, file)?;
    let is_json = match form {
        Some(form) => form == "json",
        None if file == "-" => {
            return Err(CommandError::usage("Error: -in must say whether stdin is hcl or json"));
        }
        None => file.ends_with(".json"),
    };
    if is_json { of_json(file, &text) } else { of_hcl(file, &text) }
}

fn of_hcl(file: &str, text: &str) -> Result<Input, CommandError> {
    let spec = Spec::parse(file, text)?;
    let known =
        ["namespace", "path", "modify_index", "create_index", "modify_time", "create_time", "template"];
    spec.check_names(&known, &["items"])?;
    Ok(Input {
        path: spec.text("path")?.unwrap_or_default(),
        namespace: spec.text("namespace")?,
        modify_index: spec.number("modify_index")?,
        items: spec.map("items")?,
    })
}

fn of_json(file: &str, text: &str) -> Result<Input, CommandError> {
    let value = spec::from_json(file, text)?;
    let field = |name: &str| {
        let fields = value.as_object().into_iter().flatten();
        fields.into_iter().find(|(key, _)| key.eq_ignore_ascii_case(name)).map(|(_, value)| value)
    };
    let text = |name: &str| field(name).and_then(Value::as_str).map(str::to_owned);
    let items = field("Items")
        .filter(|items| !items.is_null())
        .cloned()
        .unwrap_or_else(|| Value::Object(serde_json::Map::new()));
    let items = serde_json::from_value(items);
    Ok(Input {
        path: text("Path").unwrap_or_default(),
        namespace: text("Namespace"),
        modify_index: field("ModifyIndex").and_then(Value::as_u64),
        items: items
            .map_err(|error| CommandError::invalid(format!("Error parsing {file}: Items: {error}")))?,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn null_stands_for_no_items() {
        let input = of_json("var.json", r#"{"Path": "p", "Items": null}"#).expect("it is accepted");
        assert_eq!((input.path.as_str(), input.items.len()), ("p", 0));
    }
}
