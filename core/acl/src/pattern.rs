//! Names with `*`, of which the closest one decides.

use text::matches_wildcard;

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
    /// Returns the value of the pattern closest to a name: the name itself, or else the match with the most letters.
    pub(crate) fn closest(&self, name: &str) -> Option<&T> {
        if let Some((_, found)) = self.0.iter().find(|(pattern, _)| pattern == name) {
            return Some(found);
        }
        let letters = |pattern: &str| pattern.chars().filter(|letter| *letter != '*').count();
        self.0
            .iter()
            .filter(|(pattern, _)| matches_wildcard(pattern, name))
            .max_by(|(one, _), (other, _)| (letters(one), one).cmp(&(letters(other), other)))
            .map(|(_, found)| found)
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
