//! Names with `*`, of which the closest one decides.

use text::matches_wildcard;

/// How well a pattern matches a name: the name itself is closest, then the pattern with the most letters.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Closeness {
    Letters(usize),
    Exact,
}

impl Closeness {
    /// Returns `None` if the pattern does not match.
    pub(crate) fn of(pattern: &str, name: &str) -> Option<Self> {
        if pattern == name {
            return Some(Self::Exact);
        }
        matches_wildcard(pattern, name)
            .then(|| Self::Letters(pattern.chars().filter(|letter| *letter != '*').count()))
    }
}

/// Things by pattern.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Patterns<T>(Vec<(String, T)>);

impl<T> Default for Patterns<T> {
    fn default() -> Self {
        Self(Vec::new())
    }
}

impl<T: Default> Patterns<T> {
    /// Returns the value of a pattern, which starts as the default.
    pub(crate) fn entry(&mut self, pattern: &str) -> &mut T {
        let known = self.0.iter().position(|(known, _)| known == pattern);
        let place = known.unwrap_or_else(|| {
            self.0.push((pattern.to_owned(), T::default()));
            self.0.len() - 1
        });
        &mut self.0[place].1
    }
}

impl<T> Patterns<T> {
    /// Returns the value of the pattern closest to a name.
    pub(crate) fn closest(&self, name: &str) -> Option<&T> {
        self.closest_match(name).map(|(_, found)| found)
    }

    /// Like [`Self::closest`], with how close that pattern is.
    pub(crate) fn closest_match(&self, name: &str) -> Option<(Closeness, &T)> {
        let matches = self
            .0
            .iter()
            .filter_map(|(pattern, value)| Some((Closeness::of(pattern, name)?, pattern, value)));
        let (closeness, _, found) = matches.max_by_key(|(closeness, pattern, _)| (*closeness, *pattern))?;
        Some((closeness, found))
    }

    /// Everything, whatever its pattern.
    pub(crate) fn values(&self) -> impl Iterator<Item = &T> {
        self.0.iter().map(|(_, value)| value)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_closest_pattern_decides() {
        let mut patterns = Patterns::default();
        for (place, pattern) in ["*", "dev-*", "dev-*-eu", "dev-web"].into_iter().enumerate() {
            *patterns.entry(pattern) = place;
        }
        let closest = |name| patterns.closest(name).copied();
        assert_eq!(
            [closest("x"), closest("dev-a"), closest("dev-a-eu"), closest("dev-web")],
            [0, 1, 2, 3].map(Some)
        );
    }
}
