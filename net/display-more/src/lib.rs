//! A stand-in for the crate of this name, with which openraft shows options, results and lists in its messages.
//!
//! Purpose: the original also shows times, for which it builds a database of time zones and a second copy of `regex`.
//! Limits: exactly what openraft calls.

#![forbid(unsafe_code)]
#![warn(missing_docs)]

use std::collections::{BTreeSet, btree_set};
use std::fmt::{self, Display};
use std::slice;

/// Items of a list that are shown unless the caller names a number.
const FEW: usize = 5;

/// Display of an option.
pub trait DisplayOptionExt<T> {
    /// Shows the value, or `None`.
    fn display(&self) -> ShownOption<'_, T>;
}

/// Display of a result.
pub trait DisplayResultExt<T, E> {
    /// Shows `Ok(value)` or `Err(error)`.
    fn display(&self) -> ShownResult<'_, T, E>;
}

/// Display of a slice.
pub trait DisplaySliceExt<T> {
    /// Shows at most `limit` items: the first ones and the last.
    fn display_n(&self, limit: usize) -> ShownList<slice::Iter<'_, T>>;

    /// Shows a few items.
    fn display(&self) -> ShownList<slice::Iter<'_, T>> {
        self.display_n(FEW)
    }
}

/// Display of a set.
pub trait DisplayBTreeSetExt<T> {
    /// Shows a few items: the first ones and the last.
    fn display(&self) -> ShownList<btree_set::Iter<'_, T>>;
}

impl<T: Display> DisplayOptionExt<T> for Option<T> {
    fn display(&self) -> ShownOption<'_, T> {
        ShownOption(self.as_ref())
    }
}

impl<T: Display, E: Display> DisplayResultExt<T, E> for Result<T, E> {
    fn display(&self) -> ShownResult<'_, T, E> {
        ShownResult(self.as_ref())
    }
}

impl<T: Display> DisplaySliceExt<T> for [T] {
    fn display_n(&self, limit: usize) -> ShownList<slice::Iter<'_, T>> {
        ShownList { items: self.iter(), limit }
    }
}

impl<T: Display> DisplayBTreeSetExt<T> for BTreeSet<T> {
    fn display(&self) -> ShownList<btree_set::Iter<'_, T>> {
        ShownList { items: self.iter(), limit: FEW }
    }
}

/// An option as text.
#[derive(Debug)]
pub struct ShownOption<'a, T>(Option<&'a T>);

impl<T: Display> Display for ShownOption<'_, T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            Some(value) => value.fmt(f),
            None => f.write_str("None"),
        }
    }
}

/// A result as text.
#[derive(Debug)]
pub struct ShownResult<'a, T, E>(Result<&'a T, &'a E>);

impl<T: Display, E: Display> Display for ShownResult<'_, T, E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            Ok(value) => write!(f, "Ok({value})"),
            Err(error) => write!(f, "Err({error})"),
        }
    }
}

/// A list as text, with `..` for the items that are left out.
#[derive(Debug)]
pub struct ShownList<I> {
    items: I,
    limit: usize,
}

impl<I: ExactSizeIterator<Item: Display> + Clone> Display for ShownList<I> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut items = self.items.clone();
        f.write_str("[")?;
        let others = items.len().saturating_sub(1);
        let shown = others.min(self.limit.saturating_sub(1));
        for item in items.by_ref().take(shown) {
            write!(f, "{item},")?;
        }
        if shown < others {
            f.write_str("..,")?;
        }
        if let Some(last) = items.last() {
            write!(f, "{last}")?;
        }
        f.write_str("]")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn options_and_results_show_what_they_hold() {
        assert_eq!(Some(7).display().to_string(), "7");
        assert_eq!(None::<u8>.display().to_string(), "None");
        assert_eq!(Ok::<u8, &str>(7).display().to_string(), "Ok(7)");
        assert_eq!(Err::<u8, &str>("full").display().to_string(), "Err(full)");
    }

    #[test]
    fn a_long_list_shows_its_first_items_and_the_last() {
        let numbers = [1, 2, 3, 4, 5, 6];
        assert_eq!(numbers[..0].display().to_string(), "[]");
        assert_eq!(numbers[..5].display().to_string(), "[1,2,3,4,5]");
        assert_eq!(numbers.display_n(3).to_string(), "[1,2,..,6]");
        assert_eq!(BTreeSet::from(numbers).display().to_string(), "[1,2,3,4,..,6]");
    }
}
