//! The database of a client that does not run, as JSON for people.

use std::path::Path;

use redb::Database;
use serde_json::{Value, json};

use super::open::{FILE, StateError, open_error};
use super::read::{csi_mounts, entries, recorded, volumes};

/// Reads the whole database.
pub(crate) fn as_json(state_dir: &Path) -> Result<Value, StateError> {
    let path = state_dir.join(FILE);
    let failed = |source: redb::Error| open_error(&path, source);
    let database = Database::open(&path).map_err(|error| failed(error.into()))?;
    let entries = entries(&database).map_err(failed)?;
    let alloc = |one: super::Recorded| {
        let tasks = one.handles.keys().map(|task| task.to_string()).collect::<Vec<_>>();
        json!({
            "Assignment": one.assignment, "JobID": one.job.id, "JobVersion": one.job.version,
            "Namespace": one.job.namespace, "TaskStates": one.tasks, "TasksWithHandle": tasks,
        })
    };
    Ok(json!({
        "Allocations": recorded(&entries).into_iter().map(alloc).collect::<Vec<_>>(),
        "CSIMounts": csi_mounts(&entries),
        "Volumes": volumes(&entries),
    }))
}
