//! Giving up rights, before anything from outside is looked at.
//!
//! The child becomes an unprivileged user, sees its staging directory as the root of everything that it may write to,
//! and by Landlock nothing of the host but programs, libraries and what resolving names and certificates needs.
//! Its group is one that no account has, which keeps other processes of the same user out of that directory and out of its
//! `/proc` entries. The user cannot be such a one, since `ssh` refuses to run without an account.
//!
//! Limits: where Landlock is missing the user alone confines it; the network is open, since it is there to download.

use std::fs;
use std::os::unix::fs::{PermissionsExt as _, chown};
use std::path::{Path, PathBuf};

use nix::unistd::{Gid, Group};
use sandbox::landlock::{forbid_new_rights, restrict_to_working_dir};
use sandbox::mount_table::show_working_dir_at;
use sandbox::own_limits::{self, Resource};
use sandbox::spawn::Identity;

use crate::error::FetchError;
use crate::groups::SHARED;
use crate::request::Request;

/// Readable and executable paths: `git` and its helpers, libraries, and the files for name resolution and certificates.
const READABLE: [&str; 22] = [
    "/usr",
    "/bin",
    "/lib",
    "/lib64",
    "/sbin",
    "/etc/alternatives",
    "/etc/ca-certificates",
    "/etc/gai.conf",
    "/etc/gitconfig",
    "/etc/group",
    "/etc/host.conf",
    "/etc/hosts",
    "/etc/ld.so.cache",
    "/etc/nsswitch.conf",
    "/etc/passwd",
    "/etc/pki",
    "/etc/resolv.conf",
    "/etc/services",
    "/etc/ssh",
    "/etc/ssl",
    "/run/systemd/resolve",
    "/dev/urandom",
];
/// Candidate mount points for the staging directory; the first that hides no readable path is used.
const PLACES: [&str; 3] = ["/tmp", "/mnt", "/srv"];
/// Bytes of memory.
const MAX_MEMORY: u64 = 4 << 30;

/// Gives up all rights that fetching does not need.
pub(crate) fn enter(request: &Request) -> Result<(), FetchError> {
    // The agent may be one that the kernel never kills. An agent without rights may not lower its score, nor need to.
    let _ = own_limits::set_oom_score(0);
    for (resource, limit) in [(Resource::Core, 0), (Resource::Data, MAX_MEMORY)] {
        own_limits::set_hard(resource, limit).map_err(FetchError::io("cannot set a limit"))?;
    }

    if let Some((uid, gid)) = request.identity {
        let private = private_group(request.group)?;
        show_staging(&request.extra_paths, private)?;
        let identity = Identity { uid, gid: private.as_raw(), groups: vec![gid] };
        sandbox::user::switch_to(&identity).map_err(FetchError::io("cannot change the user"))?;
    }
    if request.unconfined {
        return forbid_new_rights().map_err(FetchError::io("cannot forbid new rights"));
    }
    let readable = READABLE.iter().map(Path::new).chain(request.extra_paths.iter().map(PathBuf::as_path));
    restrict_to_working_dir(&readable.collect::<Vec<_>>())
        .map_err(|error| FetchError::Unusable(format!("cannot confine the download: {error}")))
}

/// Returns a group id that the host does not use.
fn private_group(preferred: Option<u32>) -> Result<Gid, FetchError> {
    let mut candidates = preferred.into_iter().chain(SHARED.rev()).map(Gid::from_raw);
    let unused = candidates.find(|gid| !matches!(Group::from_gid(*gid), Ok(Some(_))));
    unused.ok_or_else(|| FetchError::Unusable(format!("downloads need an unused group id in {SHARED:?}")))
}

/// Shows the staging directory in a place that every user can reach, to this process alone. The directories above it
/// may be closed to others, and `git` looks at each.
fn show_staging(extra: &[PathBuf], group: Gid) -> Result<(), FetchError> {
    let hides = |place: &&&str| extra.iter().any(|path| path.starts_with(place));
    let place = Path::new(PLACES.iter().find(|place| !hides(place)).unwrap_or(&PLACES[0]));
    if show_working_dir_at(place).map_err(FetchError::io("cannot show the staging directory"))? {
        return Ok(());
    }
    // Without the right to mount, the real path has to do.
    chown("..", None, Some(group.as_raw()))
        .and_then(|()| fs::set_permissions("..", fs::Permissions::from_mode(0o710)))
        .map_err(FetchError::io("cannot open the way to the staging directory"))
}
