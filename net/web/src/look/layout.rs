//! Layout elements: headings, tabs, plain tables, figures and diffs.

use maud::{Markup, html};

/// The heading of a page, with a note beside it and actions at the right.
pub(crate) fn heading(title: &str, note: Markup, actions: Markup) -> Markup {
    html! { div #title .title { h1 { (title) } (note) div .actions { (actions) } } }
}

/// The link to the page one level up.
pub(crate) fn breadcrumb(path: &str, name: &str) -> Markup {
    html! { p .path { a href=(path) { (name) } " /" } }
}

/// Tabs of (address, name, whether it is the current one).
pub(crate) fn tabs<'a>(label: &str, tabs: impl IntoIterator<Item = (String, &'a str, bool)>) -> Markup {
    tabs_with_menu(label, tabs, &[])
}

/// Tabs, followed by a menu of the rarer ones. It bears the name of the current one, if that is in it.
pub(crate) fn tabs_with_menu<'a>(
    label: &str,
    tabs: impl IntoIterator<Item = (String, &'a str, bool)>,
    rare: &[(String, &'a str, bool)],
) -> Markup {
    let link = |(address, name, is_current): &(String, &str, bool)| {
        html! { a href=(address) aria-current=[is_current.then_some("page")] { (name) } }
    };
    let current = rare.iter().find(|(.., is_current)| *is_current).map(|(_, name, _)| *name);
    html! {
        nav .tabs aria-label=(label) {
            @for tab in tabs { (link(&tab)) }
            @if !rare.is_empty() {
                details #more-tabs data-reader-opens {
                    summary aria-current=[current.map(|_| "true")] { (current.unwrap_or("More")) }
                    div { @for tab in rare { (link(tab)) } }
                }
            }
        }
    }
}

/// A text with a button that copies it.
pub(crate) fn copyable(text: &str) -> Markup {
    html! {
        span .id { (text) } " "
        button .copy type="button" data-click="copy" data-text=(text) aria-label={ "Copy " (text) } { "Copy" }
    }
}

/// A short table without filters. A head that starts with `#` is over numbers.
/// One that begins with `~` is left out on narrow screens, like cells of the class `minor`.
pub(crate) fn table(heads: &[&str], rows: Markup) -> Markup {
    html! {
        div .scroll { table {
            thead { tr { @for head in heads { th .number[head.starts_with('#')].minor[head.starts_with('~')] { (head.trim_start_matches(['#', '~'])) } } } }
            tbody { (rows) }
        } }
    }
}

/// A card with one large figure.
pub(crate) fn figure(name: &str, value: &str, detail: Markup) -> Markup {
    html! { div .figure { span .muted { (name) } b { (value) } div { (detail) } } }
}

/// A tree of differences, each line in the colour of its marker.
pub(crate) fn diff(tree: &str) -> Markup {
    const MAX_LINES: usize = 2_000;
    let class = |line: &str| match line.trim_start() {
        line if line.starts_with("+/-") => "edited",
        line if line.starts_with("+ ") => "added",
        line if line.starts_with("- ") => "deleted",
        _ => "same",
    };
    html! {
        pre .source.diff tabindex="0" {
            @for line in tree.lines().take(MAX_LINES) { span class=(class(line)) { (line) "\n" } }
            @if tree.lines().nth(MAX_LINES).is_some() { "… (cut after " (MAX_LINES) " lines)" }
        }
    }
}
