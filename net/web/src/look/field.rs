//! Form fields. A field's name is its place in the JSON body: `Key` or `Object.Key`.

use maud::{Markup, html};

/// A line of text that may stay empty.
pub(crate) fn optional(label: &str, name: &str, value: &str) -> Markup {
    html! { label { (label) input name=(name) value=(value) autocomplete="off"; } }
}

/// A line of text that must be filled in.
pub(crate) fn required(label: &str, name: &str, value: &str) -> Markup {
    html! { label { (label) input name=(name) value=(value) autocomplete="off" required; } }
}

/// A line of text that is left out of the body while it is empty.
pub(crate) fn omissible(label: &str, name: &str) -> Markup {
    html! { label { (label) input name=(name) data-as="omissible" autocomplete="off"; } }
}

/// A whole number from zero up.
pub(crate) fn count(label: &str, name: &str, value: i64) -> Markup {
    html! { label { (label) input type="number" min="0" name=(name) value=(value) data-as="json" required; } }
}

pub(crate) fn checkbox(label: &str, name: &str) -> Markup {
    switch(label, name, false)
}

/// A checkbox that shows a stored setting.
pub(crate) fn switch(label: &str, name: &str, is_on: bool) -> Markup {
    html! { label .check { input type="checkbox" name=(name) data-as="flag" checked[is_on]; (label) } }
}

/// One of a few words.
pub(crate) fn one_of(label: &str, name: &str, words: &[&str]) -> Markup {
    html! { label { (label) select name=(name) { @for word in words { option { (word) } } } } }
}

/// Several lines of code; `encoding` is an entry of `ENCODINGS` in `change.js`.
pub(crate) fn code(label: &str, name: &str, encoding: &str, value: &str) -> Markup {
    // Browsers drop a line break that follows the opening tag.
    html! { label { (label) textarea name=(name) data-as=(encoding) rows="12" spellcheck="false" wrap="off" { "\n" (value) } } }
}

/// A choice of (value, label) that is kept in the address.
pub(crate) fn choice<'a>(
    label: &str,
    name: &str,
    chosen: &str,
    options: impl IntoIterator<Item = (&'a str, &'a str)>,
) -> Markup {
    html! {
        select name=(name) aria-label=(label) {
            @for (value, text) in options { option value=(value) selected[value == chosen] { (text) } }
        }
    }
}

/// A search text that is kept in the address.
pub(crate) fn search(label: &str, name: &str, value: &str) -> Markup {
    html! { input type="search" name=(name) value=(value) placeholder=(label) aria-label=(label) autocomplete="off" maxlength="200"; }
}
