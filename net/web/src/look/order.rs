//! Natural sort order: `node-2` comes before `node-10`.

use std::cmp::Ordering;

/// Compares texts, with runs of digits as numbers of any length.
pub(crate) fn natural(one: &str, other: &str) -> Ordering {
    runs(one).cmp(runs(other)).then_with(|| one.cmp(other))
}

/// Splits a text into numbers and the rest. Each run is: whether it is text, its number of digits, its bytes.
fn runs(text: &str) -> impl Iterator<Item = (bool, usize, &[u8])> {
    text.as_bytes().chunk_by(|one, next| one.is_ascii_digit() == next.is_ascii_digit()).map(|run| {
        if !run[0].is_ascii_digit() {
            return (true, 0, run);
        }
        let digits = &run[run.iter().take_while(|digit| **digit == b'0').count()..];
        (false, digits.len(), digits)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_in_names_are_compared_by_value() {
        let mut names = ["n10", "n2b", "m", "n100000000000000000000000", "n2", "", "n02", "n0"];
        names.sort_by(|one, other| natural(one, other));
        assert_eq!(names, ["", "m", "n0", "n02", "n2", "n2b", "n10", "n100000000000000000000000"]);
    }
}
