//! Leftovers of dev clusters that have ended or were killed.

use std::fs;
use std::path::{Path, PathBuf};

use client::{Roots, remove_dev_networks, sweep_leftovers};

use super::network::{DOCKER_NETWORKS, bridge};
use super::owner::{self, Record};
use super::shape::LastRun;
use super::socket::find_cluster;

/// A cluster that was killed, so that its tasks may still run.
#[derive(Debug)]
pub enum Abandoned {
    /// It is kept in this directory, and has to resume in order to stop.
    Kept(PathBuf),
    /// Nothing of it is needed, or its directory has been deleted: see [`clean`].
    Temporary(Record),
}

impl Abandoned {
    /// Finds the one in a directory, or else one with this port.
    #[must_use]
    pub fn find(http_port: Option<u16>, dir: Option<&Path>) -> Option<Self> {
        let kept = |dir: &Path| {
            (LastRun::was_cut_short(dir) && find_cluster(None, Some(dir)).is_err())
                .then(|| Self::Kept(dir.to_owned()))
        };
        if let Some(found) = dir.and_then(kept) {
            return Some(found);
        }

        let orphans = owner::orphans().into_iter();
        orphans
            .filter(|record| http_port.is_none_or(|port| port == record.http_port))
            .filter(|record| dir.is_none_or(|dir| record.is_in(dir)))
            .find_map(|record| {
                if record.persist && record.stranded_executors().is_empty() {
                    kept(&record.dir)
                } else {
                    Some(Self::Temporary(record))
                }
            })
    }
}

/// Removes what killed predecessors left; returns how many there were. A kept one stays on record until it is `resumed`.
pub(super) async fn sweep(resumed: Option<&Path>) -> usize {
    let resumed = resumed.and_then(|dir| dir.canonicalize().ok());
    let mut orphans = owner::orphans();
    orphans.retain(|record| !may_have_tasks(record) || record.dir.canonicalize().ok() == resumed);
    for record in &orphans {
        clean(record).await;
    }
    orphans.len()
}

/// Ends the tasks of a cluster whose agents are gone and removes its files.
pub async fn clean(record: &Record) {
    let roots = |(number, ((state_dir, alloc_dir), cgroup)): (usize, (&(PathBuf, PathBuf), &String))| Roots {
        state_dir: state_dir.clone(),
        alloc_dir: alloc_dir.clone(),
        cgroup_parent: Some(cgroup.clone()),
        bridge: Some(bridge(record.pid, number)),
    };
    record.end_stranded_executors().await;
    let persist = record.persist;
    if !persist {
        for roots in record.clients.iter().zip(&record.cgroups).enumerate().map(roots) {
            // The rest is worth removing whatever happens to a part of it.
            let swept = tokio::task::spawn_blocking(move || sweep_leftovers(&roots)).await;
            tracing::debug!(?swept, "swept");
        }
    }
    // The containers of a killed cluster that is kept are still in them.
    if !may_have_tasks(record) {
        for error in remove_dev_networks(&record.dir.join(DOCKER_NETWORKS)).await {
            tracing::warn!(%error, "cannot remove a Docker network");
        }
    }
    if !persist {
        remove(&record.dir);
    }
    // Without its record nobody looks for it again.
    let _ = fs::remove_file(record.socket());
    let _ = fs::remove_file(record.log());
    let _ = fs::remove_file(record.path());
}

fn may_have_tasks(record: &Record) -> bool {
    record.persist && LastRun::was_cut_short(&record.dir)
}

fn remove(dir: &Path) {
    if let Err(error) = client::remove_tree(dir) {
        tracing::warn!(dir = %dir.display(), %error, "cannot remove the directory of a dev cluster");
    }
}
