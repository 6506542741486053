//! Claims on sticky host volumes.
//!
//! Only a placement makes a claim, so claims cannot be copied. Instead, the unclaimed volumes of a name are held back until
//! the claimed ones are claimed here too, which leaves a job no empty volume to start on.
//!
//! Limits: groups that claim volumes of the same name can still get each other's.

use std::collections::{BTreeMap, BTreeSet};

use api::ApiError;
use serde_json::Value;

use super::item::{Item, Step};
use super::reader::{Reader, text};
use super::survey::{Pair, Survey, namespace};

/// The claims of the other cluster.
pub(super) struct Claims {
    /// The claiming job, by volume id.
    owners: BTreeMap<String, String>,
    /// A job that has yet to claim its volume here, by the volume's namespace and name.
    pending: BTreeMap<String, String>,
}

impl Claims {
    pub(super) async fn read(survey: &Survey<'_>, volumes: &[Pair]) -> Result<Claims, ApiError> {
        let owners = read_owners(&survey.there, volumes).await?;
        let owners_here = read_owners(&survey.here, volumes).await?;

        let mut pending = BTreeMap::new();
        for Pair { there, here } in volumes {
            let is_claimed_here =
                here.as_ref().is_some_and(|volume| owners_here.contains_key(text(volume, "ID")));
            if !is_claimed_here && let Some(job) = owners.get(text(there, "ID")) {
                pending.insert(full_name(there), job.clone());
            }
        }
        Ok(Claims { owners, pending })
    }

    /// Refuses a new volume that a job could take instead of its own.
    pub(super) fn check(&self, volume: &Value, mut item: Item) -> Item {
        if let Some(job) = self.owners.get(text(volume, "ID")) {
            item.notes.push(format!("claimed there by job {job:?}"));
        } else if item.step == Step::Create
            && let Some(job) = self.pending.get(&full_name(volume))
        {
            return item.refuse(format!(
                "job {job:?} could claim it instead of the volume with its data: import again once that job runs here"
            ));
        }
        item
    }
}

async fn read_owners(cluster: &Reader<'_>, volumes: &[Pair]) -> Result<BTreeMap<String, String>, ApiError> {
    let namespaces: BTreeSet<&str> = volumes.iter().map(|pair| namespace(&pair.there)).collect();
    let mut owners = BTreeMap::new();
    for name in namespaces {
        let claims = cluster.one("/v1/volumes/claims", name).await?.unwrap_or_default();
        for claim in claims.as_array().into_iter().flatten() {
            owners.insert(text(claim, "VolumeID").to_owned(), text(claim, "JobID").to_owned());
        }
    }
    Ok(owners)
}

fn full_name(volume: &Value) -> String {
    format!("{}/{}", namespace(volume), text(volume, "Name"))
}
