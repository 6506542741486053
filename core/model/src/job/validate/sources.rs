//! Sources of templates that are not set up: whoever registers the job hears of it, not only whoever reads why its
//! task did not start.
//!
//! Limits: looks at templates that the job holds; those in files are read where the task runs.

use std::collections::BTreeSet;

use crate::{Integrations, TaskGroup, Template};

/// Functions of templates that read Consul.
const CONSUL: [&str; 19] = [
    "caLeaf",
    "caRoots",
    "connect",
    "datacenters",
    "exportedServices",
    "importedServices",
    "key",
    "keyExists",
    "keyOrDefault",
    "ls",
    "node",
    "nodes",
    "partitions",
    "peerings",
    "safeLs",
    "safeTree",
    "service",
    "services",
    "tree",
];
/// Functions of templates that read Vault.
const VAULT: [&str; 3] = ["pkiCert", "secret", "secrets"];

/// Names templates that read Consul where none is configured, or Vault without a token.
pub(super) fn doubts(group: &TaskGroup, integrations: &Integrations, warnings: &mut Vec<String>) {
    for task in &group.tasks {
        for template in &task.templates {
            let mut called = called(template);
            // The registry answers these.
            called.retain(|name| !(integrations.no_consul && ["service", "services"].contains(name)));
            for (source, functions, available, consequence) in [
                (
                    "Consul",
                    &CONSUL[..],
                    integrations.consul,
                    "so the task starts only on clients with a consul block",
                ),
                (
                    "Vault",
                    &VAULT[..],
                    task.vault.is_some(),
                    "but the task has no vault block and will not start",
                ),
            ] {
                let used: Vec<&str> =
                    called.iter().copied().filter(|name| functions.contains(name)).collect();
                if !available && !used.is_empty() {
                    warnings.push(format!(
                        "group {:?} task {:?}: the template for {:?} reads {source} ({}), {consequence}",
                        group.name,
                        task.name,
                        template.destination,
                        used.join(", ")
                    ));
                }
            }
        }
    }
}

impl Template {
    /// Returns the names of the functions that the embedded text calls, without parsing it.
    pub fn function_names(&self) -> impl Iterator<Item = &str> {
        const KEYWORDS: [&str; 13] = [
            "block", "break", "continue", "define", "else", "end", "false", "if", "nil", "range", "template",
            "true", "with",
        ];
        called(self)
            .into_iter()
            .filter(|word| !KEYWORDS.contains(word) && !word.starts_with(char::is_numeric))
    }
}

/// The functions that a template calls: bare words in its actions.
fn called(template: &Template) -> BTreeSet<&str> {
    let or =
        |text: &'static str, given: &str| if given.is_empty() { text.to_owned() } else { given.to_owned() };
    let (open, close) = (or("{{", &template.left_delimiter), or("}}", &template.right_delimiter));
    let mut found = BTreeSet::new();
    let mut rest = template.data.as_str();
    while let Some((_, action)) = rest.split_once(&open) {
        rest = words(action, &close, &mut found);
    }
    found
}

/// Collects the bare words of an action, and returns what follows it.
fn words<'a>(mut text: &'a str, close: &str, found: &mut BTreeSet<&'a str>) -> &'a str {
    let is_part = |letter: char| letter.is_alphanumeric() || matches!(letter, '_' | '.' | '$');
    while let Some(first) = text.chars().next() {
        if let Some(rest) = text.strip_prefix(close) {
            return rest;
        }
        let length = match first {
            '/' if text.starts_with("/*") => text.find("*/").map_or(text.len(), |end| end + 2),
            '"' | '`' | '\'' => quoted(text, first),
            letter if is_part(letter) => {
                let length = text.find(|letter| !is_part(letter)).unwrap_or(text.len());
                // Fields and variables have a dot or a dollar sign in front.
                found.extend(
                    text[..length]
                        .split('.')
                        .next()
                        .filter(|word| !word.is_empty() && !word.starts_with('$')),
                );
                length
            }
            letter => letter.len_utf8(),
        };
        text = &text[length..];
    }
    text
}

/// The length of a text in quotes at the beginning of `text`.
fn quoted(text: &str, quote: char) -> usize {
    let mut escaped = false;
    let end = text.char_indices().skip(1).find(|(_, letter)| {
        let ends = *letter == quote && !escaped;
        escaped = *letter == '\\' && !escaped && quote != '`';
        ends
    });
    end.map_or(text.len(), |(at, _)| at + quote.len_utf8())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn functions(data: &str) -> String {
        let template = Template { data: data.to_owned(), ..Template::default() };
        called(&template).into_iter().collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn words_of_actions_are_functions_unless_they_are_quoted_or_fields() {
        for (data, found) in [
            ("key {{key \"a }} secret\"}} service", "key"),
            ("{{- range service `db\\` -}}{{ .key }}{{ $tree.ls }}{{ end }}", "end range service"),
            ("{{/* key */}}{{ with (secret \"a\\\"b\").Data }}{{ end }}", "end secret with"),
            ("{{ if env \"A\" | contains \"node\"", "contains env if"),
            ("ü{{ ü \"ü", "ü"),
        ] {
            assert_eq!(functions(data), found, "{data}");
        }
    }

    #[test]
    fn templates_that_read_consul_or_vault_are_named() {
        let template = |data: &str| Template {
            data: data.to_owned(),
            destination: "local/a".to_owned(),
            ..Template::default()
        };
        let templates = vec![
            template("{{ key \"a\" }}{{ secret \"b\" }}{{ service \"c\" }}"),
            template("{{ env \"key\" }}"),
        ];
        let task = crate::Task { name: "t".to_owned(), templates, ..crate::Task::default() };
        let group = TaskGroup { name: "g".to_owned(), tasks: vec![task], ..TaskGroup::default() };
        let mut warnings = Vec::new();
        doubts(&group, &Integrations { consul: false, ..Integrations::default() }, &mut warnings);
        let reads = |warning: &String| {
            warning.split_once(" reads ").map(|(_, rest)| rest.to_owned()).unwrap_or_default()
        };
        let said: Vec<String> = warnings.iter().map(reads).collect();
        assert!(said[0].starts_with("Consul (key, service), so the task starts only"), "{said:?}");
        assert!(said.len() == 2 && said[1].starts_with("Vault (secret)"), "{said:?}");
    }
}
