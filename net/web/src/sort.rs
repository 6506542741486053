//! Stable sorts that share their code.
//!
//! Purpose: the standard library's sort is compiled anew for each call. These sort positions, all with one copy of it.
//! Limits: a comparison costs an indirect call, and each item a `usize` meanwhile: for lists whose entries are rendered next.

use std::cmp::Ordering;

/// Sorts like [`slice::sort_by`].
pub fn by<T>(items: &mut [T], compare: impl Fn(&T, &T) -> Ordering) {
    let sources = positions(items.len(), &|one, other| compare(&items[one], &items[other]));
    arrange(sources, &mut |one, other| items.swap(one, other));
}

/// Sorts like [`slice::sort_by_key`].
pub fn by_key<T, K: Ord>(items: &mut [T], key: impl Fn(&T) -> K) {
    by(items, |one, other| key(one).cmp(&key(other)));
}

/// Returns for each place the position of the item that belongs there.
fn positions(len: usize, compare: &dyn Fn(usize, usize) -> Ordering) -> Vec<usize> {
    let mut sources: Vec<usize> = (0..len).collect();
    sources.sort_by(|one, other| compare(*one, *other));
    sources
}

/// Brings each item to its place, cycle by cycle. A place that has its item becomes its own source.
fn arrange(mut sources: Vec<usize>, swap: &mut dyn FnMut(usize, usize)) {
    for start in 0..sources.len() {
        let mut place = start;
        loop {
            let source = std::mem::replace(&mut sources[place], place);
            if source == start {
                break;
            }
            swap(place, source);
            place = source;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_order_is_that_of_a_stable_sort() {
        for len in 0..100_usize {
            let mut items: Vec<(usize, usize)> = (0..len).map(|at| ((at * at + len) % 13, at)).collect();
            let mut expected = items.clone();
            expected.sort_unstable();
            by_key(&mut items, |item| item.0);
            assert_eq!(items, expected);
        }
    }
}
