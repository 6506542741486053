//! Static files: one script, one style sheet and an icon, named after the hash of their contents.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::LazyLock;

/// The parts of the script share one module scope, so that a page needs one request for them.
const SCRIPT: &str = concat!(
    include_str!("../files/base.js"),
    include_str!("../files/account.js"),
    include_str!("../files/page.js"),
    include_str!("../files/update.js"),
    include_str!("../files/time.js"),
    include_str!("../files/change.js"),
    include_str!("../files/draft.js"),
    include_str!("../files/run.js"),
    include_str!("../files/variable.js"),
    include_str!("../files/log.js"),
    include_str!("../files/client.js"),
    include_str!("../files/terminal.js"),
    include_str!("../files/keys.js"),
    include_str!("../files/start.js"),
);
const STYLE: &str = include_str!("../files/style.css");

/// A file that pages load.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct File {
    extension: &'static str,
    /// Its media type.
    pub kind: &'static str,
    text: &'static str,
}

impl File {
    /// Its content without indentation and lines of comment. Line numbers stay, and no string may span lines.
    #[must_use]
    pub fn content(&self) -> String {
        let is_comment =
            |line: &str| line.starts_with("//") || (line.starts_with("/*") && line.ends_with("*/"));
        let lines = self.text.lines().map(str::trim).map(|line| if is_comment(line) { "" } else { line });
        lines.flat_map(|line| [line, "\n"]).collect()
    }
}

/// All files.
pub static FILES: [File; 3] = [
    File { extension: "js", kind: "text/javascript; charset=utf-8", text: SCRIPT },
    File { extension: "css", kind: "text/css; charset=utf-8", text: STYLE },
    File { extension: "svg", kind: "image/svg+xml", text: include_str!("../files/icon.svg") },
];

/// Identifies this version of the files. A browser that gets a page of another build reloads.
pub static BUILD: LazyLock<String> = LazyLock::new(|| fingerprint(&FILES));

/// A hash that tells contents apart, nothing more.
#[must_use]
pub fn fingerprint(content: &impl Hash) -> String {
    let mut hasher = DefaultHasher::new();
    content.hash(&mut hasher);
    format!("{:016x}", hasher.finish())
}

/// Finds the file at the end of a path: its position in [`FILES`], and whether the name is of this build. During an
/// upgrade a browser may ask for another build's file; it gets the current one, which it must not cache.
#[must_use]
pub fn file(path: &str) -> Option<(usize, bool)> {
    let (build, extension) = path.rsplit_once("/files/nomadctl-")?.1.split_once('.')?;
    let position = FILES.iter().position(|file| file.extension == extension)?;
    (build.len() == BUILD.len()).then(|| (position, build == *BUILD))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn another_build_asks_for_another_name_and_gets_the_current_file() {
        assert_eq!(file(&format!("/ui/jobs/files/nomadctl-{}.css", *BUILD)), Some((1, true)));
        assert_eq!(file("/ui/files/nomadctl-0123456789abcdef.js"), Some((0, false)));
        assert_eq!(file("/ui/files/secret.txt"), None);
    }

    #[test]
    fn comments_are_not_sent() {
        let file = File { text: "// Why.\nf(() => {\n  /* Why. */\n  g(\"http://a\");\n});\n", ..FILES[0] };
        assert_eq!(file.content(), "\nf(() => {\n\ng(\"http://a\");\n});\n");
        let is_whole = |line: &str| line.starts_with("//") || line.matches('`').count().is_multiple_of(2);
        assert!(SCRIPT.lines().map(str::trim).all(is_whole), "a template string spans lines");
    }

    #[test]
    fn text_becomes_markup_in_one_place() {
        assert_eq!(
            ["innerHTML", "createPolicy", "outerHTML"].map(|sink| SCRIPT.matches(sink).count()),
            [1, 1, 0]
        );
    }
}
