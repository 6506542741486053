//! Generations of a client's cluster: how often it was recovered, as far as the client has met its servers.
//!
//! Servers that were given up in a recovery may return and take themselves for the cluster; a client that knows better does
//! not obey them. New servers on which a backup was restored have the cluster's id too, and count generations from 0 again:
//! their later restore tells them apart. Limits: one cluster is remembered, and nothing is written before it was recovered;
//! a backup from before a restore that preceded the recovery may be taken for servers that were given up.

use std::io;
use std::path::{Path, PathBuf};

use parking_lot::Mutex;

use crate::host::HostError;

const FILE: &str = "cluster-generation";

/// The newest generation that was met.
struct Newest {
    cluster: String,
    generation: u64,
    /// The point of the latest restore of the cluster's state at that time. Abandoned servers know of no later restore.
    restored: u64,
}

impl Newest {
    fn parse(text: &str) -> Option<Self> {
        let mut words = text.split_whitespace();
        let generation = words.next()?.parse().ok()?;
        let cluster = words.next()?.to_owned();
        let restored = words.next().and_then(|word| word.parse().ok()).unwrap_or(0);
        Some(Self { cluster, generation, restored })
    }
}

/// A client's record of the recoveries of its cluster.
pub(crate) struct Generations {
    path: PathBuf,
    newest: Mutex<Option<Newest>>,
}

impl Generations {
    /// Reads what a client remembers in its directory.
    pub(crate) fn load(dir: &Path) -> Result<Self, HostError> {
        let path = dir.join(FILE);
        let bytes = files::if_present(std::fs::read(&path))
            .map_err(|source| HostError::File { path: path.clone(), source })?;
        let newest = bytes.and_then(|bytes| Newest::parse(&String::from_utf8_lossy(&bytes)));
        Ok(Self { path, newest: Mutex::new(newest) })
    }

    /// Tells whether a server of that cluster and generation, whose state was last restored at that index, is to be obeyed,
    /// and remembers a generation that is new. A server that does not say its cluster counts as one of the known.
    pub(crate) fn may_obey(&self, cluster: &str, generation: u64, restored: u64) -> bool {
        let mut newest = self.newest.lock();
        let known = newest.as_ref().filter(|known| cluster.is_empty() || known.cluster == cluster);
        if known.is_some_and(|known| generation < known.generation && restored <= known.restored) {
            return false;
        }
        let is_new = known.map_or(0, |known| known.generation) != generation;
        if is_new && !cluster.is_empty() {
            let met = Newest { cluster: cluster.to_owned(), generation, restored };
            if let Err(error) = self.save(&met) {
                tracing::warn!(%error, path = %self.path.display(), "the generation of the cluster cannot be kept");
            }
            *newest = Some(met);
        }
        true
    }

    fn save(&self, met: &Newest) -> io::Result<()> {
        files::write_atomic(
            &self.path,
            format!("{} {} {}\n", met.generation, met.cluster, met.restored),
            0o600,
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn servers_of_an_earlier_generation_are_not_obeyed_even_after_a_restart() {
        let dir = tempfile::tempdir().expect("a directory");
        let met = Generations::load(dir.path()).expect("readable");
        assert!(met.may_obey("a", 0, 0) && met.may_obey("", 0, 0));
        assert_eq!(std::fs::read_dir(dir.path()).expect("a directory").count(), 0, "nothing to remember");
        assert!(met.may_obey("a", 1, 0));
        let met = Generations::load(dir.path()).expect("readable");
        assert!(!met.may_obey("a", 0, 0) && !met.may_obey("", 0, 0), "these were given up");
        assert!(met.may_obey("a", 2, 0) && !met.may_obey("a", 1, 0));
        assert!(met.may_obey("b", 0, 0), "another cluster counts by itself");
    }

    #[test]
    fn new_servers_with_a_backup_of_a_recovered_cluster_are_obeyed() {
        let dir = tempfile::tempdir().expect("a directory");
        assert!(Generations::load(dir.path()).expect("readable").may_obey("a", 2, 7));
        let met = Generations::load(dir.path()).expect("readable");
        assert!(met.may_obey("a", 2, 50), "the recovered servers restore a backup");
        assert!(!met.may_obey("a", 1, 7), "these were given up");
        assert!(met.may_obey("b", 0, 0), "new servers before the restore");
        assert!(met.may_obey("a", 0, 18), "and after it");
        assert!(met.may_obey("a", 1, 18), "they are recovered in their turn");
        assert!(!Generations::load(dir.path()).expect("readable").may_obey("a", 0, 18));
    }

    #[test]
    fn an_unreadable_generation_is_not_forgotten() {
        let dir = tempfile::tempdir().expect("a directory");
        std::fs::create_dir(dir.path().join(FILE)).expect("an obstacle");
        assert!(Generations::load(dir.path()).is_err());
    }
}
