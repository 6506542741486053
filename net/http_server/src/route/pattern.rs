//! Path patterns.
//!
//! Purpose: match a decoded path against `/v1/job/*id/plan`. A `*name` takes one or more segments, so an id may
//! hold slashes and what follows it is matched as a suffix.
//! Limits: at most one `*name` a pattern; a parameter never matches the empty text.

use smallvec::SmallVec;

use crate::short_text::ShortText;

/// A path with holes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Pattern {
    segments: Vec<Segment>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Segment {
    Literal(&'static str),
    One(&'static str),
    Many(&'static str),
}

/// The values of a pattern's holes, by name. Most patterns have one, and a UUID fits into its place.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Params(SmallVec<(&'static str, ShortText<40>), 1>);

impl Params {
    /// Returns a value. The name must be one of the route's pattern.
    #[must_use]
    pub fn get(&self, name: &str) -> &str {
        let found = self.0.iter().find(|(known, _)| *known == name);
        debug_assert!(found.is_some(), "the pattern has no parameter {name}");
        found.map(|(_, value)| value.as_str()).unwrap_or_default()
    }
}

impl Pattern {
    /// Reads a pattern.
    #[must_use]
    pub fn new(path: &'static str) -> Pattern {
        let segments = path.split('/').skip(1).map(|segment| match segment.split_at_checked(1) {
            Some((":", name)) => Segment::One(name),
            Some(("*", name)) => Segment::Many(name),
            _ => Segment::Literal(segment),
        });
        Pattern { segments: segments.collect() }
    }

    /// Orders patterns that match the same path: the one with more literal segments wins, then the one without
    /// a `*name`, then the one with the longer literal start: `/v1/node/pool/drain` is a pool, and no node's drain.
    #[must_use]
    pub fn rank(&self) -> (usize, bool, usize) {
        let is_literal = |segment: &&Segment| matches!(segment, Segment::Literal(_));
        (
            self.segments.iter().filter(is_literal).count(),
            !self.segments.iter().any(|segment| matches!(segment, Segment::Many(_))),
            self.segments.iter().take_while(is_literal).count(),
        )
    }

    /// Returns the second segment, such as `job`, if only paths that have it there can match.
    #[must_use]
    pub fn noun(&self) -> Option<&'static str> {
        match self.segments.as_slice() {
            [Segment::Literal(_), Segment::Literal(noun), ..] => Some(*noun),
            _ => None,
        }
    }

    /// Splits a decoded path for [`Pattern::matches`]; `None` if it does not begin with a slash.
    #[must_use]
    pub fn split(path: &str) -> Option<Vec<&str>> {
        Some(path.strip_prefix('/')?.split('/').collect())
    }

    /// Matches the segments of a decoded path.
    #[must_use]
    pub fn matches(&self, given: &[&str]) -> Option<Params> {
        let surplus = given.len().checked_sub(self.segments.len())?;
        let wide = self.segments.iter().position(|segment| matches!(segment, Segment::Many(_)));
        let wide = wide.or((surplus == 0).then_some(given.len()))?;
        // The `*name` takes the surplus, which moves all that follows it.
        let start = |at: usize| if at > wide { at + surplus } else { at };
        let taken = |at: usize| &given[start(at)..start(at + 1)];
        // Dozens of patterns are tried on a path: nothing is copied for those that do not fit.
        for (at, segment) in self.segments.iter().enumerate() {
            let fits = match segment {
                Segment::Literal(text) => given[start(at)] == *text,
                Segment::One(_) | Segment::Many(_) => !matches!(taken(at), [""]),
            };
            if !fits {
                return None;
            }
        }
        let mut params = Params::default();
        for (at, segment) in self.segments.iter().enumerate() {
            if let Segment::One(name) | Segment::Many(name) = segment {
                params.0.push((*name, joined(taken(at))));
            }
        }
        Some(params)
    }

    /// Returns the literal start of the pattern up to its first hole, such as `/v1/job/`; `None` without holes.
    #[must_use]
    pub fn prefix(&self) -> Option<String> {
        let hole = self.segments.iter().position(|segment| !matches!(segment, Segment::Literal(_)))?;
        let literals = self.segments[..hole].iter().map(|segment| match segment {
            Segment::Literal(text) | Segment::One(text) | Segment::Many(text) => format!("/{text}"),
        });
        Some(literals.collect::<String>() + "/")
    }
}

/// Joins segments with slashes.
fn joined(segments: &[&str]) -> ShortText<40> {
    let mut text = ShortText::default();
    for (at, segment) in segments.iter().enumerate() {
        if at > 0 {
            text.push_str("/");
        }
        text.push_str(segment);
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    fn id(pattern: &'static str, path: &str) -> Option<String> {
        Pattern::new(pattern).matches(&Pattern::split(path)?).map(|params| params.get("id").to_owned())
    }

    #[test]
    fn a_star_takes_slashes_and_leaves_the_suffix() {
        assert_eq!(id("/v1/job/*id", "/v1/job/a/b"), Some("a/b".to_owned()));
        assert_eq!(id("/v1/job/*id/plan", "/v1/job/a/b/plan"), Some("a/b".to_owned()));
        assert_eq!(id("/v1/job/*id/plan", "/v1/job/plan"), None);
        assert_eq!(id("/v1/job/*id/plan", "/v1/job//plan"), None);
        assert_eq!(id("/v1/job/*id", "/v1/job/"), None);
        assert_eq!(id("/v1/job/*id", "/v1/jobs"), None);
    }

    #[test]
    fn a_colon_takes_one_segment() {
        assert_eq!(id("/v1/node/:id", "/v1/node/x"), Some("x".to_owned()));
        assert_eq!(id("/v1/node/:id", "/v1/node/x/y"), None);
        assert_eq!(id("/v1/node/:id", "/v1/node/"), None);
        let given = Pattern::split("/v1/job/a/versions/b/tag").unwrap();
        let params = Pattern::new("/v1/job/:id/versions/:name/tag").matches(&given).unwrap();
        assert_eq!((params.get("id"), params.get("name")), ("a", "b"));
    }

    #[test]
    fn prefixes_end_at_the_first_hole() {
        assert_eq!(Pattern::new("/v1/node/pool/:name").prefix().as_deref(), Some("/v1/node/pool/"));
        assert_eq!(Pattern::new("/v1/jobs").prefix(), None);
    }
}
