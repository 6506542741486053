//! The range of a table in which a query's page lies, from its namespace, prefix and token.
//!
//! Limits: a token that no list has made may narrow nothing; the pager then skips to it.

use std::ops::Bound::{Excluded, Included, Unbounded};

use model::{AllocId, Name};
use state::tables::Span;

use super::Records;
use crate::{Order, PageKey, Query};

/// The place and direction from which a query reads a list.
#[derive(Clone, Copy)]
pub(crate) struct Seek<'a> {
    pub(crate) query: &'a Query,
    pub(crate) order: Order,
}

impl Seek<'_> {
    /// Puts records with rising keys into the query's order.
    pub(crate) fn ordered<'a, R>(
        self,
        records: impl DoubleEndedIterator<Item = R> + Send + 'a,
    ) -> Records<'a, R> {
        match self.order {
            Order::Rising => Box::new(records),
            Order::Falling => Box::new(records.rev()),
        }
    }

    /// Whether a namespace is the query's, or it wants all.
    pub(crate) fn has_namespace(self, namespace: &str) -> bool {
        self.query.all_namespaces() || self.query.namespace == namespace
    }

    /// Whether a list that is otherwise by creation is by ID, as it is with a prefix.
    pub(crate) fn is_by_id(self) -> bool {
        !self.query.prefix.is_empty()
    }

    /// Returns the key of a record in such a list.
    pub(crate) fn id_or_creation(self, id: &impl ToString, index: u64) -> PageKey {
        let id = id.to_string();
        if self.is_by_id() { PageKey::Id(id) } else { PageKey::Created { index, id } }
    }

    /// Returns the names with a prefix, for [`PageKey::Id`].
    pub(crate) fn names(self, prefix: &str) -> Span<Name> {
        let end = successor(prefix).map_or(Unbounded, Excluded);
        self.narrow((Included(prefix.into()), end), |token| Some(token.into()))
    }

    /// Returns the UUIDs with the query's prefix, which must be hexadecimal, for [`PageKey::Id`].
    pub(crate) fn uuids<Id: Ord + Clone>(self, id: fn(u128) -> Id) -> Span<Id> {
        let digits = self.query.prefix.replace('-', "");
        let bound = |padded: String| Included(id(u128::from_str_radix(&padded, 16).unwrap_or(0)));
        let span = (bound(format!("{digits:0<32}")), bound(format!("{digits:f<32}")));
        self.narrow(span, |token| uuid(token).map(id))
    }

    /// Returns the range for [`PageKey::Created`].
    pub(crate) fn created<Id: Ord + Clone + std::str::FromStr>(self) -> Span<(u64, Id)> {
        self.narrow((Unbounded, Unbounded), |token| {
            let (index, id) = token.split_once('.')?;
            Some((index.parse().ok()?, id.parse().ok()?))
        })
    }

    /// Returns the names with a prefix in the query's namespace, for [`PageKey::Namespaced`]. Across namespaces, the prefix narrows nothing.
    pub(crate) fn namespaced<K: Ord + Clone>(self, prefix: &str, key: fn(Name, Name) -> K) -> Span<K> {
        let namespace = Name::from(self.query.namespace.as_str());
        let span = if self.query.all_namespaces() {
            (Unbounded, Unbounded)
        } else {
            let next_namespace = || key(format!("{namespace}\0").into(), Name::default());
            let end = successor(prefix).map_or_else(next_namespace, |end| key(namespace.clone(), end));
            (Included(key(namespace, prefix.into())), Excluded(end))
        };
        self.narrow(span, |token| {
            token.split_once('.').map(|(namespace, id)| key(namespace.into(), id.into()))
        })
    }

    /// Cuts off what comes before the token, whose key `parse` reads. The result never ends before it begins.
    pub(crate) fn narrow<K: Ord + Clone>(
        self,
        (start, end): Span<K>,
        parse: impl FnOnce(&str) -> Option<K>,
    ) -> Span<K> {
        let token = Some(self.query.next_token.as_str()).filter(|token| !token.is_empty());
        let Some(token) = token.and_then(parse) else { return (start, end) };

        let is_below = matches!(&start, Included(first) if token < *first);
        let is_above =
            matches!(&end, Included(last) if token > *last) || matches!(&end, Excluded(end) if token >= *end);
        match (self.order, is_below, is_above) {
            (Order::Rising, false, false) => (Included(token), end),
            (Order::Falling, false, false) => (start, Included(token)),
            (Order::Rising, true, _) | (Order::Falling, _, true) => (start, end),
            (Order::Rising, _, true) | (Order::Falling, true, _) => {
                (Included(token.clone()), Excluded(token))
            }
        }
    }
}

fn uuid(text: &str) -> Option<u128> {
    text.parse().ok().map(|AllocId(bits)| bits)
}

/// Returns the first text after all that begin with `prefix`, if there is one.
fn successor(prefix: &str) -> Option<Name> {
    prefix.char_indices().rev().find_map(|(at, last)| {
        let next = (last..=char::MAX).nth(1)?;
        Some(format!("{}{next}", &prefix[..at]).into())
    })
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    const NAMES: [&str; 8] = ["", "a", "ab", "ab\u{10ffff}", "ab\u{10ffff}x", "ac", "\u{d7ff}", "\u{10ffff}"];

    #[test]
    fn a_range_has_exactly_the_names_with_the_prefix_from_the_token_on() {
        let table = BTreeSet::from(NAMES.map(Name::from));
        for (prefix, token) in NAMES.into_iter().flat_map(|prefix| NAMES.map(|token| (prefix, token))) {
            let query = Query { next_token: token.to_owned(), ..Query::parse("").unwrap() };
            for order in [Order::Rising, Order::Falling] {
                let is_due = |name: &str| {
                    token.is_empty() || name == token || (name > token) == (order == Order::Rising)
                };
                let expected = table.iter().filter(|name| name.starts_with(prefix) && is_due(name));
                let span = Seek { query: &query, order }.names(prefix);
                assert!(table.range::<Name, _>(span).eq(expected), "{prefix:?} {token:?} {order:?}");
            }
        }
    }
}
