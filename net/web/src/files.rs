//! Static files: the scripts, the style sheet and the icon. They are compiled in and served as written.
//!
//! Their names hold the hash of all of them, so browsers can cache them for good:
//!
//! ```text
//! files/nomadctl-BUILD.js, .css, .svg    the loader, the style sheet and the icon
//! files/nomadctl-BUILD/main.js, …        the ES modules
//! ```
//!
//! Limits: an agent has only its own build. During an upgrade it may be asked for another one, and its first three
//! files then stand in. Its modules never do, since modules of two builds need not fit together; the loader retries.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::LazyLock;

const JAVASCRIPT: &str = "text/javascript; charset=utf-8";

/// The style sheets, in the order of the cascade.
const STYLES: &str = concat!(
    include_str!("../files/styles/theme.css"),
    include_str!("../files/styles/base.css"),
    include_str!("../files/styles/forms.css"),
    include_str!("../files/styles/frame.css"),
    include_str!("../files/styles/headings.css"),
    include_str!("../files/styles/tables.css"),
    include_str!("../files/styles/charts.css"),
    include_str!("../files/styles/cards.css"),
    include_str!("../files/styles/editors.css"),
    include_str!("../files/styles/map.css"),
    include_str!("../files/styles/dialogs.css"),
    include_str!("../files/styles/media.css"),
);

/// A file that pages load.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct File {
    /// The part of its name that follows the build.
    pub(crate) suffix: &'static str,
    /// The value of its `Content-Type` header.
    pub media_type: &'static str,
    /// The text that is served.
    pub content: &'static str,
}

impl File {
    pub(crate) fn is_module(&self) -> bool {
        is_module(self.suffix)
    }
}

macro_rules! module {
    ($name:literal) => {
        File {
            suffix: concat!("/", $name),
            media_type: JAVASCRIPT,
            content: include_str!(concat!("../files/modules/", $name)),
        }
    };
}

/// All files.
pub static FILES: &[File] = &[
    File { suffix: ".js", media_type: JAVASCRIPT, content: include_str!("../files/loader.js") },
    File { suffix: ".css", media_type: "text/css; charset=utf-8", content: STYLES },
    File { suffix: ".svg", media_type: "image/svg+xml", content: include_str!("../files/icon.svg") },
    module!("account.js"),
    module!("address.js"),
    module!("ansi.js"),
    module!("api.js"),
    module!("change.js"),
    module!("chart.js"),
    module!("checks.js"),
    module!("cluster.js"),
    module!("code-field.js"),
    module!("connections.js"),
    module!("dom.js"),
    module!("draft.js"),
    module!("editor.js"),
    module!("encoding.js"),
    module!("exec.js"),
    module!("files.js"),
    module!("highlight.js"),
    module!("job-source.js"),
    module!("keys.js"),
    module!("log-buffer.js"),
    module!("log.js"),
    module!("main.js"),
    module!("markup.js"),
    module!("navigation.js"),
    module!("page.js"),
    module!("palette.js"),
    module!("procedures.js"),
    module!("screen.js"),
    module!("selection.js"),
    module!("settings.js"),
    module!("terminal.js"),
    module!("time.js"),
    module!("token.js"),
    module!("update.js"),
    module!("usage.js"),
    module!("usage-bars.js"),
    module!("variable.js"),
    module!("view.js"),
    module!("widgets.js"),
];

/// Identifies this version of the files. A browser that gets a page of another build reloads.
pub static BUILD: LazyLock<String> = LazyLock::new(|| fingerprint(&FILES));

/// The outcome of looking up a file. The numbers are indexes into [`FILES`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FileLookup {
    /// The file belongs to this build, and will never change.
    Current(usize),
    /// This file stands in for one of another build, and must not be cached.
    Substitute(usize),
    /// The path names a module that this build does not have.
    Missing,
}

/// A hash that tells contents apart, nothing more.
#[must_use]
pub fn fingerprint(content: &impl Hash) -> String {
    let mut hasher = DefaultHasher::new();
    content.hash(&mut hasher);
    format!("{:016x}", hasher.finish())
}

/// Looks up the file at the end of a path. Returns `None` for the path of a page.
#[must_use]
pub fn file(path: &str) -> Option<FileLookup> {
    let (_, name) = path.rsplit_once("/files/nomadctl-")?;
    let (build, suffix) = name.split_at_checked(BUILD.len())?;
    if !build.bytes().all(|byte| byte.is_ascii_hexdigit()) {
        return None;
    }

    match FILES.iter().position(|file| file.suffix == suffix) {
        Some(index) if build == *BUILD => Some(FileLookup::Current(index)),
        _ if is_module(suffix) => Some(FileLookup::Missing),
        index => index.map(FileLookup::Substitute),
    }
}

fn is_module(suffix: &str) -> bool {
    suffix.starts_with('/')
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::path::Path;

    use super::*;

    #[test]
    fn every_file_is_found_at_any_depth() {
        for (index, File { suffix, .. }) in FILES.iter().enumerate() {
            for folder in ["/ui", "/ui/jobs/web"] {
                let path = format!("{folder}/files/nomadctl-{}{suffix}", *BUILD);
                assert_eq!(file(&path), Some(FileLookup::Current(index)), "{path}");
            }
        }
    }

    #[test]
    fn similar_paths_are_pages() {
        for name in
            ["secret.txt", "nomadctl-1.js", "nomadctl-0123456789abcdef.txt", "nomadctl-sixteen-letters-/a.js"]
        {
            assert_eq!(file(&format!("/ui/files/{name}")), None, "{name}");
        }
    }

    #[test]
    fn every_module_and_style_sheet_is_served_as_written() {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("files");
        let entries =
            ["modules", "styles"].into_iter().flat_map(|folder| fs::read_dir(root.join(folder)).unwrap());

        for path in entries.map(|entry| entry.unwrap().path()) {
            if path.extension().is_some_and(|extension| extension == "js" || extension == "css") {
                let source = fs::read_to_string(&path).unwrap();
                assert!(
                    FILES.iter().any(|file| file.content.contains(&source)),
                    "{} is not listed",
                    path.display()
                );
            }
        }
    }

    #[test]
    fn text_becomes_markup_in_one_place() {
        let uses = |sink: &str| FILES.iter().map(|file| file.content.matches(sink).count()).sum::<usize>();
        assert_eq!(["innerHTML", "createPolicy", "outerHTML"].map(uses), [1, 1, 0]);
    }
}
