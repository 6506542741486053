//! Release notes: a version's section of the changelog.

use anyhow::{Result, ensure};

/// Returns the notes for a tag, which must name the version.
pub(super) fn notes(changelog: &str, version: &str, tag: &str) -> Result<String> {
    ensure!(tag.strip_prefix('v') == Some(version), "the tag is {tag}, but Cargo.toml has version {version}");

    let is_heading = |line: &str| line.split_whitespace().take(2).eq(["##", version]);
    let rest = changelog.split_inclusive('\n').skip_while(|line| !is_heading(line)).skip(1);
    let section: String = rest.take_while(|line| !line.starts_with("## ")).collect();
    ensure!(!section.trim().is_empty(), "CHANGELOG.md says nothing about {version}");
    Ok(section.trim().to_owned())
}

#[cfg(test)]
mod tests {
    use super::notes;

    const CHANGELOG: &str = "## 3.0.0-dev\nnext\n## 2.0.0 (abc)\n\n### New\nthis\n\n## 1.0.0\nold\n";

    #[test]
    fn the_notes_are_the_section_of_the_version() {
        assert_eq!(notes(CHANGELOG, "2.0.0", "v2.0.0").unwrap(), "### New\nthis");
    }

    #[test]
    fn tag_version_and_changelog_must_agree() {
        let error = |version| notes(CHANGELOG, version, "v3.0.0").unwrap_err().to_string();
        assert_eq!(error("3.0.0-dev"), "the tag is v3.0.0, but Cargo.toml has version 3.0.0-dev");
        assert_eq!(error("3.0.0"), "CHANGELOG.md says nothing about 3.0.0");
    }
}
