//! Import circles between the top modules of a crate.
//!
//! Limits: it reads text. It sees paths that begin with `crate::`, also through the names that `lib.rs` exports, and those that
//! begin with `super::` in a top module's own file. Tests do not count.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use super::Finding;

/// The sources of the crates that have no circle.
pub(super) const CRATES: [&str; 2] = ["core/scheduler/src", "drivers/client/src"];

/// For each top module, those that it imports from, each with a file that does.
type Imports<'a> = BTreeMap<&'a str, BTreeMap<&'a str, &'a Path>>;

/// Checks the crate whose sources are in `root`; `files` are paths with their texts, and may be of other crates too.
pub(super) fn check(root: &Path, files: &[(PathBuf, String)], findings: &mut Vec<Finding>) {
    let imports = imports(root, files);
    for (from, targets) in &imports {
        for (to, path) in targets {
            if reaches(&imports, to, from) {
                let rule = format!("an import circle: {from} imports from {to}, which depends on {from}");
                findings.push(Finding { path: path.to_path_buf(), line: 1, rule });
            }
        }
    }
}

fn imports<'a>(root: &Path, files: &'a [(PathBuf, String)]) -> Imports<'a> {
    let text_of = |path: &Path| files.iter().find(|file| file.0 == path).map_or("", |file| file.1.as_str());
    let owners = owners(text_of(&root.join("lib.rs")));
    let mut imports = Imports::new();
    for (path, text) in files {
        let Ok(below) = path.strip_prefix(root) else { continue };
        let first = below.iter().next().and_then(|first| first.to_str()).unwrap_or("");
        let module = first.trim_end_matches(".rs");
        let stem = path.file_stem().and_then(|stem| stem.to_str()).unwrap_or("");
        let is_test = text_of(&path.with_file_name("mod.rs")).contains(&format!("#[cfg(test)]\nmod {stem};"));
        if module == "lib" || is_test {
            continue;
        }
        let code = text.split("#[cfg(test)]\nmod tests {").next().unwrap_or("");
        let code: Vec<&str> = code.lines().filter(|line| !line.trim_start().starts_with("//")).collect();
        let mut code = code.join("\n");
        if below == Path::new(first) || below == Path::new(module).join("mod.rs") {
            code = code.replace("super::", "crate::");
        }
        for name in code.split("crate::").skip(1).flat_map(first_segments) {
            if let Some(owner) = owners.get(name).copied().filter(|owner| *owner != module) {
                imports.entry(module).or_default().insert(owner, path.as_path());
            }
        }
    }
    imports
}

/// Returns the top module behind each name at the root of a crate.
fn owners(lib: &str) -> BTreeMap<&str, &str> {
    let mut owners = BTreeMap::new();
    for line in lib.lines().filter(|line| !line.starts_with("//")) {
        if let Some(module) = line.split_once("mod ").and_then(|(_, rest)| rest.strip_suffix(';')) {
            owners.insert(module, module);
        }
    }
    let modules: BTreeSet<&str> = owners.keys().copied().collect();
    for export in lib.split("\npub use ").skip(1) {
        let export = export.split(';').next().unwrap_or("");
        let Some((module, rest)) = export.split_once("::") else { continue };
        if modules.contains(module) {
            for item in rest.split(',') {
                let name = item.rsplit(|letter: char| !is_of_a_name(letter)).find(|word| !word.is_empty());
                owners.extend(name.map(|name| (name, module)));
            }
        }
    }
    owners
}

/// Returns the first segment of the path at the beginning of a text, or that of each path in a list.
fn first_segments(text: &str) -> Vec<&str> {
    let Some(list) = text.strip_prefix('{') else { return vec![first_name(text)] };
    let mut names = vec![first_name(list)];
    let mut depth = 0_u32;
    for (at, letter) in list.char_indices() {
        match letter {
            '{' => depth += 1,
            '}' if depth == 0 => break,
            '}' => depth -= 1,
            ',' if depth == 0 => names.push(first_name(&list[at + 1..])),
            _ => {}
        }
    }
    names
}

fn first_name(text: &str) -> &str {
    text.trim_start().split(|letter: char| !is_of_a_name(letter)).next().unwrap_or("")
}

fn is_of_a_name(letter: char) -> bool {
    letter.is_alphanumeric() || letter == '_'
}

/// Whether a module imports from another, directly or not.
fn reaches<'a>(imports: &Imports<'a>, from: &'a str, to: &'a str) -> bool {
    let mut seen = BTreeSet::new();
    let mut open = vec![from];
    while let Some(module) = open.pop() {
        if seen.insert(module) {
            open.extend(imports.get(module).into_iter().flat_map(|targets| targets.keys().copied()));
        }
    }
    seen.contains(to)
}

#[cfg(test)]
mod tests {
    use std::path::{Path, PathBuf};

    use super::check;

    /// The files that are blamed in a crate in which `a` imports from `b`, `b` from `c`, and `c` has this text.
    fn blamed(c: &str) -> Vec<String> {
        let files = [
            ("src/lib.rs", "mod a;\nmod b;\nmod c;\nmod d;\npub use a::{First, Second};\n"),
            ("src/a.rs", "use crate::b::B;"),
            ("src/b/mod.rs", "mod inner;\n#[cfg(test)]\nmod names;"),
            ("src/b/inner.rs", "use super::a;\nuse crate::{d::{a, D}, c};"),
            ("src/b/names.rs", "use crate::a::First;"),
            ("src/c.rs", c),
        ];
        let files = files.map(|(path, text)| (PathBuf::from(path), text.to_owned()));
        let mut findings = Vec::new();
        check(Path::new("src"), &files, &mut findings);
        findings.iter().map(|finding| finding.path.display().to_string()).collect()
    }

    #[test]
    fn a_circle_is_found_by_any_way_to_name_a_module() {
        for c in ["use crate::a::First;", "use crate::{d, Second};", "fn f() { super::a::f() }"] {
            assert_eq!(blamed(c), ["src/a.rs", "src/b/inner.rs", "src/c.rs"], "{c}");
        }
    }

    #[test]
    fn comments_and_tests_close_no_circle() {
        for c in ["use crate::d;", "/// See [`crate::a`].", "#[cfg(test)]\nmod tests {\n    use crate::a;\n}"]
        {
            assert!(blamed(c).is_empty(), "{c}");
        }
    }
}
