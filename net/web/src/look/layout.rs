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
    html! {
        nav .tabs aria-label=(label) {
            @for (address, name, current) in tabs { a href=(address) aria-current=[current.then_some("page")] { (name) } }
        }
    }
}

/// A short table without filters. A head that starts with `#` is over numbers.
pub(crate) fn table(heads: &[&str], rows: Markup) -> Markup {
    html! {
        div .scroll { table {
            thead { tr { @for head in heads { th .number[head.starts_with('#')] { (head.trim_start_matches('#')) } } } }
            tbody { (rows) }
        } }
    }
}

/// A card with one large figure.
pub(crate) fn figure(name: &str, value: &str, detail: Markup) -> Markup {
    html! { div .figure { span .muted { (name) } b { (value) } div { (detail) } } }
}

/// Charts of CPU and memory, which the script draws from a statistics endpoint, against what is reserved.
pub(crate) fn usage_charts(source: &str, cpu_mhz: u64, memory_mb: u64) -> Markup {
    html! {
        div #usage .figures data-widget="usage" data-source=(source) {
            @for (name, limit, unit) in [("CPU", cpu_mhz, "MHz"), ("Memory", memory_mb, "MiB")] {
                div .figure data-limit=(limit) data-unit=(unit) {
                    span .muted { (name) " in use" @if limit > 0 { ", of " (limit) " " (unit) } }
                    b { "–" }
                    svg .chart viewBox="0 0 60 100" preserveAspectRatio="none" aria-hidden="true" { polygon {} polyline {} }
                }
            }
        }
    }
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
