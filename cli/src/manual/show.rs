//! Showing a page of the manual, in a pager where somebody reads it.

use std::io::Write as _;
use std::process::{Command, Stdio};

use frontend::{Environment, Ui};

use super::layout::lay_out;
use super::topics::Topic;

/// The pager for long texts on a terminal when `PAGER` is not set; it exits at once if the text fits.
const PAGER: &str = "less -FRX";

/// Columns of a page: longer lines are hard to read, shorter ones break tables.
const WIDEST: u16 = 110;
const NARROWEST: u16 = 60;

/// Shows a page, or a part of it.
pub(super) fn show(topic: &Topic, markdown: &str, ui: &Ui, env: &Environment) {
    if !ui.is_terminal() {
        return ui.print(markdown.trim_end());
    }
    let columns = os::terminal::size().map_or(80, |size| size.columns).clamp(NARROWEST, WIDEST);
    let text = lay_out(topic, markdown, columns.into(), env.get("NO_COLOR").is_none());
    if page(&text, env).is_none() {
        ui.print(text.trim_end());
    }
}

/// Shows a text in the user's pager; none when there is no such program.
fn page(text: &str, env: &Environment) -> Option<()> {
    let mut words = env.get("PAGER").unwrap_or(PAGER).split_whitespace();
    let mut pager = Command::new(words.next()?).args(words).stdin(Stdio::piped()).spawn().ok()?;
    if let Some(mut input) = pager.stdin.take() {
        // A reader who has seen enough closes it.
        let _ = input.write_all(text.as_bytes());
    }
    pager.wait().ok().map(|_| ())
}
