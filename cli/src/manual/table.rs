//! Tables for terminals: in columns if those stay readable, otherwise one record after another.
//!
//! Limits: words are never split, so that names can be copied and searched for.

use text::wrap;

const GAP: usize = 2;
const INDENT: &str = "    ";
/// The least width to which the widest column is wrapped.
const NARROWEST_TEXT: usize = 34;

/// Returns the number of characters, without colour sequences.
pub(super) fn width(text: &str) -> usize {
    let hidden: usize =
        text.split('\u{1b}').skip(1).filter_map(|rest| rest.find('m')).map(|end| end + 2).sum();
    text.chars().count() - hidden
}

/// Returns the lines of a table. The first row is its header, and all have the same number of cells.
pub(super) fn lay_out(rows: &[Vec<String>], columns: usize) -> Vec<String> {
    match column_widths(rows, columns) {
        Some(widths) => grid(rows, &widths),
        None => records(rows, columns),
    }
}

/// Gives each column up to a third of the terminal, and the widest one the rest; `None` if that is too little.
fn column_widths(rows: &[Vec<String>], columns: usize) -> Option<Vec<usize>> {
    let cells = |column: usize| rows.iter().map(move |row| row[column].as_str());
    let longest_word = |column| cells(column).flat_map(|cell| cell.split(' ')).map(width).max().unwrap_or(0);
    let full: Vec<usize> = (0..rows[0].len()).filter_map(|column| cells(column).map(width).max()).collect();
    let room = columns.checked_sub(GAP * (full.len() - 1))?;
    if full.iter().sum::<usize>() <= room {
        return Some(full);
    }

    let capped = |column: usize| full[column].min(columns / 3).max(longest_word(column));
    let mut widths: Vec<usize> = (0..full.len()).map(capped).collect();
    let widest = (0..full.len()).max_by_key(|&column| full[column])?;
    widths[widest] += room.checked_sub(widths.iter().sum())?;
    (widths[widest] >= full[widest].min(NARROWEST_TEXT)).then_some(widths)
}

fn grid(rows: &[Vec<String>], widths: &[usize]) -> Vec<String> {
    // Once the first column wraps, only a blank line shows where a row ends.
    let is_spaced = rows.iter().any(|row| width(&row[0]) > widths[0]);
    let mut lines = Vec::new();
    for row in rows {
        if is_spaced && !lines.is_empty() {
            lines.push(String::new());
        }
        let cells: Vec<_> = row.iter().zip(widths).map(|(cell, room)| wrap(cell, *room, width)).collect();
        for line in 0..cells.iter().map(Vec::len).max().unwrap_or(0) {
            let padded = cells.iter().zip(widths).map(|(cell, room)| {
                let text = cell.get(line).map_or("", String::as_str);
                format!("{text}{}", " ".repeat(room + GAP - width(text)))
            });
            lines.push(padded.collect());
        }
    }
    lines
}

/// Writes each row as its first cell, with the others below it under their headers. Short ones share a line.
fn records(rows: &[Vec<String>], columns: usize) -> Vec<String> {
    let room = columns.saturating_sub(INDENT.len());
    let mut lines = wrap(&rows[0][0], columns, width);
    for row in &rows[1..] {
        let mut fields: Vec<String> = Vec::new();
        for (header, cell) in rows[0].iter().zip(row).skip(1).filter(|(_, cell)| !cell.is_empty()) {
            let field = if header.is_empty() { cell.clone() } else { format!("{header}: {cell}") };
            match fields.last_mut().filter(|last| width(last) + GAP + width(&field) <= room) {
                Some(last) => last.push_str(&format!("; {field}")),
                None => fields.push(field),
            }
        }

        lines.push(String::new());
        lines.extend(wrap(&row[0], columns, width));
        lines.extend(
            fields.iter().flat_map(|field| wrap(field, room, width)).map(|line| format!("{INDENT}{line}")),
        );
    }
    lines
}
