//! Rules about Rust files.

use std::path::Path;

use super::Finding;

/// Longest file.
const MAX_LINES: usize = 500;
/// Longest function.
const MAX_FUNCTION_LINES: usize = 70;
/// Longest test: most of it is the text that goes in and comes out.
const MAX_TEST_LINES: usize = 120;
/// Names that say nothing.
const VAGUE_NAMES: [&str; 5] = ["common.rs", "helpers.rs", "misc.rs", "types.rs", "utils.rs"];
/// Words that begin a question. The documentation of a module begins with the name of what the module is.
const QUESTIONS: [&str; 10] =
    ["How", "What", "When", "Where", "Whether", "Which", "Who", "Whom", "Whose", "Why"];
/// Texts that do not belong into a finished line. Written in two parts, so that this file passes.
const FORBIDDEN: [(&str, &str); 5] = [
    (concat!("#[", "allow("), "use #[expect(lint, reason = ..)]"),
    (concat!("#![", "allow("), "use #![expect(lint, reason = ..)]"),
    (concat!("#[", "should_panic"), "assert on a Result instead"),
    (concat!("to", "do!("), "a stub is a defect"),
    (concat!("unimple", "mented!("), "a stub is a defect"),
];

/// Checks one file.
pub(super) fn check(path: &Path, text: &str, findings: &mut Vec<Finding>) {
    let mut find = |line: usize, rule: String| findings.push(Finding { path: path.to_owned(), line, rule });
    let first = text.lines().find(|line| !line.trim().is_empty()).unwrap_or("");
    if let Some(problem) = module_doc_problem(first) {
        find(1, problem);
    }
    let length = text.lines().count();
    if length > MAX_LINES {
        find(MAX_LINES, format!("{length} lines, at most {MAX_LINES}"));
    }
    let name = path.file_name().and_then(|name| name.to_str()).unwrap_or("");
    if VAGUE_NAMES.contains(&name) {
        find(1, format!("a file called {name} says nothing about what is in it"));
    }
    for (number, line) in (1..).zip(text.lines()) {
        if ignores_without_need(line) {
            find(number, r#"an ignored test says what it lacks, as in #[ignore = "needs root"]"#.to_owned());
        }
        for (forbidden, why) in FORBIDDEN {
            if line.contains(forbidden) {
                find(number, format!("{forbidden}: {why}"));
            }
        }
    }
    let is_test = name == "tests.rs" || path.iter().any(|part| part == "tests");
    let most = if is_test { MAX_TEST_LINES } else { MAX_FUNCTION_LINES };
    for (number, length) in long_functions(text, most) {
        find(number, format!("a function of {length} lines, at most {most}"));
    }
    let is_root = name == "lib.rs" || (name == "main.rs" && path.iter().any(|part| part == "src"));
    let may_be_unsafe =
        ["drivers/os", "drivers/sandbox", "cli/src"].iter().any(|folder| path.starts_with(folder));
    if is_root && !may_be_unsafe && name == "lib.rs" && !text.contains("#![forbid(unsafe_code)]") {
        find(1, "a crate outside drivers/os, drivers/sandbox and cli/src forbids unsafe code".to_owned());
    }
}

/// Returns what is wrong with the first line of a file.
fn module_doc_problem(first: &str) -> Option<String> {
    let Some(doc) = first.strip_prefix("//!") else {
        return Some("a module starts with //! and the name of what it is".to_owned());
    };
    let word = doc.split_whitespace().next().unwrap_or("");
    QUESTIONS
        .contains(&word)
        .then(|| format!("a module starts with the name of what it is, not with {word:?}"))
}

/// Whether a line ignores a test for any reason other than something that the host must provide.
fn ignores_without_need(line: &str) -> bool {
    line.trim_start().strip_prefix("#[ignore").is_some_and(|rest| !rest.starts_with(" = \"needs "))
}

/// Whether a line begins a function, whatever its visibility and qualifiers are.
fn is_function(code: &str) -> bool {
    let Some((before, _)) = code.split_once("fn ") else { return false };
    let words =
        before.strip_prefix("pub(").and_then(|rest| rest.split_once(')')).map_or(before, |rest| rest.1);
    words
        .split_whitespace()
        .all(|word| ["pub", "const", "async", "unsafe", "extern", "\"C\""].contains(&word))
}

/// Line and length of every function that is too long. Relies on rustfmt's layout: a function ends at the
/// first closing brace with its own indentation.
fn long_functions(text: &str, most: usize) -> Vec<(usize, usize)> {
    let lines: Vec<&str> = text.lines().collect();
    let mut found = Vec::new();
    for (start, line) in lines.iter().enumerate() {
        let code = line.trim_start();
        if !is_function(code) || line.ends_with(';') {
            continue;
        }
        let indent = line.len() - code.len();
        let closing = format!("{}}}", " ".repeat(indent));
        let Some(length) = lines[start..].iter().position(|line| **line == closing) else { continue };
        if length + 1 > most {
            found.push((start + 1, length + 1));
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::{ignores_without_need, is_function, module_doc_problem};

    #[test]
    fn a_test_is_ignored_only_for_what_it_needs() {
        assert!(!ignores_without_need(r#"    #[ignore = "needs root"]"#));
        assert!(ignores_without_need(r#"    #[ignore = "flaky"]"#));
        assert!(ignores_without_need("#[ignore]"));
    }

    #[test]
    fn functions_are_found_by_any_visibility() {
        for code in ["fn a() {", "pub(in crate::tidy) async fn a() {", "pub const unsafe fn a() {"] {
            assert!(is_function(code), "{code}");
        }
        for code in ["let f: fn (u8) = a;", "// fn a", "call(fn_name)"] {
            assert!(!is_function(code), "{code}");
        }
    }

    #[test]
    fn a_module_does_not_begin_with_a_question() {
        assert_eq!(module_doc_problem("//! Rules about Rust files."), None);
        assert!(module_doc_problem("//! What files must not have.").is_some());
        assert!(module_doc_problem("use std::fmt;").is_some());
    }
}
