//! The database of a client that does not run, as JSON for people.

use std::fs::File;
use std::path::Path;

use redb::Database;
use serde_json::{Value, json};

use super::file::Entries;
use super::open::{FILE, StateError, open_error};
use super::read::{csi_mounts, entries, recorded, volumes};

/// Reads the whole database.
pub(crate) fn as_json(state_dir: &Path) -> Result<Value, StateError> {
    let path = state_dir.join(FILE);
    let entries = read_keeping_date(&path).map_err(|error| open_error(&path, error))?;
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

/// Opening the file writes to it, and the next agent may need to know when the last one did.
fn read_keeping_date(path: &Path) -> Result<Entries, redb::Error> {
    let date = path.metadata()?.modified()?;
    let found = entries(&Database::open(path)?);
    // Only its owner may set the date.
    let _ = File::open(path).and_then(|file| file.set_modified(date));
    found
}
