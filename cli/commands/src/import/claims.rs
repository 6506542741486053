//! Claims on sticky host volumes.
//!
//! Only a placement makes a claim, so claims cannot be copied. Instead, a volume is held back while a group could take it for
//! its own: until that group has claimed its volumes here too, or a constraint keeps it off the node.
//!
//! Limits: only constraints that list node names count. The instances of one group may exchange its volumes, as they do
//! whenever a job is stopped and started in Nomad.

use std::collections::{BTreeMap, BTreeSet};

use api::{ApiError, segment};
use serde_json::Value;

use super::item::{Item, Step};
use super::reader::{Reader, text};
use super::survey::{Pair, Survey, namespace};

const NODE_NAME: &str = "${node.unique.name}";

/// A group that claims a volume.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Owner {
    job: String,
    group: String,
}

/// The claiming groups, by volume id.
type Owners = BTreeMap<String, BTreeSet<Owner>>;

/// The claims of the other cluster.
pub(super) struct Claims {
    owners: Owners,
    /// The groups that have yet to claim a volume here, with their constraints, by the volume's namespace and name.
    pending: BTreeMap<String, BTreeMap<Owner, Vec<Value>>>,
}

impl Claims {
    pub(super) async fn read(survey: &Survey<'_>, volumes: &[Pair]) -> Result<Claims, ApiError> {
        let owners = read_owners(&survey.there, volumes).await?;
        let owners_here = read_owners(&survey.here, volumes).await?;

        let mut pending: BTreeMap<String, BTreeMap<Owner, Vec<Value>>> = BTreeMap::new();
        for Pair { there, here } in volumes {
            let settled = here.as_ref().and_then(|volume| owners_here.get(text(volume, "ID")));
            let groups = pending.entry(full_name(there)).or_default();
            for owner in owners.get(text(there, "ID")).into_iter().flatten() {
                if groups.contains_key(owner) || settled.is_some_and(|settled| settled.contains(owner)) {
                    continue;
                }
                groups.insert(owner.clone(), read_constraints(survey, namespace(there), owner).await?);
            }
        }
        Ok(Claims { owners, pending })
    }

    /// Refuses a new volume on the named node if a group could take it instead of its own.
    pub(super) fn check(&self, volume: &Value, node: &str, mut item: Item) -> Item {
        let owners = self.owners.get(text(volume, "ID"));
        let claimed: Vec<String> = owners
            .into_iter()
            .flatten()
            .map(|Owner { job, group }| format!("claimed there by group {group:?} of job {job:?}"))
            .collect();
        let rival =
            self.pending.get(&full_name(volume)).into_iter().flatten().find(|&(owner, constraints)| {
                owners.is_none_or(|owners| !owners.contains(owner))
                    && !constraints.iter().any(|constraint| excludes(constraint, node))
            });

        if item.step == Step::Create
            && let Some((Owner { job, group }, _)) = rival
        {
            let remedy = if claimed.is_empty() {
                "import again once that job runs here".to_owned()
            } else {
                format!("constrain it to its nodes by {NODE_NAME} and import again ({})", claimed.join(", "))
            };
            return item
                .refuse(format!("group {group:?} of job {job:?} could take it for its own: {remedy}"));
        }
        item.notes.extend(claimed);
        item
    }
}

async fn read_owners(cluster: &Reader<'_>, volumes: &[Pair]) -> Result<Owners, ApiError> {
    let namespaces: BTreeSet<&str> = volumes.iter().map(|pair| namespace(&pair.there)).collect();
    let mut owners = Owners::new();
    for name in namespaces {
        let claims = cluster.one("/v1/volumes/claims", name).await?.unwrap_or_default();
        for claim in claims.as_array().into_iter().flatten() {
            let owner = Owner {
                job: text(claim, "JobID").to_owned(),
                group: text(claim, "TaskGroupName").to_owned(),
            };
            owners.entry(text(claim, "VolumeID").to_owned()).or_default().insert(owner);
        }
    }
    Ok(owners)
}

/// Reads the constraints of a group and its job in this cluster. A job that is not here yet may arrive without any.
async fn read_constraints(
    survey: &Survey<'_>,
    namespace: &str,
    owner: &Owner,
) -> Result<Vec<Value>, ApiError> {
    let path = format!("/v1/job/{}", segment(&owner.job));
    let job = survey.here.one(&path, namespace).await?.unwrap_or_default();
    let groups = job["TaskGroups"].as_array().into_iter().flatten();
    let levels = groups.filter(|group| text(group, "Name") == owner.group).chain([&job]);
    Ok(levels.filter_map(|level| level["Constraints"].as_array()).flatten().cloned().collect())
}

/// Whether a constraint certainly rules out the node of this name.
fn excludes(constraint: &Value, node: &str) -> bool {
    let names = text(constraint, "RTarget");
    text(constraint, "LTarget") == NODE_NAME
        && !names.contains("${")
        && match text(constraint, "Operand") {
            "=" | "==" | "is" => names != node,
            "set_contains_any" => names.split(',').all(|name| name.trim() != node),
            _ => false,
        }
}

fn full_name(volume: &Value) -> String {
    format!("{}/{}", namespace(volume), text(volume, "Name"))
}
