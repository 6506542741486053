//! Links to ACL policies that were deleted in the other cluster.
//!
//! A role keeps such a link there, but cannot be created with it. The link grants nothing, so it is left out. A role that has
//! no other policy cannot be created at all, and is left out of its tokens in turn.

use std::collections::BTreeSet;

use api::ApiError;
use serde_json::Value;

use super::reader::{Listed, Reader, text};

/// The names that roles and tokens link to in vain.
#[derive(Debug, Default)]
pub(super) struct DanglingLinks {
    deleted_policies: BTreeSet<String>,
    empty_roles: BTreeSet<String>,
}

impl DanglingLinks {
    pub(super) async fn read(cluster: &Reader<'_>) -> Result<DanglingLinks, ApiError> {
        let mut dangling = DanglingLinks::default();
        let (Listed::Entries(policies), Listed::Entries(roles)) =
            (cluster.list("/v1/acl/policies").await?, cluster.list("/v1/acl/roles").await?)
        else {
            return Ok(dangling);
        };

        let existing: BTreeSet<&str> = policies.iter().map(|policy| text(policy, "Name")).collect();
        for role in &roles {
            let linked = role["Policies"].as_array().into_iter().flatten().map(|link| text(link, "Name"));
            let (kept, deleted): (Vec<&str>, Vec<&str>) = linked.partition(|name| existing.contains(name));
            dangling.deleted_policies.extend(deleted.into_iter().map(str::to_owned));
            if kept.is_empty() {
                dangling.empty_roles.insert(text(role, "Name").to_owned());
            }
        }
        Ok(dangling)
    }

    /// Whether all policies of a role were deleted.
    pub(super) fn is_empty_role(&self, role: &Value) -> bool {
        self.empty_roles.contains(text(role, "Name"))
    }

    /// Removes the deleted policies from a role, and returns a note for each.
    pub(super) fn prune_role(&self, role: &mut Value) -> Vec<String> {
        let removed = remove_links(&mut role["Policies"], &self.deleted_policies);
        removed.iter().map(|name| format!("without policy {name:?}, which was deleted there")).collect()
    }

    /// Removes the empty roles from a token, and returns a note for each.
    pub(super) fn prune_token(&self, token: &mut Value) -> Vec<String> {
        let removed = remove_links(&mut token["Roles"], &self.empty_roles);
        removed
            .iter()
            .map(|name| format!("without role {name:?}, whose policies were deleted there"))
            .collect()
    }
}

fn remove_links(links: &mut Value, names: &BTreeSet<String>) -> Vec<String> {
    let Some(links) = links.as_array_mut() else { return Vec::new() };
    let removed = links.extract_if(.., |link| names.contains(text(link, "Name")));
    removed.map(|link| text(&link, "Name").to_owned()).collect()
}
