//! Text archives in the manner of Go's txtar: a header, then sections that each begin with a line `-- NAME --`.

use anyhow::{Result, ensure};

/// A named text: a file of a scenario, or an observation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Section {
    pub(super) name: String,
    /// Whole lines, without empty ones at the end.
    pub(super) text: String,
}

/// Splits an archive into its header and its sections, whose names must be unique.
pub(super) fn parse(archive: &str) -> Result<(String, Vec<Section>)> {
    let mut header = String::new();
    let mut sections: Vec<Section> = Vec::new();

    for line in archive.split_terminator('\n') {
        if let Some(name) = line.strip_prefix("-- ").and_then(|rest| rest.strip_suffix(" --")) {
            ensure!(find(&sections, name).is_none(), "the name {name:?} is used twice");
            sections.push(Section { name: name.to_owned(), text: String::new() });
        } else {
            sections.last_mut().map_or(&mut header, |section| &mut section.text).extend([line, "\n"]);
        }
    }

    for Section { text, .. } in &mut sections {
        while text == "\n" || text.ends_with("\n\n") {
            text.pop();
        }
    }
    Ok((header, sections))
}

/// Formats sections as [`parse`] reads them.
pub(super) fn format(sections: &[Section]) -> String {
    sections.iter().flat_map(|section| ["-- ", &section.name, " --\n", &section.text]).collect()
}

/// Returns the text of the section with this name.
pub(super) fn find<'a>(sections: &'a [Section], name: &str) -> Option<&'a str> {
    sections.iter().find(|section| section.name == name).map(|section| section.text.as_str())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_empty_lines_between_sections_are_dropped() {
        let (header, sections) = parse("head\n-- a --\n\n1 \r\n\n\n-- b --\n\n-- c --\n2").unwrap();

        assert_eq!(header, "head\n");
        assert_eq!(format(&sections), "-- a --\n\n1 \r\n-- b --\n-- c --\n2\n");
    }

    #[test]
    fn a_repeated_name_is_refused() {
        assert_eq!(parse("-- a --\n-- a --\n").unwrap_err().to_string(), r#"the name "a" is used twice"#);
    }
}
