//! Dead links and anchors in Markdown files.
//!
//! Limits: links with a scheme are not followed.

use std::collections::BTreeMap;
use std::path::PathBuf;

use super::Finding;
use crate::markdown;

/// Checks the links of `pages`, which are the Markdown files among the repository's `files`.
pub(super) fn check(pages: &[(PathBuf, String)], files: &[PathBuf], findings: &mut Vec<Finding>) {
    let anchors: BTreeMap<_, _> = pages.iter().map(|(path, text)| (path, markdown::anchors(text))).collect();
    for (path, text) in pages {
        for link in markdown::links(text) {
            let target = link.target(path).filter(|target| files.iter().any(|file| file.starts_with(target)));
            let rule = match (target, &link.anchor) {
                (None, _) => format!("dead link: the repository has no {}", link.path),
                (Some(target), Some(anchor))
                    if !anchors.get(&target).is_some_and(|all| all.contains(anchor)) =>
                {
                    format!("dead link: {} has no heading #{anchor}", target.display())
                }
                (Some(_), _) => continue,
            };
            let line = text[..link.span.start].matches('\n').count() + 1;
            findings.push(Finding { path: path.clone(), line, rule });
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the lines with dead links in `docs/page.md`.
    fn dead_lines(page: &str) -> Vec<usize> {
        let readme = "# `job.group`: A b_c\n## Twice\n## Twice\n```sh\n# comment\n```\n";
        let pages = [("docs/page.md".into(), page.to_owned()), ("README.md".into(), readme.to_owned())];
        let files = ["README.md", "docs/page.md", "docs/examples/a.hcl"].map(PathBuf::from);

        let mut findings = Vec::new();
        check(&pages, &files, &mut findings);
        findings.iter().map(|finding| finding.line).collect()
    }

    #[test]
    fn links_to_files_folders_and_headings_pass() {
        let page = "# Top\n[a](#top) [b](../README.md#jobgroup-a-b_c) [c](../README.md#twice-1)\n\
            [d](examples/) [e](./examples/a.hcl) [f](https://example.com/x) `[g](code.md)`";
        assert_eq!(dead_lines(page), [0; 0]);
    }

    #[test]
    fn each_dead_link_is_reported_with_its_line() {
        let page = "[a](gone.md)\n![b](gone.png)\n[c](#top)\n[d](../README.md#comment)\n[e](../README.md#twice-2)\n\
            [f](../../README.md)\n[g](/README.md)\n[h](exam)\n\n[i]: gone.md";
        assert_eq!(dead_lines(page), [1, 2, 3, 4, 5, 6, 7, 8, 10]);
    }
}
