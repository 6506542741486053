//! Lists: tables that are filtered, sorted and paged by the address, and whose rows can be selected.
//!
//! `q` holds words and `column=value` terms, `sort` a column (`-column` for descending), and each menu has its column's name.
//! In lists of jobs, clients and allocations, `q` may be a filter expression instead, for up to [`MAX_EVALUATED`] rows.
//! Limits: one list per page; only the rows of the current page are rendered; a menu has at most [`MAX_OPTIONS`] options.

use std::borrow::Cow;
use std::collections::BTreeMap;

use maud::{Markup, Render, html};
use model::Timestamp;

use super::{Mark, cut, field, natural, pager, status, when};
use crate::{Question, Reader, Record};

const MAX_OPTIONS: usize = 100;
/// An expression needs the JSON of each row, at every rendering.
const MAX_EVALUATED: usize = 10_000;

/// A function of a row's position. Rows of any type share the code that works on these.
type ByRow<'a, T> = Box<dyn Fn(usize) -> T + 'a>;
/// The value of a cell: sorted by number and then text, filtered by text.
type Key<'a> = (i64, Cow<'a, str>);

struct Column<'a> {
    title: &'static str,
    /// Its name in the address: the last word of its title.
    name: String,
    class: String,
    has_menu: bool,
    key: ByRow<'a, Key<'a>>,
    cell: ByRow<'a, Markup>,
}

struct Grid<'a> {
    question: &'a Question,
    noun: &'static str,
    len: usize,
    id: ByRow<'a, String>,
    weight: ByRow<'a, usize>,
    columns: Vec<Column<'a>>,
    selection: Option<(ByRow<'a, Markup>, Markup)>,
    expression: Option<ByRow<'a, Result<bool, String>>>,
}

/// A list, built column by column. Rows keep their order until the reader sorts them.
pub(crate) struct List<'a, T> {
    rows: &'a [T],
    grid: Grid<'a>,
}

impl<'a, T> List<'a, T> {
    /// `noun` is the plural of what is listed; `id` identifies a row across updates.
    pub(crate) fn new(
        question: &'a Question,
        noun: &'static str,
        rows: &'a [T],
        id: fn(&T) -> String,
    ) -> Self {
        let id = Box::new(move |at: usize| id(&rows[at]));
        Self {
            rows,
            grid: Grid {
                question,
                noun,
                len: rows.len(),
                id,
                weight: Box::new(|_| 1),
                columns: Vec::new(),
                selection: None,
                expression: None,
            },
        }
    }

    /// Adds a column whose cells show more than the text by which it is sorted and filtered.
    pub(crate) fn column<S: Into<Cow<'a, str>>>(
        mut self,
        title: &'static str,
        text: impl Fn(&'a T) -> S + 'a,
        cell: impl Fn(&'a T) -> Markup + 'a,
    ) -> Self {
        let rows = self.rows;
        self.grid.push(
            title,
            Box::new(move |at| (0, text(&rows[at]).into())),
            Box::new(move |at| cell(&rows[at])),
        );
        self
    }

    /// Adds a column that is sorted by a number.
    pub(crate) fn ranked<N: TryInto<i64>>(
        mut self,
        title: &'static str,
        rank: impl Fn(&'a T) -> N + 'a,
        cell: impl Fn(&'a T) -> Markup + 'a,
    ) -> Self {
        let rows = self.rows;
        let key = move |at: usize| (rank(&rows[at]).try_into().unwrap_or(i64::MAX), Cow::Borrowed(""));
        self.grid.push(title, Box::new(key), Box::new(move |at| cell(&rows[at])));
        self
    }

    pub(crate) fn text(self, title: &'static str, text: fn(&'a T) -> &'a str) -> Self {
        self.column(title, text, move |row| text(row).render())
    }

    pub(crate) fn number<N: TryInto<i64> + Render + 'a>(
        self,
        title: &'static str,
        of: fn(&'a T) -> N,
    ) -> Self {
        self.ranked(title, of, move |row| of(row).render()).class("number")
    }

    pub(crate) fn time(self, title: &'static str, time: fn(&'a T) -> Timestamp) -> Self {
        self.ranked(title, move |row| time(row).0, move |row| when(time(row)))
    }

    /// Adds the status column, with its menu.
    pub(crate) fn status(mut self, of: impl Fn(&'a T) -> (Mark, &'a str) + Copy + 'a) -> Self {
        let rows = self.rows;
        let key = move |at: usize| {
            let (mark, word) = of(&rows[at]);
            (mark as i64, word.into())
        };
        self.grid.push("Status", Box::new(key), Box::new(move |at| status(of(&rows[at]).0, of(&rows[at]).1)));
        self.menu()
    }

    /// Gives the last column a menu of its values.
    pub(crate) fn menu(mut self) -> Self {
        if let Some(column) = self.grid.columns.last_mut() {
            column.has_menu = true;
        }
        self
    }

    /// Hides the last column on narrow screens.
    pub(crate) fn minor(self) -> Self {
        self.class("minor")
    }

    /// Lets the last column wrap and take the spare width.
    pub(crate) fn wide(self) -> Self {
        self.class("main")
    }

    /// Removes the last column unless it is wanted.
    pub(crate) fn only_if(mut self, wanted: bool) -> Self {
        if !wanted {
            self.grid.columns.pop();
        }
        self
    }

    /// Makes rows selectable if there are actions. `target` gives a row's `{id}`, its `{namespace}` and its name.
    pub(crate) fn selectable(mut self, actions: Markup, target: fn(&T) -> [String; 3]) -> Self {
        let rows = self.rows;
        let checkbox = move |at: usize| {
            let [id, namespace, name] = target(&rows[at]);
            html! { input .pick type="checkbox" data-id=(id) data-namespace=(namespace) aria-label={ "Select " (name) }; }
        };
        if !actions.0.is_empty() {
            self.grid.selection = Some((Box::new(checkbox), actions));
        }
        self
    }

    /// Lets a row count for others that were left out. Those must have its values in every menu, and belong on later pages.
    pub(crate) fn weighted(mut self, weight: fn(&T) -> usize) -> Self {
        let rows = self.rows;
        self.grid.weight = Box::new(move |at: usize| weight(&rows[at]));
        self
    }

    /// Lets the reader filter by an expression about the `record` of each row.
    pub(crate) fn records(mut self, reader: &Reader<'a>, record: fn(&'a T) -> Record<'a>) -> Self {
        let rows = self.rows;
        if let Some(matches) = reader.expression {
            self.grid.expression = Some(Box::new(move |at: usize| matches(record(&rows[at]))));
        }
        self
    }

    fn class(mut self, class: &str) -> Self {
        if let Some(column) = self.grid.columns.last_mut() {
            column.class = format!("{class} {}", column.class);
        }
        self
    }
}

impl<T> Render for List<'_, T> {
    fn render(&self) -> Markup {
        self.grid.markup()
    }
}

impl<'a> Grid<'a> {
    fn push(&mut self, title: &'static str, key: ByRow<'a, Key<'a>>, cell: ByRow<'a, Markup>) {
        let name = title.rsplit(' ').next().unwrap_or(title).to_lowercase();
        self.columns.push(Column { title, name, class: String::new(), has_menu: false, key, cell });
    }

    fn named(&self, name: &str) -> Option<&Column<'a>> {
        self.columns.iter().find(|column| column.name == name)
    }

    fn total(&self, rows: &[usize]) -> usize {
        rows.iter().map(|at| (self.weight)(*at)).sum()
    }

    /// Positions of the rows that match the filter text.
    fn search(&self) -> Vec<usize> {
        const MAX_TERMS: usize = 8;
        let mut rows: Vec<usize> = (0..self.len).collect();
        if self.expression.is_some() {
            return rows;
        }
        for term in self.question.text("q").to_lowercase().split_whitespace().take(MAX_TERMS) {
            let narrowed = term.split_once('=').and_then(|(name, text)| Some((self.named(name)?, text)));
            let (columns, text) =
                narrowed.map_or((&self.columns[..], term), |(one, text)| (std::slice::from_ref(one), text));
            rows.retain(|at| columns.iter().any(|column| holds(&(column.key)(*at).1, text)));
        }
        rows
    }

    /// Keeps the rows that match the expression, if there is one.
    fn evaluate(&self, rows: Vec<usize>) -> Result<Vec<usize>, String> {
        let Some(matches) = &self.expression else { return Ok(rows) };
        if rows.len() > MAX_EVALUATED {
            return Err(format!(
                "An expression can filter up to {MAX_EVALUATED} {}. Narrow the list with a menu first.",
                self.noun
            ));
        }
        rows.into_iter().filter_map(|at| matches(at).map(|kept| kept.then_some(at)).transpose()).collect()
    }

    fn markup(&self) -> Markup {
        let question = self.question;
        let mut rows = self.search();
        let with_menu = || self.columns.iter().filter(|column| column.has_menu);
        let menus = html! { @for column in with_menu() { (self.menu(column, &rows)) } };
        for column in with_menu() {
            let chosen = question.text(&column.name);
            rows.retain(|at| chosen.is_empty() || (column.key)(*at).1 == chosen);
        }
        let (mut rows, problem) = match self.evaluate(rows) {
            Ok(rows) => (rows, None),
            Err(problem) => (Vec::new(), Some(problem)),
        };
        let sort = question.text("sort");
        if let Some(column) = self.named(sort.trim_start_matches('-')) {
            let shown = question.page().saturating_add(1).saturating_mul(question.rows());
            rows = column.sorted(&rows, sort.starts_with('-'), shown);
        }
        html! {
            div #list {
                @if self.len > 0 {
                    form #filter .filter data-input="filter" {
                        (field::search(&format!("Filter {}", self.noun), "q", question.text("q"))) (menus)
                    }
                }
                @if self.len == 0 { p .none { "There are no " (self.noun) "." } }
                @else if let Some(problem) = &problem { p .error { (problem) } }
                @else if rows.is_empty() { p .none { "No " (self.noun) " match. " a href="?" { "Show all" } } }
                @else { (self.table(cut(&rows, question))) }
                // The bar sticks to the foot of the window, where it covers only what comes before it.
                @if let Some((_, actions)) = &self.selection { (selection_bar(actions)) }
                (pager(self.total(&rows), question))
            }
        }
    }

    fn menu(&self, column: &Column<'a>, rows: &[usize]) -> Markup {
        let chosen = self.question.text(&column.name);
        let mut counts: BTreeMap<Cow<'_, str>, usize> = BTreeMap::new();
        for at in rows {
            *counts.entry((column.key)(*at).1).or_default() += (self.weight)(*at);
        }
        counts.entry(Cow::Borrowed(chosen)).or_default();
        counts.remove("");
        let total = self.total(rows);
        html! {
            @if !chosen.is_empty() || counts.values().any(|count| *count < total) {
                select id={ "menu-" (column.name) } name=(column.name) aria-label=(column.title) {
                    option value="" { (column.title) ": all" }
                    @for (value, count) in counts.iter().take(MAX_OPTIONS) {
                        option value=(value) selected[value == chosen] { (value) " (" (count) ")" }
                    }
                }
            }
        }
    }

    fn table(&self, rows: &[usize]) -> Markup {
        html! {
            div #rows .scroll { table {
                thead { tr {
                    @if self.selection.is_some() {
                        th .narrowest { input type="checkbox" data-input="selectAll" aria-label="Select all on this page"; }
                    }
                    @for column in &self.columns { (self.head(column)) }
                } }
                tbody { @for at in rows {
                    tr id={ "row-" ((self.id)(*at)) } {
                        @if let Some((checkbox, _)) = &self.selection { td { (checkbox(*at)) } }
                        @for column in &self.columns { td class=[column.class()] { ((column.cell)(*at)) } }
                    }
                } }
            } }
        }
    }

    fn head(&self, column: &Column<'a>) -> Markup {
        let (sort, descending) = (self.question.text("sort"), format!("-{}", column.name));
        let (order, next) = if sort == column.name {
            (Some("ascending"), descending.as_str())
        } else if sort == descending {
            (Some("descending"), "")
        } else {
            (None, column.name.as_str())
        };
        html! { th class=[column.class()] aria-sort=[order] { a href=(self.question.with("sort", next)) { (column.title) } } }
    }
}

/// The actions for the selected rows. The style counts those rows, and the script counts the ones that left the page.
fn selection_bar(actions: &Markup) -> Markup {
    html! {
        div #selection {
            b {} (actions)
            p .signed.wait {
                "Selected rows that left this page and are not included: " output #lost-ticks data-widget="" {}
                button .aside type="button" data-click="forgetLostTicks" { "Dismiss" }
            }
        }
    }
}

/// Tells whether a text holds a term in lower case. Most texts are ASCII, and need no copy for that.
fn holds(text: &str, term: &str) -> bool {
    if !text.is_ascii() {
        return text.to_lowercase().contains(term);
    }
    term.is_empty()
        || text.as_bytes().windows(term.len()).any(|part| part.eq_ignore_ascii_case(term.as_bytes()))
}

impl Column<'_> {
    /// Orders rows by this column, but only the first `shown`: the rest follow in any order.
    fn sorted(&self, rows: &[usize], descending: bool, shown: usize) -> Vec<usize> {
        let mut keyed: Vec<(Key<'_>, usize)> = rows.iter().map(|at| ((self.key)(*at), *at)).collect();
        let compare = |(one, at): &(Key<'_>, usize), (other, other_at): &(Key<'_>, usize)| {
            let order = one.0.cmp(&other.0).then_with(|| natural(&one.1, &other.1));
            (if descending { order.reverse() } else { order }).then(at.cmp(other_at))
        };
        let shown = shown.min(keyed.len());
        if shown < keyed.len() {
            keyed.select_nth_unstable_by(shown, compare);
        }
        keyed[..shown].sort_unstable_by(compare);
        keyed.into_iter().map(|(_, at)| at).collect()
    }

    fn class(&self) -> Option<&str> {
        Some(self.class.trim_end()).filter(|class| !class.is_empty())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn terms_are_found_in_any_case() {
        assert!(holds("Web-API", "b-a") && holds("GRÜN", "rün") && holds("", ""));
        assert!(!holds("web", "webs") && !holds("grun", "ü"));
    }
}
