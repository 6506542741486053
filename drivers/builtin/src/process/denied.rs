//! Users and groups that the agent's configuration forbids: ids in ranges.

/// Ranges of ids such as `0,10-20`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct IdRanges(Vec<(u32, u32)>);

impl IdRanges {
    /// Reads ranges; `None` if the text is not a list of them.
    pub(super) fn parse(text: &str) -> Option<Self> {
        let range = |part: &str| -> Option<(u32, u32)> {
            let (first, last) = part.split_once('-').unwrap_or((part, part));
            let range = (first.trim().parse().ok()?, last.trim().parse().ok()?);
            (range.0 <= range.1).then_some(range)
        };
        let parts = text.split(',').map(str::trim).filter(|part| !part.is_empty());
        Some(Self(parts.map(range).collect::<Option<Vec<_>>>()?))
    }

    /// Returns whether an id is in one of the ranges.
    pub(super) fn contains(&self, id: u32) -> bool {
        self.0.iter().any(|(first, last)| (*first..=*last).contains(&id))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ids_are_denied_by_range() {
        let ranges = IdRanges::parse("0, 10-20,30").expect("ranges");
        let denied: Vec<u32> = (0..40).filter(|id| ranges.contains(*id)).collect();
        assert_eq!(denied, [&[0][..], &(10..=20).collect::<Vec<_>>(), &[30]].concat());
        assert_eq!(IdRanges::parse(""), Some(IdRanges::default()));
        for bad in ["a", "1-", "5-2", "-1"] {
            assert_eq!(IdRanges::parse(bad), None, "{bad}");
        }
    }
}
