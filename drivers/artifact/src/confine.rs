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

use landlock::{ABI, Access, AccessFs, Ruleset, RulesetAttr, RulesetCreatedAttr, path_beneath_rules};
use nix::mount::{MsFlags, mount};
use nix::sched::{CloneFlags, unshare};
use nix::unistd::{Gid, Group, Uid, setgroups, setresgid, setresuid};
use rustix::thread::set_no_new_privs;
use sandbox::own_limits::{self, Resource};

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

    let failed = |what: &'static str| move |error: nix::Error| FetchError::io(what)(error.into());
    if let Some((uid, gid)) = request.identity {
        let private = private_group(request.group)?;
        show_staging(&request.extra_paths, private)?;
        let (uid, gid) = (Uid::from_raw(uid), Gid::from_raw(gid));
        setgroups(&[gid]).map_err(failed("cannot leave groups"))?;
        setresgid(private, private, private).map_err(failed("cannot change the group"))?;
        setresuid(uid, uid, uid).map_err(failed("cannot change the user"))?;
    }
    if request.unconfined {
        return set_no_new_privs(true)
            .map_err(|error| FetchError::io("cannot forbid new rights")(error.into()));
    }
    restrict(&request.extra_paths)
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
    match unshare(CloneFlags::CLONE_NEWNS) {
        // A container without the right to mount: the real path has to do.
        Err(nix::Error::EPERM) => {
            return chown("..", None, Some(group.as_raw()))
                .and_then(|()| fs::set_permissions("..", fs::Permissions::from_mode(0o710)))
                .map_err(FetchError::io("cannot open the way to the staging directory"));
        }
        other => {
            other.map_err(|error| FetchError::io("cannot leave the mounts of the host")(error.into()))?
        }
    }
    let none: Option<&Path> = None;
    let private = mount(none, Path::new("/"), none, MsFlags::MS_REC | MsFlags::MS_PRIVATE, none);
    let shown = private.and_then(|()| mount(Some(Path::new(".")), place, none, MsFlags::MS_BIND, none));
    let shown = shown.map_err(std::io::Error::from).and_then(|()| std::env::set_current_dir(place));
    shown.map_err(FetchError::io("cannot show the staging directory"))
}

fn restrict(extra: &[PathBuf]) -> Result<(), landlock::RulesetError> {
    let abi = ABI::V5;
    let read = AccessFs::from_read(abi);
    Ruleset::default()
        .handle_access(AccessFs::from_all(abi))?
        .create()?
        .add_rules(path_beneath_rules(READABLE, read))?
        .add_rules(path_beneath_rules(extra, read))?
        .add_rules(path_beneath_rules(["/dev/null"], read | AccessFs::WriteFile))?
        // Not by its absolute path: the directories above it are closed to this user.
        .add_rules(path_beneath_rules(["."], AccessFs::from_all(abi)))?
        .restrict_self()
        .map(drop)
}
