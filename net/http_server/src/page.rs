//! Pages of lists.
//!
//! Purpose: filter a list, cut the wanted page out of it, and name the first entry of the next one. The token of
//! a page is a key of the list's order, so that a page stays right while entries come and go.
//! Limits: stops one entry after the page.

use std::cmp::Ordering;

use crate::filter::{EvaluateError, Filter};
use crate::{ApiError, Query};

/// The key of an entry in the order of its list.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PageKey {
    /// By id or name: nodes, node pools, and lists that are asked by prefix.
    Id(String),
    /// By namespace and id or path: jobs, services, volumes, variables.
    Namespaced {
        /// The namespace.
        namespace: String,
        /// The id, name or path.
        id: String,
    },
    /// By creation: allocations, evaluations, deployments, tokens.
    Created {
        /// Index at which the entry was created.
        index: u64,
        /// The id.
        id: String,
    },
    /// By last change: job statuses. One change may touch many, which are in the order of their names.
    Modified {
        /// Index of the last change.
        index: u64,
        /// The namespace.
        namespace: String,
        /// The id.
        id: String,
    },
}

impl PageKey {
    /// Returns the key as clients carry it.
    #[must_use]
    pub fn token(&self) -> String {
        match self {
            PageKey::Id(id) => id.clone(),
            PageKey::Namespaced { namespace, id } => format!("{namespace}.{id}"),
            PageKey::Created { index, id } => format!("{index}.{id}"),
            PageKey::Modified { index, .. } => index.to_string(),
        }
    }

    /// Returns the token of an entry that comes after `last` on another page.
    fn token_after(&self, last: Option<&PageKey>) -> String {
        match (self, last) {
            // The index alone would lead back to the page before.
            (PageKey::Modified { index, namespace, id }, Some(PageKey::Modified { index: before, .. }))
                if index == before =>
            {
                format!("{index}.{namespace}.{id}")
            }
            _ => self.token(),
        }
    }

    /// Compares the key with a token of the same list.
    fn compare(&self, token: &str) -> Ordering {
        match self {
            PageKey::Id(id) => id.as_str().cmp(token),
            PageKey::Namespaced { namespace, id } => {
                let (wanted, wanted_id) = token.split_once('.').unwrap_or((token, ""));
                (namespace.as_str(), id.as_str()).cmp(&(wanted, wanted_id))
            }
            PageKey::Created { index, id } => {
                let (wanted, wanted_id) = token.split_once('.').unwrap_or((token, ""));
                (*index, id.as_str()).cmp(&(wanted.parse().unwrap_or(0), wanted_id))
            }
            PageKey::Modified { index, namespace, id } => {
                let (wanted, name) = token.split_once('.').unwrap_or((token, ""));
                let place = index.cmp(&wanted.parse().unwrap_or(0));
                // The newest come first, those of one index by their names.
                let (wanted, wanted_id) = name.split_once('.').unwrap_or((name, ""));
                let by_name = || (wanted, wanted_id).cmp(&(namespace.as_str(), id.as_str()));
                if name.is_empty() { place } else { place.then_with(by_name) }
            }
        }
    }
}

/// The order in which a list is walked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Order {
    /// Rising keys.
    Rising,
    /// Falling keys.
    Falling,
}

impl Order {
    /// The order of a list that rises unless `reverse=true`.
    #[must_use]
    pub fn of(query: &Query) -> Order {
        if query.reverse { Order::Falling } else { Order::Rising }
    }
}

/// Decides, entry by entry, what is on a query's page.
#[derive(Debug)]
pub struct Pager<'a> {
    query: &'a Query,
    order: Order,
    filter: Option<Filter>,
}

/// The place of an entry.
#[derive(Debug, PartialEq, Eq)]
pub enum Paging {
    /// It is before the page, or the filter drops it.
    Skip,
    /// It is on the page.
    Take,
    /// It begins the next page, which has this token.
    Next(String),
}

impl<'a> Pager<'a> {
    /// Parses the query's filter.
    pub fn new(query: &'a Query, order: Order) -> Result<Self, ApiError> {
        let filter = Filter::parse_optional(&query.filter)
            .map_err(|error| ApiError::bad_request(format!("failed to create result paginator: {error}")))?;
        Ok(Self { query, order, filter })
    }

    /// Places the next entry of the list, given those that are on the `page` so far.
    pub fn place<T>(
        &self,
        page: &[T],
        entry: &T,
        key: impl Fn(&T) -> PageKey,
        matches: impl FnOnce(&Filter) -> Result<bool, EvaluateError>,
    ) -> Result<Paging, ApiError> {
        let Query { next_token, per_page, .. } = self.query;
        let before = if self.order == Order::Rising { Ordering::Less } else { Ordering::Greater };
        if (!next_token.is_empty() && key(entry).compare(next_token) == before) || !self.passes(matches)? {
            return Ok(Paging::Skip);
        }

        let is_full = *per_page > 0 && page.len() == *per_page;
        Ok(if is_full {
            Paging::Next(key(entry).token_after(page.last().map(&key).as_ref()))
        } else {
            Paging::Take
        })
    }

    /// Whether an entry passes the query's filter, if there is one.
    pub fn passes(
        &self,
        matches: impl FnOnce(&Filter) -> Result<bool, EvaluateError>,
    ) -> Result<bool, ApiError> {
        let passes = self.filter.as_ref().map_or(Ok(true), matches);
        passes.map_err(|error| ApiError::bad_request(format!("failed to read result page: {error}")))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    const JOBS: [&str; 5] = ["batch", "canary", "dns", "web", "web/dispatch-1"];

    /// Returns a page and the token of the next one. Filters see each entry as its `ID`.
    fn paginate<T: Copy + serde::Serialize>(
        entries: &[T],
        query: &Query,
        order: Order,
        key: impl Fn(&T) -> PageKey,
    ) -> Result<(Vec<T>, String), ApiError> {
        let (pager, mut page) = (Pager::new(query, order)?, Vec::new());
        for entry in entries {
            match pager.place(&page, entry, &key, |filter| filter.matches(&json!({ "ID": entry })))? {
                Paging::Skip => {}
                Paging::Take => page.push(*entry),
                Paging::Next(token) => return Ok((page, token)),
            }
        }
        Ok((page, String::new()))
    }

    fn page(query: &str, names: &[&'static str]) -> Result<(Vec<&'static str>, String), ApiError> {
        let query = Query::parse(query).unwrap();
        let key = |name: &&'static str| PageKey::Namespaced {
            namespace: "default".to_owned(),
            id: (*name).to_owned(),
        };
        paginate(names, &query, Order::of(&query), key)
    }

    #[test]
    fn a_token_names_the_first_entry_of_the_next_page() {
        let (first, token) = page("per_page=2", &JOBS).unwrap();
        assert_eq!((first, token.as_str()), (vec!["batch", "canary"], "default.dns"));
        let (second, token) = page("per_page=2&next_token=default.dns", &JOBS).unwrap();
        assert_eq!((second, token.as_str()), (vec!["dns", "web"], "default.web/dispatch-1"));
        let (last, token) = page("per_page=2&next_token=default.web/dispatch-1", &JOBS).unwrap();
        assert_eq!((last, token.as_str()), (vec!["web/dispatch-1"], ""));
    }

    #[test]
    fn a_token_still_works_after_its_entry_is_gone() {
        let (found, _) = page("next_token=default.cron", &JOBS).unwrap();
        assert_eq!(found, ["dns", "web", "web/dispatch-1"]);
    }

    #[test]
    fn jobs_that_changed_together_are_each_on_one_page() {
        let key = |job: &(u64, &'static str)| PageKey::Modified {
            index: job.0,
            namespace: "default".to_owned(),
            id: job.1.to_owned(),
        };
        let mut jobs = [(9, "x"), (7, "a"), (7, "b.c"), (7, "d"), (7, "e"), (3, "a")];
        for order in [Order::Falling, Order::Rising] {
            let (mut seen, mut token) = (Vec::new(), String::new());
            for _ in 0..3 {
                let query = Query::parse(&format!("per_page=2&next_token={token}")).unwrap();
                let page;
                (page, token) = paginate(&jobs, &query, order, key).unwrap();
                seen.extend(page);
            }
            assert_eq!((seen.as_slice(), token.as_str()), (&jobs[..], ""));
            jobs.reverse();
        }
    }

    #[test]
    fn a_reversed_list_is_paged_downwards() {
        let reversed: Vec<&str> = JOBS.into_iter().rev().collect();
        let (found, token) = page("reverse=true&per_page=1&next_token=default.web", &reversed).unwrap();
        assert_eq!((found, token.as_str()), (vec!["web"], "default.dns"));
    }

    #[test]
    fn the_next_token_skips_what_the_filter_drops() {
        let (found, token) = page("per_page=1&filter=ID%20contains%20%22a%22", &JOBS).unwrap();
        assert_eq!((found, token.as_str()), (vec!["batch"], "default.canary"));
        let (found, token) = page("per_page=1&filter=ID%20matches%20%22%5Eweb%22", &JOBS).unwrap();
        assert_eq!((found, token.as_str()), (vec!["web"], "default.web/dispatch-1"));
    }

    #[test]
    fn bad_filters_are_refused_in_nomads_words() {
        let syntax = page("filter=Type%20%3D%3D", &JOBS).unwrap_err();
        assert_eq!(syntax.status(), 400);
        assert!(syntax.text().starts_with(
            "failed to create result paginator: failed to read filter expression: 1:8 (7): no match found"
        ));
        let field = page("filter=Path%20contains%20%22app%22", &JOBS).unwrap_err();
        let text = "failed to read result page: error finding value in datum: /Path at part 0: couldn't find key: struct field with name \"Path\"";
        assert_eq!((field.status().as_u16(), field.text()), (400, text));
    }

    #[test]
    fn numbers_in_tokens_are_compared_as_numbers() {
        let key = PageKey::Created { index: 100, id: "b".to_owned() };
        assert_eq!(key.compare("99.z"), Ordering::Greater);
        assert_eq!(key.compare("100.b"), Ordering::Equal);
        assert_eq!(key.compare("100.c"), Ordering::Less);
        let modified = PageKey::Modified { index: 9, namespace: "a".to_owned(), id: "b".to_owned() };
        assert_eq!(modified.compare("10"), Ordering::Less);
        assert_eq!(PageKey::Id("a".to_owned()).compare("b"), Ordering::Less);
    }
}
