//! The shell: the document that loads the script, with the dialogs that all pages share.
//!
//! Limits: it holds nothing of the cluster, so another site that opens it learns nothing.

use maud::{DOCTYPE, Markup, html};

use crate::{BUILD, FILES};

/// Keyboard shortcuts: default keys, an entry of `COMMANDS` in `keys.js` or a section, description.
const KEYS: [(&str, &str, &str); 15] = [
    ("/", "filter", "Filter or search"),
    ("j", "next", "Next row"),
    ("k", "previous", "Previous row"),
    ("x", "select", "Select row"),
    ("l", "logs", "Logs"),
    ("p", "pause", "Pause log"),
    ("u", "up", "One level up"),
    ("?", "settings", "This list"),
    ("g o", "overview", "Overview"),
    ("g j", "jobs", "Jobs"),
    ("g c", "clients", "Clients"),
    ("g t", "topology", "Map"),
    ("g s", "servers", "Servers"),
    ("g v", "variables", "Variables"),
    ("g e", "evaluations", "Evaluations"),
];

/// The document for a path below `/ui/`.
///
/// Files are named relative to it, so that it works below any prefix of a proxy. A proxy may have decoded `%2F`, which
/// makes the path look deeper than it is in the browser; hence it goes up one level at most, and files are served at any depth.
/// `sockets` tells the script that a WebSocket is likely to reach the agent.
#[must_use]
pub fn shell(path: &str, sockets: bool) -> String {
    let up = if path.trim_start_matches("/ui/").contains('/') { "../" } else { "" };
    let file = |suffix: &str| format!("{up}files/nomadctl-{}{suffix}", *BUILD);
    let page = html! {
        (DOCTYPE)
        html lang="en" {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                title { "nomadctl" }
                link rel="icon" href=(file(".svg"));
                link rel="stylesheet" href=(file(".css"));
                script type="module" src=(file(".js")) {}
                // Otherwise the browser would discover the modules one level of imports at a time.
                @for module in FILES.iter().filter(|file| file.is_module()) {
                    link rel="modulepreload" href=(file(module.suffix));
                }
            }
            body data-sockets[sockets] {
                div #page {
                    // Painted while the script asks for the page.
                    header #top { a .brand { "nomadctl" } }
                    noscript { "This page needs JavaScript." }
                }
                div #announcement .unseen role="status" {}
                (dialogs())
            }
        }
    };
    page.into_string()
}

fn dialogs() -> Markup {
    let close = html! { div .buttons { button type="button" data-click="close" { "Close" } } };
    html! {
        dialog #message aria-label="Message" { p .text {} (close) }
        dialog #palette aria-label="Jump to" closedby="any" {
            input data-input="suggest" aria-label="Jump to" placeholder="Job, client, allocation or action" maxlength="200";
            div .results {}
        }
        dialog #settings aria-label="Settings" data-input="saveSettings" closedby="any" {
            h2 { "Settings" }
            div .keys {
                label { "Theme" select name="theme" { option { "system" } option { "light" } option { "dark" } } }
                label { "Rows" select name="density" { option { "compact" } option { "comfortable" } } }
                label { "Shortcuts" select name="keys" { option { "on" } option { "off" } } }
                @for (keys, command, text) in KEYS { label { (text) input name=(command) value=(keys); } }
            }
            p .muted { "Ctrl K jumps to anything. Enter opens a row." }
            (close)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_imported_module_is_preloaded() {
        let document = shell("/ui/jobs", true);
        let lines = FILES.iter().flat_map(|file| file.content.lines());
        let imports: Vec<&str> =
            lines.filter_map(|line| line.split_once(" from \"./")?.1.strip_suffix("\";")).collect();
        assert!(imports.contains(&"dom.js"));

        for name in imports.into_iter().chain(["main.js"]) {
            let link = format!(r#"<link rel="modulepreload" href="files/nomadctl-{}/{name}">"#, *BUILD);
            assert!(document.contains(&link), "{name}");
        }
    }

    #[test]
    fn files_are_named_relative_to_the_page_and_nothing_is_inline() {
        assert!(shell("/ui/jobs", true).contains("src=\"files/nomadctl-"));
        assert!(shell("/ui/jobs", true).contains("<header id=\"top\">"));
        let deep = shell("/ui/jobs/a/b@default", false);
        assert!(shell("/ui/", true).contains("<body data-sockets>") && deep.contains("<body>"));
        assert!(
            deep.contains("src=\"../files/nomadctl-") && !deep.contains("http") && !deep.contains("style=")
        );
    }
}
