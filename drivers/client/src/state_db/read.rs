//! Reading the records of an earlier agent.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

use driver::TaskHandle;
use lifecycle::restart::RestartWindow;
use model::link::Assignment;
use model::{AllocId, Job, Name, TaskStates, Timestamp};
use redb::{Database, ReadableDatabase, ReadableTable, TableDefinition};
use serde::{Deserialize, Serialize};

use super::{IssuedIdentity, MountRecord, Network, NodeVolume};

pub(super) const TABLE: TableDefinition<'static, &str, &[u8]> = TableDefinition::new("state");

/// An allocation, as it is kept.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct StoredAlloc {
    /// The assignment from the server.
    pub(super) assignment: Assignment,
    /// Key of its job in the table, as a release before 0.4 is to run it after a downgrade.
    pub(super) job: String,
    /// Key of its real job, if that is another. Those releases drop this field.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) real_job: Option<String>,
    /// Whether the agent that wrote it also records its contact with the servers. Releases before 0.4 rewrite it without
    /// this field after their first contact.
    #[serde(default)]
    pub(super) records_contact: bool,
}

/// Restarts of one task: its name, how many, and the beginning of their window.
pub(super) type StoredRestarts = (Name, i64, Timestamp);

/// The state of an allocation as an earlier agent recorded it.
#[derive(Clone, Debug)]
pub(crate) struct Recorded {
    /// The assignment from the server.
    pub(crate) assignment: Assignment,
    /// The version of the job that it runs.
    pub(crate) job: Arc<Job>,
    /// The last states of its tasks.
    pub(crate) tasks: TaskStates,
    /// Restarts of its tasks that still count.
    pub(crate) restarts: BTreeMap<Name, RestartWindow>,
    /// Handles of its tasks.
    pub(crate) handles: BTreeMap<Name, TaskHandle>,
    /// Identities of its tasks.
    pub(crate) identities: BTreeMap<Name, Vec<IssuedIdentity>>,
    /// Id of the cluster that it was made for; empty when the first release recorded it.
    pub(crate) cluster: Name,
}

/// Returns everything that is recorded, by key.
pub(super) fn entries(database: &Database) -> Result<BTreeMap<String, Vec<u8>>, redb::Error> {
    let read = database.begin_read()?;
    let table = read.open_table(TABLE)?;
    let mut entries = BTreeMap::new();
    for entry in table.iter()? {
        let (key, value) = entry?;
        entries.insert(key.value().to_owned(), value.value().to_vec());
    }
    Ok(entries)
}

/// Returns the allocations among `entries`. One that cannot be read is left out, and said.
pub(super) fn recorded(entries: &BTreeMap<String, Vec<u8>>) -> Vec<Recorded> {
    let mut jobs: HashMap<&str, Arc<Job>> = HashMap::new();
    let mut allocs = Vec::new();
    for (key, value) in below(entries, "alloc/") {
        let Ok(stored) = msgpack::from_slice::<StoredAlloc>(value) else {
            tracing::warn!(alloc = key, "recorded allocation is unreadable");
            continue;
        };
        let wanted = stored.real_job.as_ref().unwrap_or(&stored.job);
        let Some((job_key, bytes)) = entries.get_key_value(wanted) else {
            tracing::warn!(alloc = key, job = wanted, "job of a recorded allocation is missing");
            continue;
        };
        if !jobs.contains_key(job_key.as_str()) {
            match msgpack::from_slice(bytes) {
                Ok(job) => drop(jobs.insert(job_key, Arc::new(job))),
                Err(error) => tracing::warn!(%error, job = job_key, "recorded job is unreadable"),
            }
        }
        let Some(job) = jobs.get(job_key.as_str()).cloned() else { continue };
        let id = stored.assignment.id;
        let tasks = entries.get(&format!("tasks/{id}")).and_then(|value| msgpack::from_slice(value).ok());
        let handles = below(entries, &format!("handle/{id}/"))
            .filter_map(|(task, value)| Some((Name::from(task), serde_json::from_slice(value).ok()?)))
            .collect::<BTreeMap<_, _>>();
        let identities = below(entries, &format!("identities/{id}/"))
            .filter_map(|(task, value)| Some((Name::from(task), msgpack::from_slice(value).ok()?)))
            .collect::<BTreeMap<_, _>>();
        allocs.push(Recorded {
            assignment: stored.assignment,
            job,
            tasks: tasks.unwrap_or_default(),
            restarts: restarts(entries, id),
            handles,
            identities,
            cluster: cluster(entries, Some(id)),
        });
    }
    allocs
}

/// Returns the allocations that were last written by a release that does not record its contact with the servers.
pub(super) fn allocs_without_contact(entries: &BTreeMap<String, Vec<u8>>) -> Vec<StoredAlloc> {
    stored_allocs(entries).flatten().filter(|stored| !stored.records_contact).collect()
}

/// Returns the keys of the jobs that no allocation refers to, as an update in place leaves them.
pub(super) fn unused_jobs(entries: &BTreeMap<String, Vec<u8>>) -> Vec<String> {
    // An unreadable allocation may refer to any.
    let Some(allocs) = stored_allocs(entries).collect::<Option<Vec<_>>>() else { return Vec::new() };
    let used: BTreeSet<String> =
        allocs.into_iter().flat_map(|stored| [Some(stored.job), stored.real_job]).flatten().collect();
    below(entries, "job/").map(|(rest, _)| format!("job/{rest}")).filter(|key| !used.contains(key)).collect()
}

fn stored_allocs(entries: &BTreeMap<String, Vec<u8>>) -> impl Iterator<Item = Option<StoredAlloc>> {
    below(entries, "alloc/").map(|(_, value)| msgpack::from_slice(value).ok())
}

/// Returns the cluster that an allocation was made for, or whose servers the client met last; empty if none is recorded.
pub(super) fn cluster(entries: &BTreeMap<String, Vec<u8>>, alloc: Option<AllocId>) -> Name {
    let bytes = entries.get(&cluster_key(alloc)).map_or(&[][..], Vec::as_slice);
    Name::from(String::from_utf8_lossy(bytes))
}

/// Returns the key under which a cluster is recorded. It is a separate key so that the first release ignores it.
pub(super) fn cluster_key(alloc: Option<AllocId>) -> String {
    alloc.map_or_else(|| "cluster".to_owned(), |alloc| format!("cluster/{alloc}"))
}

/// Returns the dynamic volumes among `entries`, by id. One that cannot be read is left out, and said.
pub(super) fn volumes(entries: &BTreeMap<String, Vec<u8>>) -> BTreeMap<String, NodeVolume> {
    let volume = |(id, value): (&str, &[u8])| match msgpack::from_slice(value) {
        Ok(volume) => Some((id.to_owned(), volume)),
        Err(error) => {
            tracing::warn!(%error, volume = id, "recorded volume is unreadable");
            None
        }
    };
    below(entries, "volume/").filter_map(volume).collect()
}

/// Returns the networks among `entries`, by allocation.
pub(super) fn networks(entries: &BTreeMap<String, Vec<u8>>) -> BTreeMap<AllocId, Network> {
    let network = |(id, value): (&str, &[u8])| Some((id.parse().ok()?, msgpack::from_slice(value).ok()?));
    below(entries, "network/").filter_map(network).collect()
}

/// Returns the mounts of CSI volumes among `entries`, by target.
pub(super) fn csi_mounts(entries: &BTreeMap<String, Vec<u8>>) -> BTreeMap<String, MountRecord> {
    let record = |(target, value): (&str, &[u8])| Some((target.to_owned(), msgpack::from_slice(value).ok()?));
    below(entries, "csi/").filter_map(record).collect()
}

/// Returns the restarts that were recorded of an allocation's tasks.
fn restarts(entries: &BTreeMap<String, Vec<u8>>, alloc: AllocId) -> BTreeMap<Name, RestartWindow> {
    let stored = entries.get(&format!("restarts/{alloc}"));
    let stored: Vec<StoredRestarts> =
        stored.and_then(|value| msgpack::from_slice(value).ok()).unwrap_or_default();
    let window = |(task, count, since)| (task, RestartWindow { count, since });
    stored.into_iter().map(window).collect()
}

/// Returns the entries whose key begins with `prefix`, by the rest of the key.
fn below<'a>(
    entries: &'a BTreeMap<String, Vec<u8>>,
    prefix: &str,
) -> impl Iterator<Item = (&'a str, &'a [u8])> {
    let prefix = prefix.to_owned();
    entries
        .range(prefix.clone()..)
        .map_while(move |(key, value)| Some((key.strip_prefix(&prefix)?, value.as_slice())))
}
