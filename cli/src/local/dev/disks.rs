//! `dev disks`: lists and deletes the sticky disks of a dev cluster, whether or not it runs.

use std::io;
use std::path::Path;

use agent::dev::socket::find_cluster;
use client::{DiskStore, StoredDisk};
use frontend::format::Table;
use frontend::{CommandError, CommandResult, Context, ErrorKind, Exit};
use serde_json::{Value, json};

use super::control::control_error;

pub(super) enum DisksRequest {
    List,
    /// Deletes the disk whose ID begins like this.
    Delete(String),
}

impl DisksRequest {
    /// Reads the words after `dev`; none when they are not about disks.
    pub(super) fn parse(words: &[String]) -> Result<Option<Self>, CommandError> {
        let words: Vec<&str> = words.iter().map(String::as_str).collect();
        match words[..] {
            ["disks"] => Ok(Some(Self::List)),
            ["disks", "delete", id] if !id.is_empty() => Ok(Some(Self::Delete(id.to_owned()))),
            ["disks", ..] => {
                Err(CommandError::usage("This command takes these arguments: dev disks [delete <id>]"))
            }
            _ => Ok(None),
        }
    }

    /// Works on the cluster in `dir`, or else on the running one.
    pub(super) fn run(
        &self,
        http_port: Option<u16>,
        dir: Option<&Path>,
        context: &Context<'_>,
    ) -> CommandResult {
        let store = find_store(http_port, dir)?;
        let unreadable = |error: io::Error| {
            CommandError::failed(format!("Error reading {}: {error}", store.dir.display()))
        };
        let locked = store.lock().map_err(unreadable)?;
        let disks = locked.list().map_err(unreadable)?;

        match self {
            Self::List => {
                // The clients must not wait for a pager.
                drop(locked);
                context.ui.report(&render(&disks, context), &disks.iter().map(to_json).collect::<Value>());
            }
            Self::Delete(prefix) => {
                let disk = find_disk(&disks, prefix)?;
                locked.delete(disk).map_err(CommandError::caused_by)?;
                context.ui.report(
                    &format!("Deleted disk {} of {:?}", disk.holder.short(), name(disk)),
                    &to_json(disk),
                );
            }
        }
        Ok(Exit::OK)
    }
}

fn find_store(http_port: Option<u16>, dir: Option<&Path>) -> Result<DiskStore, CommandError> {
    let Some(dir) = dir else {
        let cluster = find_cluster(http_port, None)
            .map_err(|error| control_error(error).hint("Name its directory with -persist."))?;
        return Ok(DiskStore { dir: cluster.dir, persists: cluster.persist });
    };
    if !dir.join("server-0").is_dir() {
        return Err(CommandError::failed(format!("No dev cluster is kept in {}", dir.display()))
            .of_kind(ErrorKind::NotFound));
    }
    Ok(DiskStore { dir: dir.to_owned(), persists: true })
}

fn find_disk<'a>(disks: &'a [StoredDisk], prefix: &str) -> Result<&'a StoredDisk, CommandError> {
    let mut matches = disks.iter().filter(|disk| disk.holder.to_string().starts_with(prefix));
    let (problem, kind) = match (matches.next(), matches.next()) {
        (Some(disk), None) => return Ok(disk),
        (Some(_), Some(_)) => ("Several disks have", ErrorKind::Ambiguous),
        (None, _) => ("No disk has", ErrorKind::NotFound),
    };
    Err(CommandError::failed(format!("{problem} an ID that begins with {prefix:?}")).of_kind(kind))
}

fn name(disk: &StoredDisk) -> String {
    let owner = &disk.label.owner;
    format!("{}.{}[{}]", owner.job, owner.group, owner.index)
}

fn render(disks: &[StoredDisk], context: &Context<'_>) -> String {
    let mut table = Table::new(&["ID", "Name", "Namespace", "Status", "Last Placed", "Path"]);
    for disk in disks {
        table.row([
            disk.holder.short(),
            name(disk),
            disk.label.owner.namespace.clone(),
            if disk.label.in_use { "in use" } else { "kept" }.to_owned(),
            context.clock.absolute(disk.label.created.0),
            disk.path.display().to_string(),
        ]);
    }
    if table.is_empty() { "No disks".to_owned() } else { table.render() }
}

fn to_json(disk: &StoredDisk) -> Value {
    let owner = &disk.label.owner;
    json!({
        "ID": disk.holder.to_string(),
        "Region": owner.region,
        "Namespace": owner.namespace,
        "JobID": owner.job,
        "TaskGroup": owner.group,
        "Index": owner.index,
        "NodeName": owner.node,
        "InUse": disk.label.in_use,
        "Path": disk.path.display().to_string(),
    })
}
