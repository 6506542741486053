//! Job specifications, without the fields that each cluster keeps by itself.

use std::collections::BTreeSet;

use api::ApiError;
use api::view::JobDiff;
use frontend::format::{Detail, job_diff};
use model::document::DecodeError;
use model::{Job, JobDraft};
use serde::Deserialize as _;
use serde_json::Value;

use super::reader::{Listed, Reader, in_namespace, text};

/// The job fields that each cluster maintains itself, and the job's region.
const OF_THE_CLUSTER: [&str; 12] = [
    "CreateIndex",
    "JobModifyIndex",
    "ModifyIndex",
    "NomadTokenID",
    "Region",
    "Stable",
    "Status",
    "StatusDescription",
    "Stop",
    "SubmitTime",
    "Version",
    "VersionTag",
];

/// Returns a job of one cluster so that another one can register it.
pub(super) fn registrable(job: &Value) -> Value {
    let mut job = job.clone();
    if let Some(fields) = job.as_object_mut() {
        fields.retain(|name, _| !OF_THE_CLUSTER.contains(&name.as_str()));
    }
    job
}

/// Returns the job with the defaults of this release and without what its cluster gave it.
pub(super) fn specification(job: &Value) -> Result<Job, DecodeError> {
    let mut job = JobDraft::from_json(&registrable(job))?.into_job("global");
    for policy in job.scaling_policies_mut() {
        (policy.create_index, policy.modify_index) = (0, 0);
        policy.id.clear();
    }
    // The groups have what these say; not every cluster shows them.
    (job.reschedule, job.migrate) = (None, None);
    Ok(job)
}

/// Shows what a change does to a job, as `job plan` does.
pub(super) fn difference(known: &Job, wanted: &Job) -> String {
    let diff = model::diff::job_diff(Some(known), Some(wanted), None);
    let shown = serde_json::to_value(diff).and_then(JobDiff::deserialize);
    shown.map_or_else(|_| "its specification".to_owned(), |diff| job_diff(&diff, Detail::Folded))
}

/// The namespaces, pools and nodes that jobs can refer to and that this cluster has so far.
pub(super) struct Places {
    namespaces: BTreeSet<String>,
    pools: BTreeSet<String>,
    /// Datacenters and pools of nodes that are ready.
    nodes: BTreeSet<(String, String)>,
}

impl Places {
    pub(super) async fn read(here: &Reader<'_>) -> Result<Places, ApiError> {
        let names = async |path: &str| -> Result<BTreeSet<String>, ApiError> {
            let Listed::Entries(entries) = here.list(path).await? else { return Ok(BTreeSet::new()) };
            Ok(entries.iter().map(|entry| text(entry, "Name").to_owned()).collect())
        };
        let nodes = match here.list("/v1/nodes").await? {
            Listed::Entries(nodes) => nodes,
            Listed::Unknown(_) => Vec::new(),
        };
        let ready = nodes.iter().filter(|node| text(node, "Status") == "ready");
        let place = |node: &Value| (text(node, "Datacenter").to_owned(), text(node, "NodePool").to_owned());
        Ok(Places {
            namespaces: names("/v1/namespaces").await?,
            pools: names("/v1/node/pools").await?,
            nodes: ready.map(place).collect(),
        })
    }

    /// Says which nodes a job waits for because none of that kind is here.
    pub(super) fn lacks(&self, job: &Job) -> Option<String> {
        // A pattern may mean any of them.
        let in_datacenter =
            |name: &str| job.datacenters.iter().any(|wanted| wanted == name || wanted.contains('*'));
        let in_pool = |name: &str| ["all", name].contains(&job.node_pool.as_str());
        let fits = |(datacenter, pool): &(String, String)| in_datacenter(datacenter) && in_pool(pool);
        if self.nodes.iter().any(fits) {
            return None;
        }
        Some(format!("datacenter {} and node pool {}", job.datacenters.join(" or "), job.node_pool))
    }

    /// Asks this cluster whether it would register a job. Namespaces and pools that come with the same import are left out of
    /// the question.
    pub(super) async fn refusal(&self, here: &Reader<'_>, job: &Value) -> Option<String> {
        let mut job = job.clone();
        for (field, known) in [("Namespace", &self.namespaces), ("NodePool", &self.pools)] {
            if !known.contains(text(&job, field)) {
                job[field] = "default".into();
            }
        }
        let client = in_namespace(&here.client, text(&job, "Namespace"));
        // What cannot be asked is found out by registering.
        let answer = client.jobs().validate(&job).await.ok()?.value;
        let error = if answer.error.is_empty() { answer.validation_errors.join("\n") } else { answer.error };
        let lines: Vec<&str> = error
            .lines()
            .map(|line| line.trim().trim_start_matches("* "))
            .filter(|line| !line.is_empty() && !line.ends_with("occurred:"))
            .collect();
        (!lines.is_empty()).then(|| lines.join("; "))
    }
}
