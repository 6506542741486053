//! Writes and joins variables files, of which a later one may override an earlier one.

use std::collections::BTreeSet;

use super::split::{TokenKind, scan, split_items};

/// Returns a text of assignments without those whose name is assigned again further down. Everything else stays as written.
#[must_use]
pub fn last_assignments(text: &str) -> String {
    let mut seen = BTreeSet::new();
    let mut items: Vec<&str> = split_items(text).into_iter().rev().map(|item| &text[item]).collect();
    let count = items.len();
    items.retain(|item| assigned_name(item).is_none_or(|name| seen.insert(name)));

    if items.len() == count { text.to_owned() } else { items.into_iter().rev().collect() }
}

/// Escapes what would open a template in a quoted string.
#[must_use]
pub fn escape_templates(text: &str) -> String {
    text.replace("${", "$${").replace("%{", "%%{")
}

fn assigned_name(item: &str) -> Option<&str> {
    match &scan(item).tokens[..] {
        [name, sign, ..] if name.kind == TokenKind::Word && sign.kind == TokenKind::Other(b'=') => {
            Some(&item[name.range.clone()])
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_last_value_of_a_name_stays() {
        let text =
            "# base\ntag = \"v1\"\nmap = {\ntag = 1\n}\ntext = <<E\ntag = 2\nE\nmap = {}\ntag = \"v2\"\n";
        assert_eq!(last_assignments(text), "# base\ntext = <<E\ntag = 2\nE\nmap = {}\ntag = \"v2\"\n");
        assert_eq!(last_assignments("a = 1\n\n\nb = 2"), "a = 1\n\n\nb = 2");
    }
}
