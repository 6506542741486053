//! The terms of the scores that were named last, so that equal ones share their list.
//!
//! A placement names mostly the nodes that the one before it named, and many nodes score alike. Its allocation keeps
//! those scores for as long as it is stored. Limits: [`KEPT`] lists are remembered.

use std::sync::Arc;

use model::ScorePart;

/// Enough for the nodes that one placement names, and one that joins them.
const KEPT: usize = 6;

type Parts = Arc<[(ScorePart, f64)]>;

/// Lists of terms, newest first.
#[derive(Debug, Clone, Default)]
pub(super) struct RecentParts([Option<Parts>; KEPT]);

impl RecentParts {
    /// A list of these terms: a recent one, if one is equal.
    pub(super) fn share(&mut self, parts: &[(ScorePart, f64)]) -> Parts {
        if let Some(known) = self.0.iter().flatten().find(|known| known[..] == *parts) {
            return Arc::clone(known);
        }
        self.0.rotate_right(1);
        Arc::clone(self.0[0].insert(Arc::from(parts)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equal_terms_share_a_list_while_it_is_recent() {
        let mut recent = RecentParts::default();
        let mut share = |fill: u8| recent.share(&[(ScorePart::Pack, f64::from(fill))]);
        let first = share(0);
        for fill in 1..6 {
            assert_eq!(share(fill)[..], [(ScorePart::Pack, f64::from(fill))]);
            assert!(Arc::ptr_eq(&first, &share(0)));
        }
        share(6);
        assert!(!Arc::ptr_eq(&first, &share(0)));
    }
}
