//! Downloads are closed to the other processes of the user who fetches them.

use std::fs::{self, Permissions};
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _};
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::Command;

use artifact::Artifact;
use rustix::thread::{CapabilitySet, remove_capability_from_bounding_set};
use tokio::net::TcpListener;

use crate::host::{Host, NOBODY, block_on};

pub(crate) const TESTS: &[(&str, fn())] = &[
    ("a_download_is_private", private),
    ("a_download_is_private_without_the_right_to_mount", || without_mounts(private)),
    ("git_works_without_the_right_to_mount", || without_mounts(crate::fetched::git)),
];

/// Runs a test on a thread whose child processes may not mount.
fn without_mounts(test: fn()) {
    let thread = std::thread::spawn(move || {
        remove_capability_from_bounding_set(CapabilitySet::SYS_ADMIN).expect("dropped");
        test();
    });
    thread.join().expect("the test passes");
}

fn private() {
    let host = Host::new();
    fs::set_permissions(host.dir.path(), Permissions::from_mode(0o755)).expect("mode");
    assert!(is_open_to_nobody(host.dir.path()));

    block_on(async {
        let server = TcpListener::bind("127.0.0.1:0").await.expect("port");
        let source = format!("git::http://{}/repository", server.local_addr().expect("address"));
        let mut fetch = Box::pin(host.start(Artifact { source, ..Artifact::default() }, "web/local", None));
        let _unanswered = tokio::select! {
            result = &mut fetch => panic!("the download has ended: {result:?}"),
            connection = server.accept() => connection.expect("connection"),
        };

        let staging = host.dir.path().join("staging/web");
        let links = working_directory_links(&staging);
        assert!(links.len() > 1, "the child and git work there: {links:?}");
        for path in links.iter().chain([&staging]) {
            assert!(!is_open_to_nobody(path), "{}", path.display());
        }
    });
}

/// Returns `/proc/PID/cwd` of every process that works in `dir`.
fn working_directory_links(dir: &Path) -> Vec<PathBuf> {
    let inode = |path: &Path| fs::metadata(path).ok().map(|metadata| (metadata.dev(), metadata.ino()));
    let wanted = inode(dir).expect("directory");
    let links = fs::read_dir("/proc").expect("processes").flatten().map(|process| process.path().join("cwd"));
    links.filter(|link| inode(link) == Some(wanted)).collect()
}

fn is_open_to_nobody(dir: &Path) -> bool {
    let listing = Command::new("/bin/ls").arg(dir.join(".")).uid(NOBODY).gid(NOBODY).output();
    listing.expect("ls").status.success()
}
