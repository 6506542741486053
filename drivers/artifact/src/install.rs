//! Taking over what the child left, as plain files. Blocks.
//!
//! Every step goes through directories that were opened below the staging directory or the allocation's, and no link is followed.
//! Taken over are files, directories, and links that stay within what was fetched; they lose setuid bits and the child as
//! their owner. Any other link becomes an empty file, so nothing is ever read or written through it.

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::fs::File;
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::path::{Component, Path, PathBuf};

use rustix::fs::{
    AtFlags, Dir, FileType, Gid, Mode, OFlags, Uid, chmodat, fchmod, fchown, fstat, mkdirat, openat,
    readlinkat, renameat, statat, symlinkat, unlinkat,
};
use rustix::io::Errno;
use sandbox::beneath::{Links, Root, mode_of, permissions};

use crate::fetch::RESULT;
use crate::{Owner, Target};

/// Levels of directories.
const MAX_DEPTH: usize = 100;

/// An error from moving fetched files to their destination.
#[derive(Debug, thiserror::Error)]
pub enum InstallError {
    /// It holds something that is not taken over.
    #[error("{path} is {what}")]
    Refused {
        /// The path of the entry.
        path: String,
        /// The kind of entry.
        what: &'static str,
    },
    /// The system refuses.
    #[error("cannot place {what}")]
    Io {
        /// The entry that could not be placed.
        what: String,
        /// The system's answer.
        source: io::Error,
    },
}

impl InstallError {
    /// For `map_err`: what was to be placed.
    pub(crate) fn io(what: &str) -> impl FnOnce(io::Error) -> Self + use<'_> {
        move |source| Self::Io { what: what.to_owned(), source }
    }

    pub(crate) const fn is_recoverable(&self) -> bool {
        matches!(self, Self::Io { .. })
    }
}

/// Moves the result into a target whose destination is a directory. Returns that and the directories below it that it has placed.
pub(crate) fn take_over(target: &Target, owner: Option<Owner>) -> Result<Vec<PathBuf>, InstallError> {
    let Target { root, staging, destination, .. } = target;
    let us = Owner { uid: rustix::process::getuid().as_raw(), gid: rustix::process::getgid().as_raw() };
    let open = || {
        let root = Root::open(root)?;
        let staging = Root::open(staging)?;
        // From here on nobody else can reach what is in it.
        own(&staging, us, 0o700)?;
        let result = staging.open_dir(Path::new(RESULT), Links::Refused)?;
        Ok((result, root.create_dir(destination, 0o755)?))
    };
    let name = destination.to_string_lossy();
    let (result, to) = open().map_err(InstallError::io(&name))?;
    let mut mover = Mover {
        result: &result,
        target,
        owner: owner.unwrap_or(us),
        outward_links: BTreeSet::new(),
        placed: vec![destination.clone()],
    };
    mover.check(&result, Path::new(""), 0)?;
    mover.merge(&result, &to, Path::new(""))?;
    if let Some(owner) = owner {
        let (uid, gid) = (Uid::from_raw(owner.uid), Gid::from_raw(owner.gid));
        fchown(&to, Some(uid), Some(gid)).map_err(|error| InstallError::io(&name)(error.into()))?;
    }
    Ok(mover.placed)
}

fn own(file: impl std::os::fd::AsFd, owner: Owner, mode: u32) -> io::Result<()> {
    fchown(&file, Some(Uid::from_raw(owner.uid)), Some(Gid::from_raw(owner.gid)))?;
    Ok(fchmod(&file, permissions(mode & 0o777))?)
}

/// A directory of fetched files and the owner they are to get.
struct Mover<'a> {
    result: &'a Root,
    target: &'a Target,
    owner: Owner,
    /// The paths of the links that lead out of `result`.
    outward_links: BTreeSet<PathBuf>,
    /// The directories that it has placed, relative to the target's root.
    placed: Vec<PathBuf>,
}

impl Mover<'_> {
    /// Checks everything before anything is moved: links are followed as they were fetched.
    fn check(&mut self, from: &Root, path: &Path, depth: usize) -> Result<(), InstallError> {
        let refused = |path: &Path, what| InstallError::Refused { path: path.display().to_string(), what };
        if depth > MAX_DEPTH {
            return Err(refused(path, "too deep"));
        }
        for name in names(from).map_err(InstallError::io(&path.to_string_lossy()))? {
            let path = path.join(&name);
            let failed = |error: io::Error| InstallError::io(&path.to_string_lossy())(error);
            match kind(from, &name).map_err(failed)?.0 {
                FileType::Directory => {
                    let inner = from.open_dir(Path::new(&name), Links::Refused).map_err(failed)?;
                    self.check(&inner, &path, depth + 1)?;
                }
                FileType::RegularFile => {}
                FileType::Symlink if self.stays_inside(from, &name, &path) => {}
                FileType::Symlink => {
                    self.outward_links.insert(path);
                }
                _ => return Err(refused(&path, "neither a file nor a directory")),
            }
        }
        Ok(())
    }

    /// Moves every entry of one directory to another.
    fn merge(&mut self, from: &Root, to: &Root, path: &Path) -> Result<(), InstallError> {
        for name in names(from).map_err(InstallError::io(&path.to_string_lossy()))? {
            let path = path.join(&name);
            let place = self.target.destination.join(&path);
            if self
                .target
                .only
                .as_ref()
                .is_some_and(|only| !place.starts_with(only) && !only.starts_with(&place))
            {
                continue;
            }

            let what = path.to_string_lossy();
            if self.outward_links.contains(&path) {
                let placed = replace_with_empty_file(to, &name).and_then(|file| own(file, self.owner, 0o644));
                placed.map_err(InstallError::io(&what))?;
            } else if let Some((from, to)) = self.place(from, to, &name).map_err(InstallError::io(&what))? {
                self.placed.push(place);
                self.merge(&from, &to, &path)?;
            }
        }
        Ok(())
    }

    /// Moves one entry; a directory is made instead, and returned with what is to go there.
    fn place(&self, from: &Root, to: &Root, name: &OsStr) -> io::Result<Option<(Root, Root)>> {
        let (kind, mode) = kind(from, name)?;
        if kind == FileType::Directory {
            let is_new = match mkdirat(to, name, Mode::from_raw_mode(0o700)) {
                Ok(()) => true,
                Err(Errno::EXIST) => false,
                Err(error) => return Err(error.into()),
            };
            let from = from.open_dir(Path::new(name), Links::Refused)?;
            let to = to.open_dir(Path::new(name), Links::Refused)?;
            // A private directory, such as `secrets`, is neither opened nor taken from its user.
            let found = fstat(&to)?;
            if is_new || mode_of(&found) & 0o055 != 0 {
                own(&to, self.owner, mode)?;
            } else if found.st_uid == rustix::process::getuid().as_raw() {
                own(&to, self.owner, 0o700)?;
            }
            return Ok(Some((from, to)));
        }

        if kind == FileType::Symlink {
            self.place_link(from, to, name)?;
        } else {
            self.place_file(from, to, name, mode)?;
        }
        Ok(None)
    }

    fn place_link(&self, from: &Root, to: &Root, name: &OsStr) -> io::Result<()> {
        let target = readlinkat(from, name, Vec::new())?;
        remove_if_present(to, name)?;
        symlinkat(target.as_c_str(), to, name)?;
        to.own_link(name, self.owner.uid, self.owner.gid)
    }

    /// Renames a file, or copies it if `to` is on another file system, as `secrets` is.
    fn place_file(&self, from: &Root, to: &Root, name: &OsStr, mode: u32) -> io::Result<()> {
        let open = || from.open_file(Path::new(name), Links::Refused);
        let mut file = open().or_else(|error| {
            if error.kind() != io::ErrorKind::PermissionDenied {
                return Err(error);
            }
            // An agent without root owns the file, whose mode may keep its owner from reading it.
            chmodat(from, name, Mode::RUSR, AtFlags::empty())?;
            open()
        })?;
        own(&file, self.owner, mode)?;
        match renameat(from, name, to, name) {
            Err(Errno::XDEV) => {}
            renamed => return Ok(renamed?),
        }

        let mut copy = replace_with_empty_file(to, name)?;
        if let Err(error) = io::copy(&mut file, &mut copy) {
            // Half a file would leave no room for the task's tokens.
            remove_if_present(to, name)?;
            return Err(error);
        }
        copy.set_modified(file.metadata()?.modified()?)?;
        own(&copy, self.owner, mode)
    }

    /// Whether a link leads to something in the result, or to a place in it where nothing is yet.
    fn stays_inside(&self, from: &Root, name: &OsStr, path: &Path) -> bool {
        match self.result.resolves(path) {
            Ok(()) => true,
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                let target = readlinkat(from, name, Vec::new()).unwrap_or_default();
                let target = PathBuf::from(OsStr::from_bytes(target.as_bytes()));
                // Leading `..` climb real directories. A later one could follow a name that becomes a link.
                let parts = target.components().filter(|part| *part != Component::CurDir);
                let levels_up = parts.clone().take_while(|part| *part == Component::ParentDir).count();
                levels_up < path.components().count()
                    && parts.skip(levels_up).all(|part| matches!(part, Component::Normal(_)))
            }
            Err(_) => false,
        }
    }
}

fn replace_with_empty_file(dir: &Root, name: &OsStr) -> io::Result<File> {
    remove_if_present(dir, name)?;
    let flags = OFlags::WRONLY | OFlags::CREATE | OFlags::EXCL | OFlags::CLOEXEC;
    Ok(File::from(openat(dir, name, flags, Mode::from_raw_mode(0o600))?))
}

fn remove_if_present(dir: &Root, name: &OsStr) -> io::Result<()> {
    match unlinkat(dir, name, AtFlags::empty()) {
        Ok(()) | Err(Errno::NOENT) => Ok(()),
        Err(error) => Err(error.into()),
    }
}

fn kind(dir: &Root, name: &OsStr) -> io::Result<(FileType, u32)> {
    let found = statat(dir, name, AtFlags::SYMLINK_NOFOLLOW)?;
    Ok((FileType::from_raw_mode(found.st_mode), mode_of(&found)))
}

fn names(dir: &Root) -> io::Result<Vec<std::ffi::OsString>> {
    let mut names = Vec::new();
    for entry in Dir::read_from(dir)? {
        let entry = entry?;
        let name = entry.file_name().to_bytes();
        if name != b"." && name != b".." {
            names.push(OsStr::from_bytes(name).to_owned());
        }
    }
    Ok(names)
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _};

    use rustix::thread::{CapabilitySet, capabilities, set_capabilities};

    use super::*;

    #[test]
    fn an_agent_without_root_places_a_file_that_its_owner_may_not_read() {
        let dir = tempfile::tempdir().expect("directory");
        let (root, staging) = (dir.path().to_owned(), dir.path().join("staging"));
        let file = staging.join(RESULT).join("run");
        fs::create_dir_all(staging.join(RESULT)).expect("directory");
        fs::write(&file, "").expect("file");
        fs::set_permissions(file, fs::Permissions::from_mode(0o111)).expect("mode");

        let placing = std::thread::spawn(move || {
            let mut own = capabilities(None).expect("capabilities");
            own.effective = CapabilitySet::empty();
            set_capabilities(None, own).expect("dropped for this thread");
            take_over(&Target { root, staging, destination: "local".into(), only: None }, None)
        });
        placing.join().expect("no panic").expect("placed");
        assert_eq!(fs::metadata(dir.path().join("local/run")).expect("file").mode() & 0o777, 0o111);
    }
}
