//! Scenario files: the cluster to start, files and steps, and deliberate differences from Nomad.

use std::collections::BTreeSet;
use std::path::{Component, Path, PathBuf};

use anyhow::{Context, Result, bail, ensure};

use super::archive::{self, Section};
use crate::run::root;

const DEFAULT_TIMEOUT_SECS: u32 = 300;

/// Needs that are programs which an ordinary test run does not install.
const EXTERNAL_PROGRAMS: [&str; 3] = ["consul", "traefik", "vault"];
const OTHER_NEEDS: [&str; 4] = ["acl", "bridge", "clocks", "docker"];

#[derive(Debug, Default)]
pub(super) struct Scenario {
    /// `SUBJECT/NAME`.
    pub(super) name: String,
    pub(super) clients: u8,
    pub(super) separate_server: bool,
    pub(super) needs: BTreeSet<String>,
    pub(super) quick: bool,
    /// Whether it is about what only nomadctl does, so that its steps are the whole test.
    pub(super) unrecorded: bool,
    pub(super) timeout_secs: u32,
    /// The files of the working directory, including `steps`.
    pub(super) files: Vec<Section>,
    /// Observations in which nomadctl differs on purpose, each with the text expected of it.
    pub(super) differences: Vec<Section>,
}

impl Scenario {
    pub(super) fn parse(name: &str, text: &str) -> Result<Self> {
        let (header, sections) = archive::parse(text)?;
        let mut scenario =
            Self { name: name.to_owned(), clients: 1, timeout_secs: DEFAULT_TIMEOUT_SECS, ..Self::default() };

        for (number, line) in (1..).zip(header.lines()) {
            if !line.is_empty() && !line.starts_with('#') {
                scenario.apply_setting(line).with_context(|| format!("line {number}"))?;
            }
        }
        for section in sections {
            scenario.add_section(section)?;
        }

        ensure!(archive::find(&scenario.files, "steps").is_some(), "the section `-- steps --` is missing");
        if let Some(program) = scenario.external_programs().next() {
            ensure!(!scenario.quick, "a quick scenario cannot need {program}");
        }
        Ok(scenario)
    }

    /// Loads the scenarios whose names contain one of the filters, or all if there is no filter.
    pub(super) fn load_matching(filters: &[&str]) -> Result<Vec<Self>> {
        let mut names = stored_names()?;
        for filter in filters {
            ensure!(names.iter().any(|name| name.contains(filter)), "no scenario matches {filter:?}");
        }
        names.retain(|name| filters.is_empty() || filters.iter().any(|filter| name.contains(filter)));

        let load = |name: &String| {
            let path = directory().join(format!("{name}.txt"));
            Self::parse(name, &std::fs::read_to_string(&path)?).with_context(|| path.display().to_string())
        };
        names.iter().map(load).collect()
    }

    pub(super) fn recording_path(&self) -> PathBuf {
        directory().join(format!("{}.recorded", self.name))
    }

    pub(super) fn external_programs(&self) -> impl Iterator<Item = &'static str> {
        EXTERNAL_PROGRAMS.into_iter().filter(|program| self.needs.contains(*program))
    }

    /// Returns the needs as the header lists them.
    pub(super) fn needs_line(&self) -> String {
        Vec::from_iter(self.needs.iter().map(String::as_str)).join(" ")
    }

    /// Returns a checksum of the parts that can change what Nomad shows.
    pub(super) fn checksum(&self) -> String {
        let mut crc = flate2::Crc::new();
        crc.update(&[self.clients, self.separate_server.into()]);
        crc.update(self.needs_line().as_bytes());
        crc.update(archive::format(&self.files).as_bytes());
        format!("{:08x}", crc.sum())
    }

    fn apply_setting(&mut self, line: &str) -> Result<()> {
        match line.split_once(": ") {
            Some(("clients", count)) => self.clients = count.parse()?,
            Some(("server", "separate")) => self.separate_server = true,
            Some(("quick", quick)) => self.quick = quick.parse()?,
            Some(("recording", "none")) => self.unrecorded = true,
            Some(("timeout", seconds)) => self.timeout_secs = seconds.parse()?,
            Some(("needs", needs)) => {
                for need in needs.split_whitespace() {
                    let is_known = EXTERNAL_PROGRAMS.contains(&need) || OTHER_NEEDS.contains(&need);
                    ensure!(is_known, "unknown need {need:?}");
                    self.needs.insert(need.to_owned());
                }
            }
            // Checked by the key coverage test, which has the field tables.
            Some(("keys", _)) => {}
            _ => bail!("unknown setting {line:?}"),
        }
        Ok(())
    }

    fn add_section(&mut self, section: Section) -> Result<()> {
        if let Some(name) = section.name.strip_prefix("differs: ") {
            ensure!(section.text.starts_with("# "), "the difference in {name:?} gives no reason");
            let text = section.text.split_inclusive('\n').skip_while(|line| line.starts_with('#')).collect();
            self.differences.push(Section { name: name.to_owned(), text });
        } else {
            let is_inside =
                Path::new(&section.name).components().all(|part| matches!(part, Component::Normal(_)));
            ensure!(is_inside, "the file {:?} is outside the working directory", section.name);
            self.files.push(section);
        }
        Ok(())
    }
}

fn directory() -> PathBuf {
    root().join("testdata/compare")
}

fn stored_names() -> Result<BTreeSet<String>> {
    let mut names = BTreeSet::new();
    for subject in directory().read_dir()? {
        let subject = subject?;
        if !subject.file_type()?.is_dir() {
            continue;
        }

        for file in subject.path().read_dir()? {
            if let Some(stem) = file?.file_name().to_string_lossy().strip_suffix(".txt") {
                names.insert(format!("{}/{stem}", subject.file_name().display()));
            }
        }
    }
    Ok(names)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn mistakes_are_named() {
        for (text, message) in [
            ("# Title\nnodes: 2", r#"line 2: unknown setting "nodes: 2""#),
            ("needs: docker etcd", r#"line 1: unknown need "etcd""#),
            ("clients: 2", "the section `-- steps --` is missing"),
            ("quick: true\nneeds: vault\n-- steps --", "a quick scenario cannot need vault"),
            ("-- differs: a --\n1", r#"the difference in "a" gives no reason"#),
            ("-- ../a --", r#"the file "../a" is outside the working directory"#),
        ] {
            assert_eq!(format!("{:#}", Scenario::parse("test", text).unwrap_err()), message);
        }
    }
}
