//! Prefixes of UUIDs, as people type them for allocations, deployments, evaluations and nodes.

use api::{ApiError, Query, Reply};
use frontend::CommandError;

/// An argument that may be the beginning of an id.
pub(crate) struct IdPrefix<'a>(&'a str);

impl<'a> IdPrefix<'a> {
    /// Ignores punctuation at the end, such as a comma that was copied along.
    pub(crate) fn new(argument: &'a str) -> Result<Self, CommandError> {
        let prefix = argument.trim_end_matches(|last: char| !last.is_alphanumeric());
        if digits(prefix).count() < 2 {
            return Err(CommandError::usage("Identifier must contain at least two characters."));
        }
        Ok(Self(prefix))
    }

    /// Lists the objects whose id begins with it. For anything but hexadecimal digits there are none.
    pub(crate) async fn matches<T>(
        &self,
        list: impl AsyncFnOnce(Query) -> Result<Reply<Vec<T>>, ApiError>,
        id: impl Fn(&T) -> &str,
    ) -> Result<Vec<T>, ApiError> {
        if !is_hexadecimal(self.0) {
            return Ok(Vec::new());
        }
        let mut found = list(Query::prefix(self.whole_bytes())).await?.value;
        found.retain(|object| digits(id(object)).take(digits(self.0).count()).eq(digits(self.0)));
        Ok(found)
    }

    /// Agents refuse an odd number of digits.
    fn whole_bytes(&self) -> &str {
        self.0[..self.0.len() - digits(self.0).count() % 2].trim_end_matches('-')
    }
}

/// Whether a text has only the characters of an id.
pub(crate) fn is_hexadecimal(text: &str) -> bool {
    digits(text).all(|digit| digit.is_ascii_hexdigit())
}

fn digits(id: &str) -> impl Iterator<Item = char> {
    id.chars().filter(|digit| *digit != '-').map(|digit| digit.to_ascii_lowercase())
}

#[cfg(test)]
mod tests {
    use super::IdPrefix;

    #[test]
    fn agents_are_asked_for_one_whole_byte_or_more() {
        assert!(["a", "a-", "--", "-a"].iter().all(|short| IdPrefix::new(short).is_err()));
        let whole = "c0c23065-679e-c497-978a-c2b04da50e09";
        for (typed, asked) in
            [("c0f", "c0"), ("c0c23065,", "c0c23065"), ("c0c23065-1", "c0c23065"), (whole, whole)]
        {
            assert_eq!(IdPrefix::new(typed).unwrap().whole_bytes(), asked);
        }
    }
}
