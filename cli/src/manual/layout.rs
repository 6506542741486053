//! Markdown for terminals: headings, paragraphs, lists, tables, code and links.
//!
//! Limits: an image shows only its description. Code blocks are not wrapped, so that they can be copied.

use std::collections::BTreeMap;
use std::mem::take;

use frontend::PROGRAM;
use pulldown_cmark::{Event, Tag, TagEnd};
use text::{clean_path, wrap};

use super::section::{Section, parse};
use super::table::{self, width};
use super::topics::{Topic, topic};

const BOLD: &str = "\u{1b}[1m";
const CYAN: &str = "\u{1b}[36m";
const RESET: &str = "\u{1b}[0m";

/// Stands for a blank within `code`, which stays on one line unless it takes more than half of it.
const FIXED_BLANK: &str = "\u{a0}";

/// Lays out Markdown from the page of `topic` for a terminal of so many columns.
pub(super) fn lay_out(topic: &Topic, markdown: &str, columns: usize, coloured: bool) -> String {
    let mut out = Output { topic: topic.name, columns, coloured, ..Output::default() };
    for event in parse(markdown) {
        match event {
            Event::Start(tag) => out.start(&tag),
            Event::End(tag) => out.end(tag),
            Event::Text(code) if out.in_code_block => out.inline.push_str(&code),
            Event::Text(text) | Event::InlineHtml(text) => {
                out.words(if out.bold > 0 { BOLD } else { "" }, &text)
            }
            Event::Code(code) => out.code(&code),
            Event::SoftBreak | Event::HardBreak => out.inline.push(' '),
            _ => {}
        }
    }
    format!("{}\n", out.text.trim_end())
}

#[derive(Default)]
struct Output {
    topic: &'static str,
    columns: usize,
    coloured: bool,
    text: String,
    /// The paragraph, cell or code block that is being read.
    inline: String,
    /// The number of open tags that make text bold.
    bold: usize,
    in_code_block: bool,
    /// The next number of each open list; `None` for bullets.
    lists: Vec<Option<u64>>,
    /// The markers of the open list items, which turn into blanks after their first line.
    markers: Vec<String>,
    rows: Vec<Vec<String>>,
    /// The destination of the open link, and where its text starts in `inline`.
    link: (String, usize),
    /// The sections of the pages that links have led to.
    sections: BTreeMap<&'static str, Vec<Section>>,
}

impl Output {
    fn start(&mut self, tag: &Tag<'_>) {
        match tag {
            Tag::Heading { .. } | Tag::Strong => self.bold += 1,
            Tag::CodeBlock(_) => {
                self.paragraph();
                self.in_code_block = true;
            }
            Tag::List(first) => {
                self.paragraph();
                self.lists.push(*first);
            }
            Tag::Item => {
                let number = self.lists.pop().flatten();
                self.lists.push(number.map(|number| number + 1));
                self.markers.push(number.map_or_else(|| "- ".to_owned(), |number| format!("{number}. ")));
            }
            Tag::TableHead => {
                self.paragraph();
                self.bold += 1;
                self.rows.push(Vec::new());
            }
            Tag::TableRow => self.rows.push(Vec::new()),
            Tag::Link { dest_url, .. } => self.link = (dest_url.to_string(), self.inline.len()),
            _ => {}
        }
    }

    fn end(&mut self, tag: TagEnd) {
        match tag {
            TagEnd::Strong | TagEnd::TableHead => self.bold -= 1,
            TagEnd::Heading(_) => {
                self.bold -= 1;
                self.end_block();
            }
            TagEnd::Paragraph => self.end_block(),
            TagEnd::CodeBlock => {
                self.in_code_block = false;
                for line in take(&mut self.inline).lines() {
                    self.line(&format!("    {}", self.styled(CYAN, line)));
                }
                self.end_block();
            }
            TagEnd::Item => {
                self.paragraph();
                self.markers.pop();
            }
            TagEnd::List(_) => {
                self.lists.pop();
                if self.lists.is_empty() {
                    self.end_block();
                }
            }
            TagEnd::TableCell => {
                self.rows.last_mut().expect("a cell is in a row").push(take(&mut self.inline))
            }
            TagEnd::Table => {
                for line in table::lay_out(&take(&mut self.rows), self.room()) {
                    self.line(&line);
                }
                self.end_block();
            }
            TagEnd::Link => self.end_link(),
            _ => {}
        }
    }

    /// Adds the way to a link's destination: a command, a path in the repository, or a URL.
    fn end_link(&mut self) {
        let (url, start) = take(&mut self.link);
        let (file, anchor) = url.split_once('#').unwrap_or((&url, ""));
        // A table of subcommands or nested blocks names them already, and its first column must stay narrow.
        if file.is_empty() && self.rows.last().is_some_and(Vec::is_empty) {
            return;
        }
        let page = if file.is_empty() { topic(self.topic) } else { file.strip_suffix(".md").and_then(topic) };

        let way = match page {
            Some(page) => {
                let sections = self.sections.entry(page.name).or_insert_with(|| page.sections());
                let section = sections.iter().find(|section| section.anchor == anchor);
                format!(
                    "{PROGRAM} help {}",
                    section.map_or_else(|| page.name.to_owned(), Section::help_words)
                )
            }
            None if url.contains(':') => url,
            None => clean_path(&format!("cli/docs/{file}")),
        };
        if !self.inline[start..].replace(FIXED_BLANK, " ").contains(&way) {
            self.inline.push_str(" (");
            self.code(&way);
            self.inline.push(')');
        }
    }

    fn code(&mut self, code: &str) {
        let blank = if code.len() <= self.columns / 2 { FIXED_BLANK } else { " " };
        self.words(if self.bold > 0 { BOLD } else { CYAN }, &code.replace(' ', blank));
    }

    /// Styles each word by itself, so that a line may break between any two.
    fn words(&mut self, style: &str, text: &str) {
        let words: Vec<String> = text.split(' ').map(|word| self.styled(style, word)).collect();
        self.inline.push_str(&words.join(" "));
    }

    fn styled(&self, style: &str, text: &str) -> String {
        let is_plain = !self.coloured || style.is_empty() || text.is_empty();
        if is_plain { text.to_owned() } else { format!("{style}{text}{RESET}") }
    }

    fn room(&self) -> usize {
        self.columns.saturating_sub(self.markers.concat().len())
    }

    fn paragraph(&mut self) {
        if !self.inline.is_empty() {
            for line in wrap(&take(&mut self.inline), self.room(), width) {
                self.line(&line);
            }
        }
    }

    fn end_block(&mut self) {
        self.paragraph();
        if !self.text.ends_with("\n\n") {
            self.text.push('\n');
        }
    }

    fn line(&mut self, line: &str) {
        let line = self.markers.concat() + &line.replace(FIXED_BLANK, " ");
        self.text.push_str(line.trim_end());
        self.text.push('\n');
        for marker in &mut self.markers {
            *marker = " ".repeat(marker.len());
        }
    }
}
