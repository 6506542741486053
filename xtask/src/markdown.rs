//! Links and anchors of Markdown files, as GitHub and mdBook read them.
//!
//! Limits: HTML within Markdown is not read.

use std::collections::BTreeSet;
use std::ops::Range;
use std::path::{Component, Path, PathBuf};

use pulldown_cmark::{Event, LinkType, Options, Parser, Tag, TagEnd};

/// A link or an image that stays within the repository.
pub(crate) struct Link {
    /// The destination without its anchor; empty for the same file.
    pub(crate) path: String,
    pub(crate) anchor: Option<String>,
    /// The bytes of the whole link, or of its definition.
    pub(crate) span: Range<usize>,
}

impl Link {
    /// Returns the linked path, given that of the file with the link; `None` if it is absolute or leaves the repository.
    pub(crate) fn target(&self, from: &Path) -> Option<PathBuf> {
        if self.path.is_empty() {
            return Some(from.to_owned());
        }

        let mut target = from.parent()?.to_owned();
        for component in Path::new(&self.path).components() {
            match component {
                Component::Normal(name) => target.push(name),
                Component::CurDir => {}
                Component::ParentDir => target = target.parent()?.to_owned(),
                Component::RootDir | Component::Prefix(_) => return None,
            }
        }
        Some(target)
    }
}

pub(crate) fn is_markdown(path: &Path) -> bool {
    path.extension().is_some_and(|extension| extension == "md")
}

/// Returns the links without a scheme, in the order of their destinations in the text.
pub(crate) fn links(text: &str) -> Vec<Link> {
    let parser = Parser::new_ext(text, Options::ENABLE_TABLES);
    let definitions = parser.reference_definitions().iter();
    let mut found: Vec<_> = definitions.map(|(_, link)| (link.dest.to_string(), link.span.clone())).collect();
    for (event, span) in parser.into_offset_iter() {
        if let Event::Start(Tag::Link { link_type, dest_url, .. } | Tag::Image { link_type, dest_url, .. }) =
            event
            && link_type == LinkType::Inline
        {
            found.push((dest_url.to_string(), span));
        }
    }
    found.retain(|(url, _)| !url.contains(':'));
    found.sort_by_key(|(_, span)| span.end);

    let link = |(url, span): (String, _)| match url.split_once('#') {
        Some((path, anchor)) => Link { path: path.to_owned(), anchor: Some(anchor.to_owned()), span },
        None => Link { path: url, anchor: None, span },
    };
    found.into_iter().map(link).collect()
}

/// Returns the text of each heading.
pub(crate) fn headings(text: &str) -> Vec<String> {
    let (mut headings, mut title) = (Vec::new(), String::new());
    for event in Parser::new_ext(text, Options::ENABLE_TABLES) {
        match event {
            Event::Start(Tag::Heading { .. }) => title.clear(),
            Event::Text(part) | Event::Code(part) => title.push_str(&part),
            Event::End(TagEnd::Heading(_)) => headings.push(title.clone()),
            _ => {}
        }
    }
    headings
}

/// Returns the anchors of the headings. Repeated ones are numbered from `-1`.
pub(crate) fn anchors(text: &str) -> BTreeSet<String> {
    let mut anchors = BTreeSet::new();
    for heading in headings(text) {
        let mut slug = heading.to_lowercase().replace(' ', "-");
        slug.retain(|c| c.is_alphanumeric() || matches!(c, '-' | '_'));

        let (mut anchor, mut repeats) = (slug.clone(), 0);
        while !anchors.insert(anchor) {
            repeats += 1;
            anchor = format!("{slug}-{repeats}");
        }
    }
    anchors
}
