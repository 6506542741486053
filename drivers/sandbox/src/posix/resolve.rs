//! Resolution of paths below a root, one name at a time. The kernel follows no link and no `..`; errors are those of `openat2`.

use std::ffi::{OsStr, OsString};
use std::fs::File;
use std::io;
use std::os::fd::{AsFd as _, BorrowedFd, OwnedFd};
use std::os::unix::ffi::OsStrExt as _;
use std::os::unix::net::UnixListener;
use std::path::{Path, PathBuf};

use os::fs::identity;
use os::net::SocketPath;
use rustix::fs::{AtFlags, Gid, Mode, OFlags, Uid, chownat, openat, readlinkat, statat};
use rustix::io::Errno;

use crate::beneath::{Links, Root};

/// As many as Linux follows.
const MAX_LINKS: usize = 40;

/// The path by which a root was opened, since a socket can only be bound by a path.
#[derive(Clone, Debug)]
pub(crate) struct Origin(PathBuf);

impl Origin {
    pub(crate) fn new(path: &Path) -> Self {
        Self(path.to_owned())
    }

    pub(crate) fn join(&self, path: &Path) -> Self {
        Self(self.0.join(path))
    }
}

pub(crate) fn open(root: &Root, path: &Path, flags: OFlags, mode: Mode, links: Links) -> io::Result<OwnedFd> {
    Ok(walk(root, path, links, |dir, name| {
        openat(dir, name, flags | OFlags::NOFOLLOW | OFlags::CLOEXEC, mode)
    })?)
}

pub(crate) fn check(root: &Root, path: &Path) -> io::Result<()> {
    Ok(walk(root, path, Links::Inside, |dir, name| statat(dir, name, AtFlags::SYMLINK_NOFOLLOW).map(drop))?)
}

/// The socket keeps the mode that the umask leaves, since a change of mode would follow a link that a task has put there.
pub(crate) fn bind(_root: &Root, origin: &Origin, name: &str) -> io::Result<UnixListener> {
    SocketPath::new(&origin.0.join(name)).and_then(UnixListener::bind)
}

pub(crate) fn reopen_for_writing(root: &Root, path: &Path, file: &File) -> io::Result<File> {
    let again =
        File::from(open(root, path, OFlags::WRONLY | OFlags::NONBLOCK, Mode::empty(), Links::Refused)?);
    if identity(&again.metadata()?) == identity(&file.metadata()?) {
        Ok(again)
    } else {
        Err(Errno::STALE.into())
    }
}

pub(crate) fn own_link(root: &Root, name: &OsStr, uid: Uid, gid: Gid) -> io::Result<()> {
    readlinkat(root, name, Vec::new()).map_err(|_| Errno::EXIST)?;
    Ok(chownat(root, name, Some(uid), Some(gid), AtFlags::SYMLINK_NOFOLLOW)?)
}

/// Goes to the directory of a path's last name, and calls `finish` there, which must not follow a link.
fn walk<T>(
    root: &Root,
    path: &Path,
    links: Links,
    finish: impl FnOnce(BorrowedFd<'_>, &OsStr) -> Result<T, Errno>,
) -> Result<T, Errno> {
    let (mut names, mut entered, mut followed) = (names_backwards(path)?, Vec::<OwnedFd>::new(), 0);
    loop {
        let name = names.pop().unwrap_or_else(|| ".".into());
        let dir = entered.last().map_or(root.as_fd(), OwnedFd::as_fd);
        if name == ".." {
            entered.pop().ok_or(Errno::XDEV)?;
        } else if let Ok(target) = readlinkat(dir, &name, Vec::new()) {
            followed += 1;
            if links == Links::Refused || followed > MAX_LINKS {
                return Err(Errno::LOOP);
            }
            names.extend(names_backwards(Path::new(OsStr::from_bytes(target.as_bytes())))?);
        } else if names.is_empty() {
            return finish(dir, &name);
        } else {
            let flags = OFlags::RDONLY | OFlags::DIRECTORY | OFlags::NOFOLLOW | OFlags::CLOEXEC;
            entered.push(openat(dir, &name, flags, Mode::empty())?);
        }
    }
}

fn names_backwards(path: &Path) -> Result<Vec<OsString>, Errno> {
    if path.as_os_str().is_empty() {
        return Err(Errno::NOENT);
    }
    if path.has_root() {
        return Err(Errno::XDEV);
    }
    Ok(path.iter().rev().filter(|name| *name != ".").map(OsStr::to_owned).collect())
}
