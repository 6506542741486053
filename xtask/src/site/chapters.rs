//! The sources of the book: the pages of the summary, and every file that they link to.
//!
//! Links are written for a repository browser, and mdBook knows only its own folder. So linked files, such as the changelog
//! or an example, become further chapters, and links are rewritten to match.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};

use crate::markdown::{self, is_markdown};

const DOCS: &str = "cli/docs";
const SUMMARY: &str = "SUMMARY.md";
/// The folder of the site for files from outside of [`DOCS`].
const PROJECT: &str = "project";

/// Returns the files of the book by their path within it.
pub(super) fn collect(root: &Path) -> Result<BTreeMap<PathBuf, Vec<u8>>> {
    let summary_path = Path::new(DOCS).join(SUMMARY);
    let (mut summary, listed) = relink(&summary_path, page(root, &summary_path)?)?;

    let (mut files, mut unlisted) = (BTreeMap::new(), BTreeMap::new());
    let mut pending = listed.clone();
    while let Some(source) = pending.pop() {
        let place = place(&source);
        if files.contains_key(&place) {
            continue;
        }
        if is_image(&source) {
            files.insert(place, fs::read(root.join(&source)).with_context(|| source.display().to_string())?);
            continue;
        }

        let (text, linked) = relink(&source, page(root, &source)?)?;
        if !listed.contains(&source) {
            let title = markdown::headings(&text).into_iter().next();
            unlisted.insert(place.clone(), title.unwrap_or_else(|| source.display().to_string()));
        }
        files.insert(place, text.into_bytes());
        pending.extend(linked);
    }

    summary.push_str("\n# Appendix\n\n");
    let (project, examples): (Vec<_>, Vec<_>) =
        unlisted.iter().partition(|(place, _)| place.starts_with(PROJECT));
    for (heading, chapters) in [("Example files", examples), ("The project", project)] {
        summary.push_str(&format!("- [{heading}]()\n"));
        summary.extend(chapters.iter().map(|(place, title)| format!("  - [{title}]({})\n", place.display())));
    }
    files.insert(SUMMARY.into(), summary.into_bytes());
    Ok(files)
}

fn is_image(path: &Path) -> bool {
    path.extension()
        .is_some_and(|extension| ["png", "jpg", "gif", "svg"].iter().any(|image| extension == *image))
}

/// Returns the path within the book for one within the repository.
fn place(source: &Path) -> PathBuf {
    if source == Path::new("README.md") {
        return "index.md".into();
    }
    let path = source.strip_prefix(DOCS).map_or_else(|_| Path::new(PROJECT).join(source), Path::to_owned);
    if is_markdown(source) || is_image(source) {
        return path;
    }
    // A plain `.md` would give the folder `examples` the place of `examples.md`.
    format!("{}-source.md", path.display()).into()
}

/// Reads Markdown as it is, a folder as a list of links, and any other file as a code block.
fn page(root: &Path, source: &Path) -> Result<String> {
    let path = root.join(source);
    let name = source.file_name().unwrap_or_default().display();
    if path.is_dir() {
        let mut items = Vec::new();
        for entry in fs::read_dir(path)? {
            items.push(format!("- [{0}]({name}/{0})\n", entry?.file_name().display()));
        }
        items.sort();
        return Ok(format!("# {name}/\n\n{}", items.concat()));
    }

    let text = fs::read_to_string(path).with_context(|| format!("cannot read {}", source.display()))?;
    let language = source.extension().unwrap_or("text".as_ref()).display();
    Ok(if is_markdown(source) {
        text
    } else {
        format!("# {name}\n\n`````{language}\n{}\n`````\n", text.trim_end())
    })
}

/// Points the links of a page at places in the book. Also returns the files that they name.
fn relink(source: &Path, mut text: String) -> Result<(String, Vec<PathBuf>)> {
    let up = "../".repeat(place(source).components().count() - 1);
    let (mut targets, mut end) = (Vec::new(), text.len());
    for link in markdown::links(&text).iter().rev().filter(|link| !link.path.is_empty()) {
        let context = || format!("{}: cannot follow the link to {}", source.display(), link.path);
        let target = link.target(source).with_context(context)?;
        let written =
            link.anchor.as_ref().map_or(link.path.clone(), |anchor| format!("{}#{anchor}", link.path));

        end = text[..link.span.end.min(end)].rfind(&written).with_context(context)?;
        text.replace_range(end..end + link.path.len(), &format!("{up}{}", place(&target).display()));
        targets.push(target);
    }
    Ok((text, targets))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn linked_files_become_chapters_and_links_follow_them() {
        let root = tempfile::tempdir().unwrap();
        fs::create_dir_all(root.path().join("cli/docs/jobs")).unwrap();
        for (path, text) in [
            ("cli/docs/SUMMARY.md", "[Home](../../README.md)\n- [Jobs](jobs.md)\n"),
            ("README.md", "[![web](cli/docs/web.png)](cli/docs/jobs.md#top)"),
            ("CHANGELOG.md", "# Changes\n[README.md](README.md)"),
            ("cli/docs/jobs.md", "[a](../../CHANGELOG.md) [b](jobs/) [c](#top)"),
            ("cli/docs/jobs/web.hcl", "# [not](a-link.md)\n"),
            ("cli/docs/web.png", "pixels"),
        ] {
            fs::write(root.path().join(path), text).unwrap();
        }

        let files = collect(root.path()).unwrap();
        let text = |path: &str| String::from_utf8_lossy(&files[Path::new(path)]);
        assert_eq!(text("index.md"), "[![web](web.png)](jobs.md#top)");
        assert_eq!(text("web.png"), "pixels");
        assert_eq!(text("jobs.md"), "[a](project/CHANGELOG.md) [b](jobs-source.md) [c](#top)");
        assert_eq!(text("project/CHANGELOG.md"), "# Changes\n[README.md](../index.md)");
        assert_eq!(text("jobs/web.hcl-source.md"), "# web.hcl\n\n`````hcl\n# [not](a-link.md)\n`````\n");
        assert!(text(SUMMARY).ends_with("- [The project]()\n  - [Changes](project/CHANGELOG.md)\n"));
    }
}
