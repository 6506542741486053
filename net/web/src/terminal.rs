//! Terminal emulation: a command's output in, changed rows out.
//!
//! Rows are data, never HTML: the browser puts their text into text nodes.
//! Limits: [`MAX_SIZE`] cells; of the rows that scroll off between two updates the last [`SCROLLBACK`] are kept.

use std::collections::VecDeque;

use avt::{Color, Observation, Observer, Pen, Row, Terminal};
use serde_json::{Value, json};

/// Most columns and rows.
const MAX_SIZE: (u16, u16) = (500, 200);
/// As many rows as the browser keeps.
const SCROLLBACK: usize = 1_000;

/// The screen of one session.
pub struct Screen {
    terminal: Terminal,
    scrolled: Scrolled,
    /// The rows that the browser has.
    sent: Vec<Value>,
    /// The start of a character whose end has not arrived yet.
    partial: Vec<u8>,
}

#[derive(Default)]
struct Scrolled(VecDeque<Row>);

impl Observer for Scrolled {
    type Output = ();

    fn evicted(&mut self, _: &mut Observation<'_>, row: &Row) {
        if self.0.len() == SCROLLBACK {
            self.0.pop_front();
        }
        self.0.push_back(row.clone());
    }

    fn end(&mut self, _: &mut Observation<'_>) {}
}

impl Default for Screen {
    fn default() -> Self {
        let terminal = Terminal::new(80, 24).expect("the size is not zero");
        Self { terminal, scrolled: Scrolled::default(), sent: Vec::new(), partial: Vec::new() }
    }
}

impl Screen {
    /// Interprets output.
    pub fn feed(&mut self, bytes: &[u8]) {
        self.partial.extend_from_slice(bytes);
        let unfinished = self.partial.utf8_chunks().last().map_or(0, |chunk| chunk.invalid().len());
        let rest = self.partial.split_off(self.partial.len() - unfinished);
        // One control sequence at a time: each may produce many rows, which are only released between calls.
        for piece in String::from_utf8_lossy(&self.partial).split_inclusive(['\x1b', '\u{9b}']) {
            self.terminal.feed_with(piece, &mut self.scrolled);
        }
        self.partial = rest;
    }

    /// Changes the size.
    pub fn resize(&mut self, columns: u16, rows: u16) {
        self.terminal.resize_with(
            columns.min(MAX_SIZE.0).into(),
            rows.min(MAX_SIZE.1).into(),
            &mut self.scrolled,
        );
    }

    /// Returns the number of rows that have scrolled off since the last update.
    #[must_use]
    pub fn backlog(&self) -> usize {
        self.scrolled.0.len()
    }

    /// Returns what has changed since the last update, as a line of JSON. An unchanged row is `null`.
    pub fn update(&mut self) -> String {
        let cursor = self.terminal.cursor();
        let rows: Vec<Value> = (self.terminal.screen().visible_rows().enumerate())
            .map(|(at, row)| spans(row, (cursor.visible && cursor.row == at).then_some(cursor.col)))
            .collect();
        let changed: Vec<Option<&Value>> = rows
            .iter()
            .enumerate()
            .map(|(at, row)| (self.sent.get(at) != Some(row)).then_some(row))
            .collect();
        let scrolled: Vec<Value> = self.scrolled.0.drain(..).map(|row| spans(&row, None)).collect();
        let update = json!({
            "rows": changed, "scrolled": scrolled,
            "applicationKeys": self.terminal.cursor_key_app_mode(), "bracketedPaste": self.terminal.bracketed_paste_mode(),
        });
        self.sent = rows;
        format!("{update}\n")
    }
}

/// A row as runs of one style: plain text, or `[text, flags, foreground, background]`.
fn spans(row: &Row, cursor: Option<usize>) -> Value {
    let cells = row.cells();
    let last = cells.iter().rposition(|cell| cell.char() != ' ' || !cell.pen().is_default()).max(cursor);
    let mut runs: Vec<(String, &Pen, bool)> = Vec::new();
    let used = cells.iter().take(last.map_or(0, |last| last + 1));
    for (at, cell) in used.enumerate().filter(|(_, cell)| cell.width() > 0) {
        let is_cursor = cursor == Some(at);
        match runs.last_mut() {
            Some((text, pen, false)) if *pen == cell.pen() && !is_cursor => text.push(cell.char()),
            _ => runs.push((cell.char().into(), cell.pen(), is_cursor)),
        }
    }
    runs.into_iter().map(|(text, pen, is_cursor)| span(text, pen, is_cursor)).collect()
}

fn span(text: String, pen: &Pen, is_cursor: bool) -> Value {
    if pen.is_default() && !is_cursor {
        return text.into();
    }
    let flags =
        [(pen.is_bold(), 'b'), (pen.is_faint(), 'f'), (pen.is_italic(), 'i'), (pen.is_underline(), 'u')];
    let flags: String = flags.into_iter().filter_map(|(set, flag)| set.then_some(flag)).collect();
    let ink = pen.foreground().map_or_else(|| "var(--ink)".to_owned(), css_colour);
    let paper = pen.background().map_or_else(|| "var(--paper)".to_owned(), css_colour);
    if pen.is_inverse() == is_cursor {
        json!([text, flags, ink, paper])
    } else {
        json!([text, flags, paper, ink])
    }
}

/// The 16 named colours, the colour cube and the grey ramp of a 256-colour terminal.
fn css_colour(colour: Color) -> String {
    const NAMED: [&str; 16] = [
        "#223", "#e66", "#5c8", "#db5", "#69f", "#c8e", "#5cc", "#ccd", "#789", "#f99", "#8ea", "#fd7",
        "#9bf", "#eaf", "#8ee", "#fff",
    ];
    let step = |level: u8| if level == 0 { 0 } else { 55 + 40 * level };
    let [red, green, blue] = match colour {
        Color::Indexed(index @ 0..16) => return NAMED[usize::from(index)].to_owned(),
        Color::Indexed(index @ 16..232) => [36, 6, 1].map(|place| step((index - 16) / place % 6)),
        Color::Indexed(index) => [8 + 10 * (index - 232); 3],
        Color::RGB(rgb) => [rgb.r, rgb.g, rgb.b],
    };
    format!("#{red:02x}{green:02x}{blue:02x}")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn after(screen: &mut Screen, bytes: &[u8]) -> Value {
        screen.feed(bytes);
        serde_json::from_str(&screen.update()).unwrap()
    }

    #[test]
    fn only_changed_rows_are_sent_and_split_characters_are_joined() {
        let mut screen = Screen::default();
        screen.resize(10, 2);
        assert_eq!(after(&mut screen, b"\x1b[?25la\r\n\xc3")["rows"], json!([["a"], []]));
        let rows = &after(&mut screen, b"\xa4\x1b[1;38;5;196mx")["rows"];
        assert_eq!(*rows, json!([null, ["ä", ["x", "b", "#ff0000", "var(--paper)"]]]));
    }

    #[test]
    fn a_flood_and_a_huge_window_stay_bounded() {
        let mut screen = Screen::default();
        screen.resize(0, u16::MAX);
        let update = after(&mut screen, "y\r\n".repeat(5_000).as_bytes());
        assert_eq!(["scrolled", "rows"].map(|key| update[key].as_array().unwrap().len()), [SCROLLBACK, 200]);
    }
}
