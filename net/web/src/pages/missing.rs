//! The page for what is not there: said plainly, with the way on.

use maud::{Markup, html};
use state::State;

use crate::frame::{Section, page};
use crate::look::{Mark, heading, status};
use crate::{Page, Reader};

/// An error for a page whose subject does not exist.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0} not found")]
pub struct Missing(pub &'static str);

/// The page that says so.
#[must_use]
pub fn missing(state: &State, reader: &Reader<'_>, what: Missing) -> Page {
    let main = html! {
        div .narrow {
            @if what.0 == "page" {
                h1 { "There is no such page" }
            } @else {
                h1 { "There is no such " (what.0) }
                p { "It may have been garbage collected, belong to another region or namespace, or be hidden from your token." }
            }
            p { a href="/ui/search" { "Search" } " for it, or go " a href="/ui/jobs" { "to the jobs" } "." }
        }
    };
    page(state, reader, Section::None, "Not found", &main)
}

/// The page of an object of which only the history is left.
pub(super) fn gone(
    state: &State,
    reader: &Reader<'_>,
    section: Section,
    title: &str,
    history: &Markup,
) -> Page {
    let main = html! {
        (heading(title, status(Mark::Done, "gone"), html! {}))
        p { "It was purged or garbage collected. Its history remains." }
        (history)
    };
    page(state, reader, section, title, &main)
}
