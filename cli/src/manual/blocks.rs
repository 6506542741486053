//! Blocks and keys of job files by their paths, such as `job.group.update.canary`.
//!
//! Limits: they are read from the generated reference. There a block's heading is its path, its keys are the first column of
//! its table, and its other paths have only a "See" link.

use std::collections::{BTreeMap, BTreeSet};

use text::nearest_name;

use super::section::{Section, row_names};
use super::topics::{Topic, topics};

/// Every block by each of its paths.
pub(super) struct Blocks(BTreeMap<String, Section>);

/// A block, or one of its keys.
#[derive(Clone, Copy)]
pub(super) struct Entry<'a> {
    pub(super) block: &'a Section,
    pub(super) key: Option<&'a str>,
}

impl Blocks {
    pub(super) fn of_manual() -> Self {
        Self::new(topics().filter(|topic| topic.has_blocks()))
    }

    fn new(pages: impl IntoIterator<Item = &'static Topic>) -> Self {
        let sections: Vec<Section> =
            pages.into_iter().flat_map(Topic::sections).filter(Section::is_block).collect();
        let by_path = sections.iter().map(|section| {
            let main = main_path(section).and_then(|path| sections.iter().find(|other| other.title == path));
            (section.title.clone(), main.unwrap_or(section).clone())
        });
        Self(by_path.collect())
    }

    /// Returns every block and key under each of its paths.
    pub(super) fn entries(&self) -> BTreeMap<String, Entry<'_>> {
        let mut entries = BTreeMap::new();
        // A nested block sorts after its parent, and so replaces the row that names it there.
        for (path, block) in &self.0 {
            entries.insert(path.clone(), Entry { block, key: None });
            for key in block.text.lines().flat_map(row_names) {
                entries.insert(format!("{path}.{key}"), Entry { block, key: Some(key) });
            }
        }
        entries
    }

    /// Returns the distinct entries whose path is `name` or ends with it. Blocks win over keys.
    pub(super) fn find(&self, name: &str) -> Vec<Entry<'_>> {
        let entries = self.entries();
        if let Some(entry) = entries.get(name) {
            return vec![*entry];
        }

        let suffix = format!(".{name}");
        let matching = entries.into_iter().filter(|(path, _)| path.ends_with(&suffix));
        let distinct: BTreeMap<_, _> = matching.map(|(_, entry)| (entry.path(), entry)).collect();
        let (blocks, keys): (Vec<_>, Vec<_>) = distinct.into_values().partition(|entry| entry.key.is_none());
        if blocks.is_empty() { keys } else { blocks }
    }

    /// Returns the paths that a misspelt or misplaced name may mean.
    pub(super) fn suggest(&self, name: &str) -> Vec<String> {
        let entries = self.entries();
        let known: BTreeSet<&str> = entries.keys().flat_map(|path| path.split('.')).collect();
        let correct = |word| {
            if known.contains(word) {
                word
            } else {
                nearest_name(word, known.iter().copied()).unwrap_or(word)
            }
        };
        let words: Vec<&str> = name.split('.').map(correct).collect();

        let mut tails = (0..words.len()).map(|start| self.find(&words[start..].join(".")));
        tails.find(|found| !found.is_empty()).unwrap_or_default().iter().map(Entry::path).collect()
    }
}

impl Entry<'_> {
    pub(super) fn path(&self) -> String {
        self.key.map_or_else(|| self.block.title.clone(), |key| format!("{}.{key}", self.block.title))
    }

    /// Returns the section of a block. A key gets the block's heading and a table of its own row.
    pub(super) fn markdown(&self) -> String {
        let Some(key) = self.key else { return self.block.text.to_owned() };

        let mut text = format!("## `{}`\n", self.block.title);
        for table in self.block.text.split("\n\n") {
            if let Some(row) = table.lines().find(|row| row_names(row).any(|name| name == key)) {
                text.extend(table.lines().take(2).chain([row, ""]).map(|line| format!("\n{line}")));
            }
        }
        text
    }
}

/// Returns the path under which a block is described, if this section only refers to it.
pub(super) fn main_path(section: &Section) -> Option<&'static str> {
    section.body.trim().strip_prefix("See [`")?.split('`').next().filter(|_| section.is_block())
}

#[cfg(test)]
mod tests {
    use super::*;

    const PAGE: Topic = Topic {
        name: "job-reference",
        about: "",
        text: "# Jobs\n\n## `job.update`\n\nSee [`job.group.update`](#jobgroupupdate).\n\n\
            ## `job.group`\n\n| key | meaning |\n|---|---|\n| `update` | a block |\n| `delay` | a |\n\n\
            ## `job.group.update`\n\nRollouts.\n\n| key | meaning |\n|---|---|\n| `canary` | b |\n| `delay` | c |\n",
    };

    #[test]
    fn any_path_or_its_end_finds_a_block_or_key() {
        let blocks = Blocks::new([&PAGE]);
        for (name, paths) in [
            ("job.group.update", &["job.group.update"][..]),
            ("job.update", &["job.group.update"]),
            ("update", &["job.group.update"]),
            ("job.update.canary", &["job.group.update.canary"]),
            ("canary", &["job.group.update.canary"]),
            ("delay", &["job.group.delay", "job.group.update.delay"]),
            ("date", &[]),
            ("", &[]),
        ] {
            assert_eq!(blocks.find(name).iter().map(Entry::path).collect::<Vec<_>>(), paths, "{name}");
        }
    }

    #[test]
    fn a_key_shows_only_its_row() {
        let blocks = Blocks::new([&PAGE]);
        assert!(blocks.find("update")[0].markdown().contains("Rollouts."));
        let expected = "## `job.group.update`\n\n| key | meaning |\n|---|---|\n| `delay` | c |\n";
        assert_eq!(blocks.find("update.delay")[0].markdown(), expected);
    }

    #[test]
    fn misspelt_and_misplaced_names_get_suggestions() {
        let blocks = Blocks::new([&PAGE]);
        assert_eq!(blocks.suggest("job.gruop.updaet"), ["job.group.update"]);
        assert_eq!(blocks.suggest("job.canary"), ["job.group.update.canary"]);
        assert!(blocks.suggest("job.zebra").is_empty());
    }
}
