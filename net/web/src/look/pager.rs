//! Pages of lists.

use maud::{Markup, html};

use crate::Question;

/// Returns the rows of the page that is asked for; of the last one when there are not so many.
pub(crate) fn cut<'a, T>(rows: &'a [T], question: &Question) -> &'a [T] {
    let size = question.rows();
    let last = rows.len().saturating_sub(1) / size;
    let start = question.page().min(last) * size;
    &rows[start..rows.len().min(start + size)]
}

/// Says which rows are shown, and leads to the others.
pub(crate) fn pager(total: usize, question: &Question) -> Markup {
    let size = question.rows();
    let last = total.saturating_sub(1) / size;
    let page = question.page().min(last);
    let (first, end) = (page * size + 1, total.min((page + 1) * size));
    html! {
        @if total > size.min(crate::ROWS) {
            nav .pager aria-label="Pages" {
                @if page > 0 { a rel="prev" href=(question.with("page", &page.to_string())) { "← Previous" } }
                span { (first) "–" (end) " of " (total) }
                @if page < last { a rel="next" href=(question.with("page", &(page + 2).to_string())) { "Next →" } }
                span .actions.muted {
                    "Rows:" @for rows in [25, 50, 200] {
                        @if rows == size { b { (rows) } } @else { a href=(question.with("rows", &rows.to_string())) { (rows) } }
                    }
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_page_behind_the_last_shows_the_last() {
        let rows: Vec<usize> = (0..120).collect();
        let page = |page: &str| Question::new(vec![("page".to_owned(), page.to_owned())]);
        assert_eq!(cut(&rows, &page("2"))[0], 50);
        assert_eq!(cut(&rows, &page("99")), &rows[100..]);
        assert!(cut::<usize>(&[], &page("3")).is_empty());
        assert!(pager(120, &page("3")).into_string().contains("101–120 of 120"));
    }
}
