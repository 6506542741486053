//! Paths that a task may have prepared: opened below a root, with no way out of it.
//!
//! Every path is resolved from a directory that was opened once; a checked path is never opened again by name.

use std::ffi::{OsStr, OsString};
use std::fs::File;
use std::io;
use std::os::fd::{AsFd, BorrowedFd, OwnedFd};
use std::os::unix::ffi::OsStringExt;
use std::os::unix::net::UnixListener;
use std::path::Path;

use rustix::fs::{
    AtFlags, CWD, Dir, FileType, Gid, Mode, OFlags, Stat, Uid, fchmod, fstat, mkdirat, openat, unlinkat,
};
use rustix::io::Errno;

use crate::backend::resolve::{self, Origin};

/// Whether inner symbolic links may be followed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Links {
    /// Followed as long as they stay below the root.
    Inside,
    /// Refused.
    Refused,
}

/// A directory below which paths are opened.
#[derive(Debug)]
pub struct Root {
    dir: OwnedFd,
    origin: Origin,
}

impl Root {
    /// Opens the root itself, by a name that only we control.
    ///
    /// # Errors
    /// As `open`; a root that is a symbolic link is refused.
    pub fn open(path: &Path) -> io::Result<Self> {
        let flags = OFlags::DIRECTORY | OFlags::NOFOLLOW | OFlags::CLOEXEC | OFlags::RDONLY;
        Ok(Self { dir: openat(CWD, path, flags, Mode::empty())?, origin: Origin::new(path) })
    }

    /// Opens a regular file for reading.
    ///
    /// # Errors
    /// `EXDEV` for a path that leaves the root, `InvalidInput` for anything that is not a regular file.
    pub fn open_file(&self, path: &Path, links: Links) -> io::Result<File> {
        self.regular(path, OFlags::RDONLY, Mode::empty(), links)
    }

    /// Opens a regular file for appending, creating it with `mode`.
    ///
    /// # Errors
    /// As [`Root::open_file`].
    pub fn append_file(&self, path: &Path, mode: u32) -> io::Result<File> {
        let flags = OFlags::WRONLY | OFlags::APPEND | OFlags::CREATE;
        self.regular(path, flags, permissions(mode), Links::Refused)
    }

    /// Creates or truncates a regular file with `mode`.
    ///
    /// # Errors
    /// As [`Root::open_file`].
    pub fn create_file(&self, path: &Path, mode: u32) -> io::Result<File> {
        let file = self.regular(path, OFlags::WRONLY | OFlags::CREATE, permissions(mode), Links::Refused)?;
        // Truncated only now: the file is known to be a regular one below the root.
        file.set_len(0)?;
        Ok(file)
    }

    /// Creates a regular file directly below the root, in the place of whatever had its name: what was there keeps its
    /// text under other names. The umask can only take rights to write from `mode`.
    ///
    /// # Errors
    /// As [`Root::open_file`]; a name with a slash is refused, and one of a directory.
    pub fn replace_file(&self, name: &str, mode: u32) -> io::Result<File> {
        match self.remove_file(name) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
            Ok(()) | Err(_) => {}
        }
        let flags = OFlags::WRONLY | OFlags::CREATE | OFlags::EXCL;
        let file = self.regular(Path::new(name), flags, permissions(mode), Links::Refused)?;
        unmask(&file, mode);
        Ok(file)
    }

    /// Checks that a path leads to something below the root, links included.
    ///
    /// # Errors
    /// `NotFound` for one that leads to nothing, `EXDEV` for one that leaves the root.
    pub fn resolves(&self, path: &Path) -> io::Result<()> {
        resolve::check(self, path)
    }

    /// Opens a directory as a root of its own.
    ///
    /// # Errors
    /// As [`Root::open_file`].
    pub fn open_dir(&self, path: &Path, links: Links) -> io::Result<Self> {
        let dir = resolve::open(self, path, OFlags::DIRECTORY | OFlags::RDONLY, Mode::empty(), links)?;
        Ok(Self { dir, origin: self.origin.join(path) })
    }

    /// Creates the directory `path` and its parents with `mode`; existing ones are kept. Returns it as a root.
    /// The umask can only take rights to write from `mode`.
    ///
    /// # Errors
    /// As [`Root::open_file`].
    pub fn create_dir(&self, path: &Path, mode: u32) -> io::Result<Self> {
        let mut deepest: Option<Self> = None;
        for component in path.components() {
            let name = match component {
                std::path::Component::Normal(name) => name,
                std::path::Component::CurDir => continue,
                _ => return Err(io::Error::from_raw_os_error(libc::EXDEV)),
            };
            let parent = deepest.as_ref().unwrap_or(self);
            let is_new = match mkdirat(&parent.dir, name, permissions(mode)) {
                Ok(()) => true,
                Err(Errno::EXIST) => false,
                Err(error) => return Err(error.into()),
            };
            let dir = parent.open_dir(Path::new(name), Links::Refused)?;
            // A task may have moved another's private directory there meanwhile.
            if is_new && dir.entries(1)?.is_empty() {
                unmask(&dir, mode);
            }
            deepest = Some(dir);
        }
        match deepest {
            Some(made) => Ok(made),
            None => Ok(Self { dir: self.dir.try_clone()?, origin: self.origin.clone() }),
        }
    }

    /// Returns the names in the root itself, without `.` and `..`; at most `limit` of them.
    ///
    /// # Errors
    /// As `readdir`.
    pub fn names(&self, limit: usize) -> io::Result<Vec<String>> {
        Ok(self.entries(limit)?.iter().map(|name| name.to_string_lossy().into_owned()).collect())
    }

    /// As [`Root::names`], each as the system has it.
    ///
    /// # Errors
    /// As `readdir`.
    pub fn entries(&self, limit: usize) -> io::Result<Vec<OsString>> {
        let mut names = Vec::new();
        for entry in Dir::read_from(&self.dir)? {
            if names.len() == limit {
                break;
            }
            let name = entry?.file_name().to_bytes().to_vec();
            if !matches!(&*name, b"." | b"..") {
                names.push(OsString::from_vec(name));
            }
        }
        Ok(names)
    }

    /// Removes the file `name` directly below the root.
    ///
    /// # Errors
    /// As `unlink`; a name with a slash is refused.
    pub fn remove_file(&self, name: &str) -> io::Result<()> {
        if name.contains('/') {
            return Err(io::Error::from_raw_os_error(libc::EXDEV));
        }
        Ok(unlinkat(&self.dir, name, AtFlags::empty())?)
    }

    /// Opens a unix socket `name` directly below the root, in the place of an older one. Whoever gets into the directory may
    /// connect to it.
    ///
    /// # Errors
    /// As `bind`; a name with a slash is refused.
    pub fn bind_socket(&self, name: &str) -> io::Result<UnixListener> {
        match self.remove_file(name) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
            Ok(()) | Err(_) => {}
        }
        resolve::bind(self, &self.origin, name)
    }

    /// Opens a file for writing that was opened at `path` for reading.
    ///
    /// # Errors
    /// As [`Root::open_file`].
    pub fn reopen_for_writing(&self, path: &Path, file: &File) -> io::Result<File> {
        resolve::reopen_for_writing(self, path, file)
    }

    /// Changes the owner of the symbolic link `name` directly below the root.
    ///
    /// # Errors
    /// `EEXIST` if something else has its name by now.
    pub fn own_link(&self, name: &OsStr, uid: u32, gid: u32) -> io::Result<()> {
        resolve::own_link(self, name, Uid::from_raw(uid), Gid::from_raw(gid))
    }

    fn regular(&self, path: &Path, flags: OFlags, mode: Mode, links: Links) -> io::Result<File> {
        // Non-blocking, so that a FIFO in the place of a file cannot hold us.
        let fd = resolve::open(self, path, flags | OFlags::NONBLOCK, mode, links)?;
        if FileType::from_raw_mode(fstat(&fd)?.st_mode) != FileType::RegularFile {
            return Err(io::Error::new(io::ErrorKind::InvalidInput, "not a regular file"));
        }
        Ok(File::from(fd))
    }
}

/// Gives a new file those rights of `mode` to read and execute that the umask took, since tasks run as other users.
fn unmask(file: &impl AsFd, mode: u32) {
    let Ok(found) = fstat(file) else { return };
    let missing = mode & 0o555 & !mode_of(&found);
    if missing != 0 {
        // The file system of a volume may have fixed modes.
        let _ = fchmod(file, permissions((mode_of(&found) & 0o7777) | missing));
    }
}

/// Converts permissions to the system's type, which has 16 bits on macOS.
#[must_use]
pub const fn permissions(mode: u32) -> Mode {
    Mode::from_raw_mode(mode as _)
}

/// Returns the type and permissions of a file in 32 bits.
#[must_use]
pub const fn mode_of(file: &Stat) -> u32 {
    file.st_mode as _
}

impl AsFd for Root {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.dir.as_fd()
    }
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::io::{Read, Write};
    use std::os::unix::fs::symlink;

    use super::*;

    #[test]
    fn nothing_outside_the_root_can_be_opened() {
        let outer = tempfile::tempdir().expect("directory");
        fs::write(outer.path().join("secret"), "x").expect("file");
        let inner = outer.path().join("root");
        fs::create_dir_all(inner.join("sub")).expect("directory");
        fs::write(inner.join("sub/file"), "in").expect("file");
        symlink("/etc/passwd", inner.join("absolute")).expect("link");
        symlink("../secret", inner.join("up")).expect("link");
        symlink("sub/file", inner.join("ok")).expect("link");
        let root = Root::open(&inner).expect("root");
        for path in ["../secret", "/etc/passwd", "absolute", "up", "sub/../../secret", "sub"] {
            assert!(root.open_file(Path::new(path), Links::Inside).is_err(), "{path}");
        }
        assert!(root.open_file(Path::new("ok"), Links::Refused).is_err());
        let mut text = String::new();
        root.open_file(Path::new("ok"), Links::Inside)
            .expect("file")
            .read_to_string(&mut text)
            .expect("text");
        assert_eq!(text, "in");
        assert!(root.append_file(Path::new("up"), 0o644).is_err());
        assert!(root.create_dir(Path::new("a/../../b"), 0o755).is_err());
        assert!(root.remove_file("../secret").is_err());
        assert!(outer.path().join("secret").exists());
    }

    #[test]
    fn links_may_wander_inside_the_root_but_not_in_circles() {
        let outer = tempfile::tempdir().expect("directory");
        fs::create_dir_all(outer.path().join("a/b")).expect("directory");
        fs::write(outer.path().join("a/file"), "").expect("file");
        for (target, link) in
            [("a/b", "deep"), ("../..", "a/b/top"), ("circle", "circle"), ("none", "dangling")]
        {
            symlink(target, outer.path().join(link)).expect("link");
        }
        let root = Root::open(outer.path()).expect("root");
        let error = |path| root.resolves(Path::new(path)).err().and_then(|error| error.raw_os_error());

        assert_eq!(["deep/../file", "deep/top/a/./file", "deep/top", "."].map(error), [None; 4]);
        assert_eq!(
            ["deep/top/..", "circle", "dangling", "a/file/x", ""].map(error),
            [libc::EXDEV, libc::ELOOP, libc::ENOENT, libc::ENOTDIR, libc::ENOENT].map(Some)
        );
    }

    #[test]
    fn a_long_directory_is_listed_whole_or_up_to_the_limit() {
        let outer = tempfile::tempdir().expect("directory");
        let made: Vec<String> = (0..20).map(|number| format!("{number:0255}")).collect();
        for name in &made {
            fs::write(outer.path().join(name), "").expect("file");
        }
        let root = Root::open(outer.path()).expect("root");
        assert_eq!(root.names(3).expect("names").len(), 3);
        let mut names = root.names(100).expect("names");
        names.sort();
        assert_eq!(names, made);
    }

    #[test]
    fn directories_and_files_are_made_below_the_root() {
        let outer = tempfile::tempdir().expect("directory");
        let root = Root::open(outer.path()).expect("root");
        let dir = root.create_dir(Path::new("a/b"), 0o755).expect("directory");
        for text in ["one", "two"] {
            dir.append_file(Path::new("log"), 0o644)
                .expect("file")
                .write_all(text.as_bytes())
                .expect("write");
        }
        assert_eq!(fs::read_to_string(outer.path().join("a/b/log")).expect("text"), "onetwo");
        dir.create_file(Path::new("log"), 0o644).expect("file");
        assert_eq!(fs::read_to_string(outer.path().join("a/b/log")).expect("text"), "");
        fs::write(outer.path().join("kept"), "text").expect("file");
        fs::remove_file(outer.path().join("a/b/log")).expect("removed");
        fs::hard_link(outer.path().join("kept"), outer.path().join("a/b/log")).expect("link");
        dir.replace_file("log", 0o644).expect("file").write_all(b"new").expect("write");
        assert_eq!(fs::read_to_string(outer.path().join("kept")).expect("text"), "text");
        assert!(dir.replace_file("../kept", 0o644).is_err() && root.replace_file("a", 0o644).is_err());
        assert_eq!(dir.names(10).expect("names"), ["log"]);
        dir.remove_file("log").expect("remove");
        assert!(dir.names(10).expect("names").is_empty());
    }

    #[test]
    fn a_strict_umask_locks_no_task_out_and_what_is_private_stays_so() {
        // The umask is shared by all threads, so the test runs in a process of its own.
        if std::env::var_os("STRICT_UMASK").is_none() {
            let mut again = std::process::Command::new("sh");
            again.args(["-c", r#"umask 077; STRICT_UMASK=1 "$0" a_strict_umask"#]);
            let output = again.arg(std::env::current_exe().expect("program")).output().expect("run");
            assert!(String::from_utf8_lossy(&output.stdout).contains("ok. 1 passed"), "{output:?}");
            return;
        }
        let outer = tempfile::tempdir().expect("directory");
        let root = Root::open(outer.path()).expect("root");
        root.create_dir(Path::new("closed"), 0o700).expect("directory");
        root.create_dir(Path::new("closed/a/b"), 0o777).expect("directory");
        os::fs::create_passable_dir(&outer.path().join("closed/c/d")).expect("directory");
        root.replace_file("hosts", 0o644).expect("file");
        root.replace_file("token", 0o600).expect("file");
        root.append_file(Path::new("log"), 0o644).expect("file");

        let mode = |path: &str| os::fs::mode(&outer.path().join(path).metadata().expect(path)) & 0o777;
        assert_eq!(["closed/a", "closed/a/b", "hosts"].map(mode), [0o755, 0o755, 0o644]);
        assert_eq!(["closed/c", "closed/c/d"].map(mode), [0o711; 2]);
        assert_eq!(["closed", "token", "log"].map(mode), [0o700, 0o600, 0o600]);
    }
}
