//! Detection of changed files, by comparing their metadata from time to time.
//!
//! Polling follows paths and not inodes, so it sees saves by rename, directories that are deleted and made again, and
//! the shared folders of virtual machines, where inotify is silent.
//!
//! Limits: [`MAX_ENTRIES`] below each path. Large trees are scanned less often. Links to directories are followed only
//! if they are watched themselves.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, Metadata};
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use text::matches_wildcard;

pub(super) const MAX_ENTRIES: usize = 100_000;
const SCAN_INTERVAL: Duration = Duration::from_millis(100);
/// The pause after a scan is at least this many times as long as the scan.
const IDLE_FACTOR: u32 = 10;
/// A burst of changes is over after this long without another.
const QUIET_PERIOD: Duration = Duration::from_millis(200);
/// Changes that never pause are reported this often.
const MAX_DELAY: Duration = Duration::from_secs(5);

/// Names below a watched directory that tools write by themselves. Vim probes a directory with `4913`.
const IGNORED_NAMES: [&str; 5] = ["node_modules", "target", "__pycache__", "nohup.out", "4913"];
const IGNORED_SUFFIXES: [&str; 8] =
    ["~", ".bak", ".swp", ".tmp", ".log", ".pyc", "___jb_tmp___", "___jb_old___"];

/// The changed files below each watched path.
pub(super) type Changes = BTreeMap<PathBuf, Vec<PathBuf>>;

/// Inode, size and time of the last change: together they differ after any write.
type Fingerprint = (u64, u64, i64, i64);

/// The files at and below one path.
#[derive(Clone, Default, PartialEq)]
struct Snapshot {
    files: BTreeMap<PathBuf, Fingerprint>,
    is_truncated: bool,
}

/// A watched path as it was last reported, and as it was last seen.
struct Tree {
    reported: Snapshot,
    latest: Snapshot,
}

/// Changes that are not reported yet.
struct Burst {
    start: Instant,
    last_change: Instant,
}

/// The parts of watched directories that are left out, beyond the files of common tools.
pub(super) struct Exclusions {
    /// The cluster's own data, which changes all the time.
    pub(super) data_dir: Option<PathBuf>,
    /// Those of `-watch-ignore`.
    pub(super) patterns: Vec<PathBuf>,
}

impl Exclusions {
    /// Whether the last components of a path match those of a pattern.
    fn matches(&self, path: &Path) -> bool {
        self.patterns.iter().any(|pattern| {
            let mut names = path.iter().rev().map(|name| name.to_string_lossy());
            let mut parts = pattern.iter().rev().filter(|part| *part != ".").peekable();
            parts.peek().is_some()
                && parts.all(|part| {
                    names.next().is_some_and(|name| matches_wildcard(&part.to_string_lossy(), &name))
                })
        })
    }
}

/// Watches files and directories.
pub(super) struct Watcher {
    trees: BTreeMap<PathBuf, Tree>,
    excluded: Exclusions,
    burst: Option<Burst>,
    next_scan: Instant,
}

impl Watcher {
    pub(super) fn new(excluded: Exclusions) -> Self {
        Self { trees: BTreeMap::new(), excluded, burst: None, next_scan: Instant::now() }
    }

    /// Watches a path from now on. It need not exist.
    pub(super) fn add(&mut self, path: &Path) {
        self.trees.entry(path.to_owned()).or_insert_with(|| {
            let snapshot = Snapshot::take(path, &self.excluded);
            Tree { reported: snapshot.clone(), latest: snapshot }
        });
    }

    /// Tells whether a path has too many entries for all to be watched.
    pub(super) fn is_truncated(&self, path: &Path) -> bool {
        self.trees.get(path).is_some_and(|tree| tree.latest.is_truncated)
    }

    /// Waits for the end of the next burst of changes. Cancelling it loses nothing.
    pub(super) async fn next(&mut self) -> Changes {
        while !self.trees.is_empty() {
            tokio::time::sleep_until(self.next_scan.into()).await;
            let start = Instant::now();
            let changes = self.scan(start);
            self.next_scan = Instant::now() + SCAN_INTERVAL.max(start.elapsed() * IDLE_FACTOR).min(MAX_DELAY);
            if !changes.is_empty() {
                return changes;
            }
        }
        std::future::pending().await
    }

    fn scan(&mut self, now: Instant) -> Changes {
        for (path, tree) in &mut self.trees {
            let snapshot = Snapshot::take(path, &self.excluded);
            if snapshot != tree.latest {
                tree.latest = snapshot;
                self.burst.get_or_insert(Burst { start: now, last_change: now }).last_change = now;
            }
        }

        let is_due =
            |burst: &mut Burst| now - burst.last_change >= QUIET_PERIOD || now - burst.start >= MAX_DELAY;
        if self.burst.take_if(is_due).is_none() {
            return Changes::new();
        }

        let changes = self.trees.iter_mut().map(|(path, tree)| (path.clone(), tree.take_changes()));
        changes.filter(|(_, files)| !files.is_empty()).collect()
    }
}

impl Tree {
    fn take_changes(&mut self) -> Vec<PathBuf> {
        let before = std::mem::replace(&mut self.reported, self.latest.clone()).files;
        let after = &self.latest.files;
        let paths: BTreeSet<&PathBuf> = before.keys().chain(after.keys()).collect();
        paths.into_iter().filter(|path| before.get(*path) != after.get(*path)).cloned().collect()
    }
}

impl Snapshot {
    fn take(root: &Path, exclusions: &Exclusions) -> Self {
        let identity = |metadata: &Metadata| (metadata.dev(), metadata.ino());
        let excluded =
            exclusions.data_dir.as_ref().and_then(|dir| dir.metadata().ok()).as_ref().map(identity);

        let mut files = BTreeMap::new();
        let mut unvisited = vec![root.to_owned()];
        for _ in 0..MAX_ENTRIES {
            let Some(path) = unvisited.pop() else { break };
            let Ok(metadata) = path.metadata() else { continue };
            if metadata.is_file() {
                files.insert(path, (metadata.ino(), metadata.len(), metadata.ctime(), metadata.ctime_nsec()));
            } else if path == root || !(path.is_symlink() || Some(identity(&metadata)) == excluded) {
                let entries = fs::read_dir(&path).into_iter().flatten().flatten().take(MAX_ENTRIES);
                let watched = entries.filter(|entry| !is_ignored(&entry.file_name().to_string_lossy()));
                unvisited.extend(watched.map(|entry| entry.path()).filter(|path| !exclusions.matches(path)));
            }
        }
        Self { files, is_truncated: !unvisited.is_empty() }
    }
}

fn is_ignored(name: &str) -> bool {
    name.starts_with(['.', '#'])
        || IGNORED_NAMES.contains(&name)
        || IGNORED_SUFFIXES.iter().any(|suffix| name.ends_with(suffix))
}

#[cfg(test)]
mod tests {
    use super::*;

    struct Fixture {
        dir: tempfile::TempDir,
        watcher: Watcher,
        now: Instant,
    }

    impl Fixture {
        fn watching(name: &str) -> Self {
            let dir = tempfile::tempdir().unwrap();
            let patterns = ["*.sqlite3*", "./src/dist/", ""].map(PathBuf::from).into();
            let watcher = Watcher::new(Exclusions { data_dir: Some(dir.path().join("src/state")), patterns });
            let mut fixture = Self { dir, watcher, now: Instant::now() };
            fixture.write("src/app.py");
            fixture.watcher.add(&fixture.dir.path().join(name));
            fixture
        }

        fn write(&self, name: &str) {
            let path = self.dir.path().join(name);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, "text").unwrap();
        }

        fn rename(&self, from: &str, to: &str) {
            fs::rename(self.dir.path().join(from), self.dir.path().join(to)).unwrap();
        }

        /// Returns the number of files in each report of so many scans.
        fn reports(&mut self, scans: usize) -> Vec<usize> {
            let scan = |_| {
                self.now += SCAN_INTERVAL;
                self.watcher.scan(self.now).into_values().map(|files| files.len())
            };
            (0..scans).flat_map(scan).collect()
        }
    }

    #[test]
    fn each_save_by_rename_is_one_change() {
        for watched in ["src", "src/app.py"] {
            let mut fixture = Fixture::watching(watched);
            for _ in 0..2 {
                fixture.write("src/new");
                fixture.rename("src/app.py", "src/app.py~");
                assert!(fixture.reports(1).is_empty());
                fixture.rename("src/new", "src/app.py");
                assert_eq!(fixture.reports(10), [1]);
            }
        }
    }

    #[test]
    fn a_burst_is_reported_at_its_end_or_after_the_longest_delay() {
        let mut fixture = Fixture::watching("src");
        let mut reports = Vec::new();
        for number in 0..60 {
            fixture.write(&format!("src/new/{number}"));
            reports.extend(fixture.reports(1));
        }
        assert_eq!((reports, fixture.reports(10)), (vec![51], vec![9]));
    }

    #[test]
    fn a_directory_may_vanish_and_come_back() {
        let mut fixture = Fixture::watching("src");
        fixture.rename("src", "old");
        assert_eq!(fixture.reports(10), [1]);
        fixture.write("src/app.py");
        assert_eq!(fixture.reports(10), [1]);
    }

    #[test]
    fn a_pattern_matches_the_end_of_a_path() {
        let mut fixture = Fixture::watching("src");
        for name in ["db.sqlite3", "data/db.sqlite3-wal", "dist/app.js", "lib/dist/watched.js"] {
            fixture.write(&format!("src/{name}"));
        }
        assert_eq!(fixture.reports(10), [1]);
    }

    #[test]
    fn files_of_tools_and_of_the_cluster_are_ignored() {
        let mut fixture = Fixture::watching("src");
        for name in [".git/index", ".app.py.swp", "#app.py#", "app.bak", "__pycache__/app", "state/raft"] {
            fixture.write(&format!("src/{name}"));
        }
        std::os::unix::fs::symlink(".", fixture.dir.path().join("src/loop")).unwrap();
        assert!(fixture.reports(10).is_empty());
    }
}
