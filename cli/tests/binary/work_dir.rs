//! A directory of a test's own, removed at its end with everything that still runs from there.

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU32, Ordering};

/// A directory of a test's own.
pub(crate) struct WorkDir(PathBuf);

impl WorkDir {
    /// Makes one; its name says whose it is.
    pub(crate) fn new(name: &str) -> Self {
        static NEXT: AtomicU32 = AtomicU32::new(0);
        let number = NEXT.fetch_add(1, Ordering::Relaxed);
        let path = std::env::temp_dir().join(format!("nomadctl-test-{}-{number}-{name}", std::process::id()));
        std::fs::create_dir_all(&path).unwrap();
        Self(path)
    }

    /// Its path.
    pub(crate) fn path(&self) -> &Path {
        &self.0
    }

    /// Writes a file in it and returns its path.
    pub(crate) fn write(&self, name: &str, text: &str) -> PathBuf {
        let path = self.0.join(name);
        std::fs::write(&path, text).unwrap();
        path
    }

    /// Pids of agents, executors and tasks that were started here: their arguments or variables name the directory.
    fn processes(&self) -> Vec<String> {
        let own = format!("{}/", self.0.display());
        let pid_of = |entry: std::fs::DirEntry| {
            let names_it = |file: &str| {
                let text = std::fs::read(entry.path().join(file)).unwrap_or_default();
                text.windows(own.len()).any(|part| part == own.as_bytes())
            };
            (names_it("cmdline") || names_it("environ"))
                .then(|| entry.file_name().to_string_lossy().into_owned())
        };
        std::fs::read_dir("/proc").into_iter().flatten().flatten().filter_map(pid_of).collect()
    }
}

impl Drop for WorkDir {
    fn drop(&mut self) {
        // Tasks outlive their agents: those of a test that failed would stand in the way of the next.
        for pid in self.processes() {
            // It may have ended by itself.
            crate::process::try_signal(pid, "KILL");
        }
        // A host that was killed leaves the secrets of its tasks mounted.
        let mounts = std::fs::read_to_string("/proc/self/mounts").unwrap_or_default();
        let points = mounts.lines().filter_map(|line| line.split(' ').nth(1));
        for point in points.filter(|point| Path::new(point).starts_with(&self.0)) {
            let _ = std::process::Command::new("umount").arg(point).status();
        }
        // What cannot be removed stays for whoever looks at it.
        let _ = std::fs::remove_dir_all(&self.0);
    }
}
