//! An allocation's directory that artifacts are fetched to.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;

use artifact::{Artifact, ArtifactError, Getter, Limits, Mode, Owner, Target, fetch};
use tempfile::TempDir;

/// Nobody, as artifacts are fetched.
pub(crate) const NOBODY: u32 = 65_534;

pub(crate) struct Host {
    pub(crate) dir: TempDir,
    pub(crate) getter: Getter,
}

impl Host {
    pub(crate) fn new() -> Self {
        let dir = tempfile::tempdir().expect("directory");
        std::fs::create_dir_all(dir.path().join("alloc/web/local")).expect("directory");
        let is_root = rustix::process::getuid().is_root();
        let getter = Getter {
            group: None,
            program: std::env::current_exe().expect("own binary"),
            identity: is_root.then_some((NOBODY, NOBODY)),
            limits: Limits { http_timeout: Duration::from_secs(60), ..Limits::default() },
            unconfined: false,
            extra_paths: Vec::new(),
            environment: Vec::new(),
            ca_locations: connector::CaLocations::default(),
        };
        Self { dir, getter }
    }

    pub(crate) fn local(&self) -> PathBuf {
        self.dir.path().join("alloc/web/local")
    }

    /// Fetches to `local/` and returns what is there then, or why nothing is.
    pub(crate) fn fetch(&self, source: &str) -> String {
        self.fetch_as(source, Mode::Any, "web/local", &[])
    }

    pub(crate) fn fetch_as(&self, source: &str, mode: Mode, to: &str, options: &[(&str, &str)]) -> String {
        let options = options.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned()));
        let artifact = Artifact {
            source: source.to_owned(),
            options: options.collect(),
            headers: BTreeMap::from([("x-test".to_owned(), "sí".to_owned())]),
            mode,
            insecure: false,
        };
        match block_on(self.start(artifact, to, None)) {
            Ok(()) => tree(&self.local()),
            Err(error) => {
                let kind = if error.is_recoverable() { "again" } else { "never" };
                assert!(!self.dir.path().join("staging/web").exists(), "the staging directory is left");
                format!("{kind}: {error}")
            }
        }
    }

    pub(crate) async fn start(
        &self,
        artifact: Artifact,
        to: &str,
        owner: Option<Owner>,
    ) -> Result<(), ArtifactError> {
        let target = Target {
            root: self.dir.path().join("alloc"),
            staging: self.dir.path().join("staging/web"),
            destination: PathBuf::from(to),
            only: None,
        };
        fetch(&self.getter, artifact, target, owner, |_| ()).await.map(drop)
    }
}

pub(crate) fn block_on<T>(work: impl Future<Output = T>) -> T {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    runtime.expect("runtime").block_on(work)
}

/// Every file below a directory with its text, or the target of a link, sorted.
pub(crate) fn tree(dir: &Path) -> String {
    let mut lines = Vec::new();
    let mut dirs = vec![dir.to_path_buf()];
    while let Some(next) = dirs.pop() {
        for entry in std::fs::read_dir(next).expect("directory").flatten() {
            let (path, kind) = (entry.path(), entry.file_type().expect("type"));
            let name = path.strip_prefix(dir).expect("below").display().to_string();
            if name == ".git" {
            } else if kind.is_dir() {
                dirs.push(path);
            } else if kind.is_symlink() {
                lines.push(format!("{name} -> {}", std::fs::read_link(path).expect("link").display()));
            } else {
                lines.push(format!("{name}={}", std::fs::read_to_string(path).expect("text").trim_end()));
            }
        }
    }
    lines.sort();
    lines.join(" ")
}
