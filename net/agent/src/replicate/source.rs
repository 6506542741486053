//! The guard against a rebuilt authoritative region, whose empty lists would erase the copies here.

use model::{Name, ReplicationSource};

/// The reason for not replicating a cluster.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum SourceError {
    #[error("the authoritative region has no cluster ID yet")]
    Unnamed,
    #[error(
        "the authoritative region was rebuilt as another cluster. Restore its snapshot, or set server.authoritative_cluster_id = \"{0}\" \
         on this region's servers to replace their ACLs, namespaces, node pools and quotas with its present ones"
    )]
    Rebuilt(Name),
}

/// Allows the cluster that is `known`, the first one of a region, and the one that the operator has `accepted`.
pub(super) fn check(
    known: Option<&ReplicationSource>,
    found: &ReplicationSource,
    accepted: &str,
) -> Result<(), SourceError> {
    let is_rebuilt =
        known.is_some_and(|known| known.region == found.region && known.cluster_id != found.cluster_id);
    if found.cluster_id.is_empty() {
        Err(SourceError::Unnamed)
    } else if is_rebuilt && *found.cluster_id != *accepted {
        Err(SourceError::Rebuilt(Name::clone(&found.cluster_id)))
    } else {
        Ok(())
    }
}

/// Whether the ID shows that this is the right cluster. The first one that a server sees may be that of a rebuilt region already.
pub(super) fn is_verified(
    known: Option<&ReplicationSource>,
    found: Option<&ReplicationSource>,
    accepted: &str,
) -> bool {
    found.is_some_and(|found| known == Some(found) || *found.cluster_id == *accepted)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_id_that_is_seen_for_the_first_time_verifies_nothing() {
        let found = ReplicationSource { region: "east".into(), cluster_id: "new".into() };
        assert!(!is_verified(None, Some(&found), ""));
        assert!(!is_verified(Some(&found), None, ""));
        assert!(is_verified(None, Some(&found), "new"));
        assert!(is_verified(Some(&found), Some(&found), ""));
    }

    #[test]
    fn another_cluster_is_followed_only_by_the_operators_choice() {
        let source =
            |region: &str, id: &str| ReplicationSource { region: region.into(), cluster_id: id.into() };
        let (old, new) = (source("east", "old"), source("east", "new"));

        assert_eq!(check(None, &old, ""), Ok(()));
        assert_eq!(check(None, &source("east", ""), ""), Err(SourceError::Unnamed));
        for accepted in ["", "old", "other"] {
            assert_eq!(check(Some(&old), &old, accepted), Ok(()));
            assert_eq!(check(Some(&old), &new, accepted), Err(SourceError::Rebuilt("new".into())));
        }
        assert_eq!(check(Some(&old), &new, "new"), Ok(()));
        assert_eq!(check(Some(&old), &source("north", "new"), ""), Ok(()));
    }
}
