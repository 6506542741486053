//! Queries in the address of a page: filters, order and page of its lists.
//!
//! Limits: the first value of a name counts.

use crate::look::encode;

/// Names and values of the address.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Question(Vec<(String, String)>);

impl Question {
    /// Takes decoded names and values.
    #[must_use]
    pub fn new(asked: Vec<(String, String)>) -> Self {
        Self(asked)
    }

    /// Returns a value, or the empty text.
    #[must_use]
    pub fn text(&self, name: &str) -> &str {
        self.0.iter().find(|(known, _)| known == name).map_or("", |(_, value)| value)
    }

    /// Returns the rest of the page's path, after its section and id.
    #[must_use]
    pub fn view(&self) -> &str {
        self.text("view")
    }

    /// Returns the number of rows on a page.
    #[must_use]
    pub fn rows(&self) -> usize {
        self.text("rows").parse().unwrap_or(crate::ROWS).clamp(10, 200)
    }

    /// Returns the page that is asked for, counted from 0.
    #[must_use]
    pub fn page(&self) -> usize {
        self.text("page").parse::<usize>().map_or(0, |page| page.saturating_sub(1))
    }

    /// Returns a link to the same page with one value changed; an empty one goes away. Lists begin anew.
    #[must_use]
    pub fn with(&self, name: &str, value: &str) -> String {
        let kept = self.0.iter().filter(|(known, value)| {
            known != name && known != "page" && known != "view" && !value.is_empty()
        });
        let mut pairs: Vec<String> =
            kept.map(|(name, value)| format!("{}={}", encode(name), encode(value))).collect();
        if !value.is_empty() {
            pairs.push(format!("{}={}", encode(name), encode(value)));
        }
        format!("?{}", pairs.join("&"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_link_keeps_what_else_was_asked_and_begins_with_the_first_page() {
        let pair = |name: &str, value: &str| (name.to_owned(), value.to_owned());
        let question = Question::new(vec![pair("q", "a b&c"), pair("page", "3"), pair("status", "bad")]);
        assert_eq!((question.page(), question.text("status")), (2, "bad"));
        assert_eq!(question.with("status", "wait"), "?q=a%20b%26c&status=wait");
        assert_eq!(question.with("status", ""), "?q=a%20b%26c");
        assert_eq!(question.with("page", "4"), "?q=a%20b%26c&status=bad&page=4");
    }
}
