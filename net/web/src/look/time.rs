//! Times. The script writes times in the reader's zone; without it they are in UTC.

use maud::{Markup, html};
use model::Timestamp;

/// A point in time; a dash for none.
pub(crate) fn when(time: Timestamp) -> Markup {
    if time.is_never() {
        return html! { "–" };
    }
    // Whole seconds: what was recorded twice within one stays the same text.
    let text = Timestamp(time.0 - time.0.rem_euclid(1_000_000_000)).to_string();
    let shown = text.replace('T', " ").replace('Z', " UTC");
    html! { time datetime=(text) { (shown) } }
}

/// A point in time that is shown with date and zone, however recent it is.
pub(crate) fn clock(time: Timestamp) -> Markup {
    html! { span .clock { (when(time)) } }
}
