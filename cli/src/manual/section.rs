//! Sections of a page: a heading and the text below it.

use std::collections::BTreeMap;

use pulldown_cmark::{Event, Options, Parser, Tag, TagEnd};

use super::topics::Topic;

/// One heading of a page. The first is the page's title.
#[derive(Clone)]
pub(super) struct Section {
    pub(super) topic: &'static Topic,
    /// The heading without markup.
    pub(super) title: String,
    /// The name that links use for it.
    pub(super) anchor: String,
    /// The Markdown between this heading and the next.
    pub(super) body: &'static str,
    /// The Markdown of heading, body and subsections.
    pub(super) text: &'static str,
}

impl Section {
    /// Tells whether it describes a block of job files, whose path is then its title.
    pub(super) fn is_block(&self) -> bool {
        self.topic.has_blocks() && self.text.starts_with("## `")
    }

    /// Returns the words after `help` that show it.
    pub(super) fn help_words(&self) -> String {
        if self.text.starts_with("# ") {
            self.topic.name.to_owned()
        } else if self.is_block() && self.title.contains('.') {
            self.title.clone()
        } else {
            format!("{} {}", self.topic.name, self.anchor)
        }
    }
}

impl Topic {
    /// Tells whether the page has a section for each block of the job language or of the drivers.
    pub(super) fn has_blocks(&self) -> bool {
        self.name.ends_with("-reference")
    }

    /// Splits the page at its headings.
    pub(super) fn sections(&'static self) -> Vec<Section> {
        let headings = parse(self.text).into_offset_iter().filter_map(|(event, span)| match event {
            Event::Start(Tag::Heading { level, .. }) => Some((level, span)),
            _ => None,
        });
        let headings: Vec<_> = headings.collect();

        let (mut sections, mut repeats) = (Vec::new(), BTreeMap::new());
        for (index, (level, span)) in headings.iter().enumerate() {
            let later = &headings[index + 1..];
            let [body_end, end] = [later.first(), later.iter().find(|(other, _)| other <= level)]
                .map(|next| next.map_or(self.text.len(), |(_, span)| span.start));

            let title = plain_text(&self.text[span.clone()]).trim().to_owned();
            let anchor = match *repeats.entry(slug(&title)).and_modify(|count| *count += 1).or_insert(0) {
                0 => slug(&title),
                count => format!("{}-{count}", slug(&title)),
            };
            let (body, text) = (&self.text[span.end..body_end], &self.text[span.start..end]);
            sections.push(Section { topic: self, title, anchor, body, text });
        }
        sections
    }
}

/// Parses the Markdown dialect of the manual.
pub(super) fn parse(markdown: &str) -> Parser<'_> {
    Parser::new_ext(markdown, Options::ENABLE_TABLES)
}

/// Returns the anchor that GitHub and mdBook make of a heading.
pub(super) fn slug(title: &str) -> String {
    let mut slug = title.to_lowercase().replace(' ', "-");
    slug.retain(|c| c.is_alphanumeric() || matches!(c, '-' | '_'));
    slug
}

/// Removes the markup. Each paragraph, list item and table row becomes one line.
pub(super) fn plain_text(markdown: &str) -> String {
    let mut text = String::new();
    for event in parse(markdown) {
        match event {
            Event::Text(part) | Event::Code(part) => text.push_str(&part),
            Event::SoftBreak => text.push(' '),
            Event::Start(Tag::TableCell) if !text.is_empty() && !text.ends_with(['\n', ' ']) => {
                text.push_str(" | ")
            }
            Event::End(TagEnd::Paragraph | TagEnd::Item | TagEnd::TableHead | TagEnd::TableRow) => {
                text.push('\n')
            }
            _ => {}
        }
    }
    text
}

/// Returns the code spans in the first cell of a table row; none for any other line.
pub(super) fn row_names(line: &str) -> impl Iterator<Item = &str> {
    let cell = line.strip_prefix("| ").and_then(|row| row.split(" |").next());
    cell.unwrap_or_default().split('`').skip(1).step_by(2)
}
