//! The numbers of a dev cluster's regions, servers and clients, which a persistent one remembers.
//!
//! A single region can gain servers and clients. It can lose clients once they have stopped their tasks, but never servers,
//! whose votes it needs. With several regions nothing can change, since agents are numbered across them.

use std::path::{Path, PathBuf};
use std::{fmt, fs};

use serde::{Deserialize, Serialize};

use super::MAX_AGENTS;
use super::network::lasting_id;
use crate::error::AgentError;
use crate::host::HostError;

const FILE: &str = "shape.json";
const DEFAULT: Shape = Shape { regions: 1, servers: 3, clients: 3 };

/// The shape of a dev cluster. It displays as the flags that ask for it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Shape {
    /// Regions.
    pub regions: usize,
    /// Servers of each region.
    pub servers: usize,
    /// Clients of each region.
    pub clients: usize,
}

/// The parts of a [`Shape`] that the user has asked for.
#[derive(Debug, Clone, Copy)]
pub struct WantedShape {
    /// Regions.
    pub regions: Option<usize>,
    /// Servers of each region.
    pub servers: Option<usize>,
    /// Clients of each region.
    pub clients: Option<usize>,
}

/// The last run of a persistent cluster.
#[derive(Serialize, Deserialize)]
pub(super) struct LastRun {
    pub(super) shape: Shape,
    /// Whether it has stopped its tasks.
    pub(super) stopped: bool,
    /// Set until it has stopped, except by earlier versions.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) origin: Option<Origin>,
}

/// The cluster that running tasks belong to.
#[derive(Serialize, Deserialize)]
pub(super) struct Origin {
    pub(super) dir: PathBuf,
    /// The number in the names of its networks.
    pub(super) id: u32,
}

impl WantedShape {
    /// Returns the nearest shape that the cluster in `persist` can take.
    #[must_use]
    pub fn resolve(self, persist: Option<&Path>) -> Shape {
        let last = persist.and_then(|dir| LastRun::read(dir, self.or(DEFAULT).regions));
        let Some(LastRun { shape: last, stopped, .. }) = last else { return self.or(DEFAULT) };
        if last.regions > 1 {
            return last;
        }
        let wanted = self.or(last);
        let clients = if stopped { wanted.clients } else { wanted.clients.max(last.clients) };
        Shape { regions: 1, servers: wanted.servers.max(last.servers), clients }
    }

    /// Whether `shape` has every number that was asked for.
    #[must_use]
    pub fn is_met_by(self, shape: Shape) -> bool {
        self.or(shape) == shape
    }

    fn or(self, other: Shape) -> Shape {
        Shape {
            regions: self.regions.unwrap_or(other.regions),
            servers: self.servers.unwrap_or(other.servers),
            clients: self.clients.unwrap_or(other.clients),
        }
    }
}

impl LastRun {
    pub(super) fn save(&self, dir: &Path) -> Result<(), HostError> {
        let path = dir.join(FILE);
        let json = serde_json::to_vec(self).map_err(std::io::Error::from);
        json.and_then(|json| files::write_atomic(&path, json, 0o644))
            .map_err(|source| HostError::File { path, source })
    }

    /// Whether the cluster in a directory has started, and has not stopped its tasks since.
    pub(super) fn was_cut_short(dir: &Path) -> bool {
        Self::saved(dir).is_some_and(|run| !run.stopped)
    }

    /// Returns the id for the next run in a directory. A run that takes tasks over needs their networks, also after a move.
    ///
    /// # Errors
    /// The directory is a copy, and the tasks that it records may be running for the original.
    pub(super) fn next_id(dir: &Path) -> Result<u32, AgentError> {
        let Some(origin) = Self::saved(dir).and_then(|run| run.origin) else { return Ok(lasting_id(dir)) };
        let identity = |dir: &Path| dir.metadata().ok().map(|found| os::fs::identity(&found));
        match Self::saved(&origin.dir).filter(|_| identity(&origin.dir) != identity(dir)) {
            None => Ok(origin.id),
            Some(original) if original.stopped => Ok(lasting_id(dir)),
            Some(_) => Err(AgentError::CopyOfRunning(origin.dir)),
        }
    }

    fn saved(dir: &Path) -> Option<Self> {
        serde_json::from_slice(&files::retry_read(|| fs::read(dir.join(FILE))).ok()?).ok()
    }

    /// Earlier versions saved nothing. Their shape follows from the agents' directories, given the number of regions.
    fn read(dir: &Path, regions: usize) -> Option<Self> {
        let saved = Self::saved(dir);
        let regions = saved.as_ref().map_or(regions, |saved| saved.shape.regions);
        let count = |role: &str| {
            let agents = (0..MAX_AGENTS).take_while(|number| dir.join(format!("{role}-{number}")).is_dir());
            agents.count().checked_div(regions)
        };
        // Always counted: a server may have joined during a start that failed.
        let servers = count("server").filter(|servers| *servers > 0)?;
        let (clients, stopped) = match saved {
            Some(saved) => (saved.shape.clients, saved.stopped),
            // Without any, the first start was cut short.
            None => (count("client").filter(|clients| *clients > 0)?, false),
        };
        Some(Self { shape: Shape { regions, servers, clients }, stopped, origin: None })
    }
}

impl fmt::Display for Shape {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "-regions {} -servers {} -clients {}", self.regions, self.servers, self.clients)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tasks_are_taken_over_after_a_move_but_not_by_a_copy() {
        let dirs = [(); 2].map(|()| tempfile::tempdir().unwrap());
        let (original, copy) = (dirs[0].path(), dirs[1].path());
        let origin = Some(Origin { dir: original.to_owned(), id: 7 });
        let run = LastRun { shape: DEFAULT, stopped: false, origin };
        run.save(original).unwrap();
        run.save(copy).unwrap();
        assert_eq!(LastRun::next_id(&original.join(".")).unwrap(), 7);
        assert!(matches!(LastRun::next_id(copy), Err(AgentError::CopyOfRunning(_))));

        LastRun { shape: DEFAULT, stopped: true, origin: None }.save(original).unwrap();
        assert_eq!(LastRun::next_id(copy).unwrap(), lasting_id(copy));
        fs::remove_dir_all(original).unwrap();
        assert_eq!(LastRun::next_id(copy).unwrap(), 7);
    }
}
