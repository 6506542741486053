//! Markdown for terminals: headings, paragraphs, lists, tables and code, as the manual uses them.
//!
//! Limits: no links, images or nested lists.

use comfy_table::{ContentArrangement, Table, presets};
use text::wrap;

const BOLD: &str = "\u{1b}[1m";
const CYAN: &str = "\u{1b}[36m";
const RESET: &str = "\u{1b}[0m";

/// Stands for a blank within `code`, which stays on one line.
const FIXED_BLANK: char = '\u{a0}';

/// Lays a page out for a terminal of so many columns.
pub(super) fn lay_out(page: &str, columns: u16, coloured: bool) -> String {
    let mut out = Output { text: String::new(), columns, coloured };
    let mut lines = page.lines().peekable();
    while let Some(line) = lines.next() {
        if line.trim_start().starts_with("```") {
            for code in lines.by_ref().take_while(|line| !line.trim_start().starts_with("```")) {
                out.line(&format!("    {}", out.styled(CYAN, code)));
            }
        } else if line.starts_with('#') {
            let title = line.trim_start_matches('#').trim_start().replace('`', "");
            out.line(&out.styled(BOLD, &title));
        } else if line.starts_with('|') {
            let mut rows = vec![line];
            while let Some(row) = lines.next_if(|line| line.starts_with('|')) {
                rows.push(row);
            }
            out.table(&rows);
        } else {
            let mut text = line.trim_start().to_owned();
            while !text.is_empty()
                && let Some(more) = lines.next_if(|line| continues(line))
            {
                text = format!("{text} {}", more.trim_start());
            }
            out.paragraph(&text, line.len() - line.trim_start().len());
        }
    }
    out.text
}

/// Whether a line goes on with the paragraph before it.
fn continues(line: &str) -> bool {
    let text = line.trim_start();
    !text.is_empty() && !text.starts_with(['#', '|']) && !text.starts_with("```") && marker(text) == 0
}

/// The text with blanks within `code` that no line breaks at.
fn fixed(text: &str) -> String {
    let mut code = false;
    text.chars()
        .map(|c| {
            code ^= c == '`';
            if code && c == ' ' { FIXED_BLANK } else { c }
        })
        .collect()
}

/// Length of the marker of a list's item, `- ` or `1. `; 0 for none.
fn marker(text: &str) -> usize {
    let digits = text.bytes().take_while(u8::is_ascii_digit).count();
    match &text[digits..] {
        rest if digits == 0 && rest.starts_with("- ") => 2,
        rest if digits > 0 && rest.starts_with(". ") => digits + 2,
        _ => 0,
    }
}

struct Output {
    text: String,
    columns: u16,
    coloured: bool,
}

impl Output {
    fn line(&mut self, line: &str) {
        self.text.push_str(line.trim_end());
        self.text.push('\n');
    }

    fn styled(&self, style: &str, text: &str) -> String {
        if self.coloured && !text.is_empty() { format!("{style}{text}{RESET}") } else { text.to_owned() }
    }

    /// Wraps a paragraph. Further lines of a list item are indented as far as its text.
    fn paragraph(&mut self, text: &str, indent: usize) {
        let (mark, body) = text.split_at(marker(text));
        let margin = indent + mark.len();
        let visible = |word: &str| word.chars().filter(|c| *c != '`').count();
        let lines = wrap(&fixed(body), usize::from(self.columns) - margin, visible);
        for (number, line) in lines.iter().enumerate() {
            let mark = if number == 0 { mark } else { "" };
            self.line(&self.code(&format!("{mark:>margin$}{line}")));
        }
    }

    /// Colours what stands between backticks, and drops them.
    fn code(&self, line: &str) -> String {
        let parts = line.split('`').enumerate();
        let parts =
            parts.map(|(at, part)| if at % 2 == 1 { self.styled(CYAN, part) } else { part.to_owned() });
        parts.collect::<String>().replace(FIXED_BLANK, " ")
    }

    fn table(&mut self, rows: &[&str]) {
        let mut table = Table::new();
        table.load_style(presets::NOTHING);
        table.set_content_arrangement(ContentArrangement::Dynamic).set_width(self.columns);
        let is_line = |row: &str| row.bytes().all(|byte| b"|-: ".contains(&byte));
        for row in rows.iter().filter(|row| !is_line(row)) {
            let cells = row.trim().trim_matches('|').split(" | ");
            table.add_row(cells.map(|cell| cell.trim().replace('`', "")));
        }
        for column in table.column_iter_mut() {
            column.set_padding((0, 2));
        }
        let text = table.trim_fmt();
        let (header, body) = text.split_once('\n').unwrap_or((&text, ""));
        self.line(&self.styled(BOLD, header));
        self.line(body);
    }
}

#[cfg(test)]
mod tests {
    use expect_test::expect;

    use super::lay_out;

    const PAGE: &str = "\
# Title

A paragraph of two lines with `some code` in it,
which go on with each other.

1. First, and this is long enough for a second line.
   - inner

| key | meaning |
|---|---|
| `a`, `b` | something that is too long for the terminal |
| `c` | short |

```sh
ls # all
```
";

    #[test]
    fn a_page_fits_its_terminal() {
        expect![[r#"
            Title

            A paragraph of two lines with some code
            in it, which go on with each other.

            1. First, and this is long enough for a
               second line.
               - inner

            key   meaning
            a, b  something that is too long for
                  the terminal
            c     short

                ls # all
        "#]]
        .assert_eq(&lay_out(PAGE, 40, false));
    }

    #[test]
    fn headings_and_code_stand_out() {
        let shown = lay_out("# Title\nuse `ls -l`\n```sh\nls # all\n```\n", 40, true);
        let expected =
            "\u{1b}[1mTitle\u{1b}[0m\nuse \u{1b}[36mls -l\u{1b}[0m\n    \u{1b}[36mls # all\u{1b}[0m\n";
        assert_eq!(shown, expected);
    }
}
