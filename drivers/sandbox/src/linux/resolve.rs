//! Resolution of paths below a root by the kernel: `openat2` with `RESOLVE_BENEATH` and without magic links.

use std::ffi::OsStr;
use std::fs::{File, Permissions};
use std::io;
use std::os::fd::{AsFd, AsRawFd as _, OwnedFd};
use std::os::unix::fs::PermissionsExt as _;
use std::os::unix::net::UnixListener;
use std::path::Path;

use rustix::fs::{AtFlags, FileType, Gid, Mode, OFlags, ResolveFlags, Uid, chownat, fstat, openat, openat2};
use rustix::io::Errno;

use crate::beneath::{Links, Root};

/// The path by which a root was opened, which this back end has no use for.
#[derive(Clone, Debug)]
pub(crate) struct Origin;

impl Origin {
    pub(crate) const fn new(_path: &Path) -> Self {
        Self
    }

    pub(crate) const fn join(&self, _path: &Path) -> Self {
        Self
    }
}

pub(crate) fn open(root: &Root, path: &Path, flags: OFlags, mode: Mode, links: Links) -> io::Result<OwnedFd> {
    let resolve = ResolveFlags::BENEATH
        | ResolveFlags::NO_MAGICLINKS
        | match links {
            Links::Inside => ResolveFlags::empty(),
            Links::Refused => ResolveFlags::NO_SYMLINKS,
        };
    loop {
        match openat2(root, path, flags | OFlags::CLOEXEC, mode, resolve) {
            // The kernel could not be sure because of a concurrent rename.
            Err(Errno::AGAIN) => {}
            other => return Ok(other?),
        }
    }
}

pub(crate) fn check(root: &Root, path: &Path) -> io::Result<()> {
    open(root, path, OFlags::PATH, Mode::empty(), Links::Inside).map(drop)
}

pub(crate) fn bind(root: &Root, _origin: &Origin, name: &str) -> io::Result<UnixListener> {
    // By way of the open directory: there is no link on it, and an address has room for 107 bytes only.
    let listener = UnixListener::bind(format!("{}/{name}", place(root)))?;
    let socket = open(root, Path::new(name), OFlags::PATH, Mode::empty(), Links::Refused)?;
    if FileType::from_raw_mode(fstat(&socket)?.st_mode) != FileType::Socket {
        return Err(io::Error::new(io::ErrorKind::InvalidInput, "not a socket"));
    }
    std::fs::set_permissions(place(&socket), Permissions::from_mode(0o666))?;
    Ok(listener)
}

pub(crate) fn reopen_for_writing(_root: &Root, _path: &Path, file: &File) -> io::Result<File> {
    File::options().write(true).open(place(file))
}

pub(crate) fn own_link(root: &Root, name: &OsStr, uid: Uid, gid: Gid) -> io::Result<()> {
    // A running task may have put something else there by now, so the owner goes to what was opened and checked.
    let link = openat(root, name, OFlags::PATH | OFlags::NOFOLLOW | OFlags::CLOEXEC, Mode::empty())?;
    if FileType::from_raw_mode(fstat(&link)?.st_mode) != FileType::Symlink {
        return Err(Errno::EXIST.into());
    }
    Ok(chownat(&link, "", Some(uid), Some(gid), AtFlags::EMPTY_PATH)?)
}

/// Returns a path that leads to an open file whatever became of its name.
pub(crate) fn place(open: &impl AsFd) -> String {
    format!("/proc/self/fd/{}", open.as_fd().as_raw_fd())
}
