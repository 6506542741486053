//! Licence notices of the crates that are linked into the program, and of the C code that they bundle.
//!
//! cargo-deny checks that the licences are acceptable.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use serde::Deserialize;

use super::stdout;
use crate::lint;
use crate::run::cargo;

/// Prefixes of the names of files and folders with notices.
const NOTICE_NAMES: [&str; 6] = ["copying", "copyright", "licence", "license", "notice", "unlicense"];
/// Extensions of files that are not notices, whatever their name.
const CODE_EXTENSIONS: [&str; 5] = ["c", "h", "rs", "toml", "yaml"];
/// Folders of a crate from which nothing is linked.
const UNLINKED_FOLDERS: [&str; 3] = ["benches", "examples", "tests"];

const MIT: &str = include_str!("../../dist/MIT.txt");

#[derive(Deserialize)]
struct Metadata {
    packages: Vec<Crate>,
}

/// A crate as `cargo metadata` describes it.
#[derive(Deserialize)]
struct Crate {
    name: String,
    version: String,
    authors: Vec<String>,
    license: Option<String>,
    /// Absent for our own crates.
    source: Option<String>,
    manifest_path: PathBuf,
}

/// Returns the notices as one text. Fails on a crate without an allowed licence.
pub(super) fn notices(triple: &str) -> Result<String> {
    lint::deny(&["licenses"])?;
    render(&linked_crates(triple)?)
}

fn linked_crates(triple: &str) -> Result<Vec<Crate>> {
    // The graph of `cargo metadata` would include the features that only tests enable.
    let mut tree = cargo(&["tree", "--locked", "--package=nomadctl", "--target", triple]);
    let tree = stdout(tree.args(["--edges=normal,no-proc-macro", "--prefix=none", "--color=never"]))?;
    let linked: BTreeSet<Vec<&str>> = tree.lines().map(|line| line.split(' ').take(2).collect()).collect();

    let metadata =
        stdout(&mut cargo(&["metadata", "--locked", "--format-version=1", "--filter-platform", triple]))?;
    let mut crates = serde_json::from_str::<Metadata>(&metadata)?.packages;
    crates.retain(|Crate { name, version, source, .. }| {
        source.is_some() && linked.contains([name.as_str(), &format!("v{version}")].as_slice())
    });
    crates.sort_by(|a, b| (&a.name, &a.version).cmp(&(&b.name, &b.version)));
    Ok(crates)
}

/// Lists the crates, then each distinct notice below the names of the files that have it.
fn render(crates: &[Crate]) -> Result<String> {
    let mut output =
        "nomadctl contains these crates, unmodified. Their source code is at the addresses given.\n\n"
            .to_owned();
    let mut origins_by_text = BTreeMap::<String, Vec<String>>::new();

    for dependency @ Crate { name, version, .. } in crates {
        let context = || format!("cannot ship {name} {version}");
        let licence =
            dependency.license.as_deref().context("it declares no licence").with_context(context)?;
        writeln!(output, "{name} {version}: {licence} <https://crates.io/crates/{name}/{version}>")?;

        for (file, text) in dependency.notices().with_context(context)? {
            origins_by_text.entry(text).or_default().push(format!("{name} {version}: {file}"));
        }
    }

    let rule = "=".repeat(80);
    for (text, origins) in origins_by_text {
        writeln!(output, "\n{rule}\n{}\n{rule}\n\n{}", origins.join("\n"), text.trim_end())?;
    }
    Ok(output)
}

impl Crate {
    fn licence_words(&self) -> impl Iterator<Item = &str> {
        let expression = self.license.as_deref().unwrap_or_default();
        expression.split([' ', '(', ')', '/']).filter(|word| !word.is_empty())
    }

    /// Returns the crate's notices by their paths.
    fn notices(&self) -> Result<BTreeMap<String, String>> {
        let mut notices = read_notices(self.manifest_path.parent().context("its manifest is in no folder")?)?;

        // Members of a workspace are often published without the licence file at its root.
        if notices.is_empty() {
            let words: Vec<&str> = self.licence_words().collect();
            ensure!(words.contains(&"MIT") && !words.contains(&"AND"), "it has no licence file");

            let holders = match self.authors.as_slice() {
                [] => format!("the authors of {}", self.name),
                authors => authors.join(", "),
            };
            notices.insert("standard text of MIT".to_owned(), format!("Copyright (c) {holders}\n\n{MIT}"));
        }
        Ok(notices)
    }
}

/// Searches a whole crate, since bundled code has notices of its own.
fn read_notices(root: &Path) -> Result<BTreeMap<String, String>> {
    let mut notices = BTreeMap::new();
    let mut folders = vec![PathBuf::new()];

    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(root.join(&folder))? {
            let entry = entry?;
            let path = folder.join(entry.file_name());

            if entry.file_type()?.is_dir() {
                folders.push(path);
            } else if is_notice(&path) {
                let text = String::from_utf8_lossy(&fs::read(entry.path())?).into_owned();
                notices.insert(path.display().to_string(), text);
            }
        }
    }
    Ok(notices)
}

fn is_notice(path: &Path) -> bool {
    let is_unlinked = UNLINKED_FOLDERS.iter().any(|folder| path.starts_with(folder));
    let is_code = CODE_EXTENSIONS.iter().any(|extension| path.extension() == Some(extension.as_ref()));
    let has_notice_name = path.iter().any(|name| {
        let name = name.to_string_lossy().to_lowercase();
        NOTICE_NAMES.iter().any(|prefix| name.trim_start_matches('.').starts_with(prefix))
    });

    has_notice_name && !is_code && !is_unlinked
}

#[cfg(test)]
mod tests {
    use super::*;

    fn render_crate(licence: Option<&str>, files: &[(&str, &str)]) -> Result<String> {
        let folder = tempfile::tempdir()?;
        for (name, text) in files {
            let path = folder.path().join(name);
            fs::create_dir_all(path.parent().unwrap())?;
            fs::write(path, text)?;
        }

        render(&[Crate {
            name: "demo".to_owned(),
            version: "1.0.0".to_owned(),
            authors: vec!["Ada".to_owned()],
            license: licence.map(str::to_owned),
            source: None,
            manifest_path: folder.path().join("Cargo.toml"),
        }])
    }

    #[test]
    fn each_notice_of_a_crate_and_its_bundled_code_appears_once() {
        let files = [
            ("LICENSE-MIT", "<own>"),
            (".licenses/Ada", "<author>"),
            ("c_src/v2/LICENSE", "<bundled>"),
            ("c_src/v3/COPYING", "<bundled>"),
            ("src/notice.rs", "<other>"),
            ("benches/licenses.txt", "<other>"),
        ];
        let text = render_crate(Some("ISC AND (MIT OR Apache-2.0)"), &files).unwrap();

        let counts = ["<own>", "<author>", "<bundled>", "<other>"].map(|notice| text.matches(notice).count());
        assert_eq!(counts, [1, 1, 1, 0]);
        assert!(text.contains("demo 1.0.0: c_src/v2/LICENSE\ndemo 1.0.0: c_src/v3/COPYING\n"), "{text}");
    }

    #[test]
    fn an_mit_crate_without_a_licence_file_gets_the_standard_text() {
        let text = render_crate(Some("MIT/Apache-2.0"), &[]).unwrap();
        assert!(text.contains("Copyright (c) Ada\n\nPermission is hereby granted"), "{text}");
    }

    #[test]
    fn a_crate_without_a_licence_or_its_text_is_refused() {
        for (licence, reason) in [
            (None, "it declares no licence"),
            (Some("MIT AND ISC"), "it has no licence file"),
            (Some("ISC"), "it has no licence file"),
        ] {
            let error = format!("{:#}", render_crate(licence, &[]).unwrap_err());
            assert!(error.starts_with(&format!("cannot ship demo 1.0.0: {reason}")), "{error}");
        }
    }
}
