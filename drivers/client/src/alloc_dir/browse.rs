//! Looking into the directory of an allocation, for people. Never outside it, and never into secrets.
//!
//! Links are followed as long as they stay below the allocation. Bounds: [`MAX_ENTRIES`] of a directory.

use std::fs::File;
use std::io;
use std::path::{Component, Path, PathBuf};

use model::Timestamp;
use rustix::fs::{AtFlags, FileType, Stat, fstat, statat};
use sandbox::beneath::{Links, Root, mode_of};

use super::AllocPaths;

/// Entries listed of one directory.
const MAX_ENTRIES: usize = 10_000;

/// A file in an allocation's directory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FileEntry {
    /// Name without its directory.
    pub name: String,
    /// Whether it is a directory.
    pub is_dir: bool,
    /// Size in bytes.
    pub size: u64,
    /// Mode as `ls` writes it, such as `-rw-r--r--`.
    pub mode: String,
    /// The time of its last modification.
    pub modified: Timestamp,
}

/// Lists a directory, sorted by name.
pub(crate) fn list(paths: &AllocPaths, path: &str) -> io::Result<Vec<FileEntry>> {
    let path = public(path)?;
    let dir = Root::open(&paths.root)
        .and_then(|root| root.open_dir(&resolve(paths, &root, &path)?, Links::Refused))
        .map_err(|error| explained("open", paths, &path, error))?;
    let mut names = dir.names(MAX_ENTRIES)?;
    names.sort();
    // What has gone meanwhile is left out.
    let entry = |name: String| {
        let stat = statat(&dir, name.as_str(), AtFlags::SYMLINK_NOFOLLOW).ok()?;
        Some(file_entry(name, &stat))
    };
    Ok(names.into_iter().filter_map(entry).collect())
}

/// Describes a file or a directory. A link stands for its target, unless that is missing or out of bounds.
pub(crate) fn stat(paths: &AllocPaths, path: &str) -> io::Result<FileEntry> {
    let path = public(path)?;
    let explained = |error| explained("stat", paths, &path, error);
    let root = Root::open(&paths.root).map_err(explained)?;
    match resolve(paths, &root, &path).and_then(|target| look(paths, &target)) {
        Ok(target) => {
            let name = path.file_name().unwrap_or(path.as_os_str()).to_string_lossy().into_owned();
            Ok(FileEntry { name, ..target })
        }
        // The link itself may be shown, unless it lies among secrets.
        Err(_) => resolve(paths, &root, parent_of(&path)).and_then(|_| look(paths, &path)).map_err(explained),
    }
}

fn look(paths: &AllocPaths, path: &Path) -> io::Result<FileEntry> {
    let root = Root::open(&paths.root)?;
    let Some(name) = path.file_name() else { return Ok(file_entry(".".to_owned(), &fstat(&root)?)) };
    let parent = root.open_dir(parent_of(path), Links::Inside)?;
    let name = name.to_string_lossy().into_owned();
    let found = statat(&parent, name.as_str(), AtFlags::SYMLINK_NOFOLLOW)?;
    Ok(file_entry(name, &found))
}

/// Opens a file for reading.
pub(crate) fn open(paths: &AllocPaths, path: &str) -> io::Result<File> {
    let inner = inner(path)?;
    let explained = |error| explained("stat", paths, &inner, error);
    if look(paths, &inner).map_err(explained)?.is_dir {
        let message = format!("file {path:?} is a directory");
        return Err(io::Error::new(io::ErrorKind::IsADirectory, message));
    }
    public(path)?;
    Root::open(&paths.root)
        .and_then(|root| root.open_file(&resolve(paths, &root, &inner)?, Links::Refused))
        .map_err(explained)
}

/// Words a failure as people know it, with the whole path.
fn explained(doing: &str, paths: &AllocPaths, path: &Path, error: io::Error) -> io::Error {
    let reason = match error.kind() {
        io::ErrorKind::NotFound => "no such file or directory",
        io::ErrorKind::NotADirectory => "not a directory",
        io::ErrorKind::PermissionDenied if error.raw_os_error().is_some() => "permission denied",
        _ => return error,
    };
    io::Error::new(error.kind(), format!("{doing} {}: {reason}", paths.root.join(path).display()))
}

/// Returns a path relative to the allocation; refuses `..` and the secrets of tasks.
fn public(path: &str) -> io::Result<PathBuf> {
    unless_secret(inner(path)?)
}

/// Returns a path without its links; refuses one that leads out, or to secrets. It is to be opened without following any.
fn resolve(paths: &AllocPaths, root: &Root, path: &Path) -> io::Result<PathBuf> {
    root.resolves(path)?;
    let real = paths.root.join(path).canonicalize()?;
    let below = real.strip_prefix(paths.root.canonicalize()?).map_err(|_| io::ErrorKind::CrossesDevices)?;
    unless_secret(non_empty(below).to_owned())
}

fn unless_secret(path: PathBuf) -> io::Result<PathBuf> {
    let mut parts = path.iter();
    if parts.next().is_some_and(|first| first != "alloc")
        && parts.next().is_some_and(|name| name.eq_ignore_ascii_case("secrets"))
    {
        return Err(io::Error::new(io::ErrorKind::PermissionDenied, "secrets of a task cannot be read"));
    }
    Ok(path)
}

/// Returns a path relative to the allocation, without leading slashes; refuses `..`.
fn inner(path: &str) -> io::Result<PathBuf> {
    let mut parts = Vec::new();
    for part in Path::new(path).components() {
        match part {
            Component::Normal(name) => parts.push(name),
            Component::CurDir | Component::RootDir => {}
            Component::ParentDir | Component::Prefix(_) => {
                let message = "path must not leave the allocation's directory";
                return Err(io::Error::new(io::ErrorKind::InvalidInput, message));
            }
        }
    }
    if parts.is_empty() { Ok(PathBuf::from(".")) } else { Ok(parts.into_iter().collect()) }
}

fn parent_of(path: &Path) -> &Path {
    path.parent().map_or(Path::new("."), non_empty)
}

fn non_empty(path: &Path) -> &Path {
    if path.as_os_str().is_empty() { Path::new(".") } else { path }
}

fn file_entry(name: String, stat: &Stat) -> FileEntry {
    let kind = FileType::from_raw_mode(stat.st_mode);
    FileEntry {
        name,
        is_dir: kind == FileType::Directory,
        size: u64::try_from(stat.st_size).unwrap_or(0),
        mode: mode_text(kind, mode_of(stat)),
        modified: modified(stat),
    }
}

fn modified(stat: &Stat) -> Timestamp {
    let nanos: i64 = stat.st_mtime_nsec as _;
    Timestamp(stat.st_mtime.saturating_mul(1_000_000_000).saturating_add(nanos))
}

fn mode_text(kind: FileType, mode: u32) -> String {
    let mut text = match kind {
        FileType::Directory => "d",
        FileType::Symlink => "L",
        FileType::Fifo => "p",
        FileType::Socket => "S",
        FileType::CharacterDevice => "Dc",
        FileType::BlockDevice => "D",
        FileType::RegularFile | FileType::Unknown => "",
    }
    .to_owned();
    // Set user, set group, sticky.
    text.extend(
        [(0o4000, 'u'), (0o2000, 'g'), (0o1000, 't')]
            .iter()
            .filter(|(bit, _)| mode & bit != 0)
            .map(|(_, letter)| letter),
    );
    if text.is_empty() {
        text.push('-');
    }
    let bits = (0..9).map(|bit| if mode & (0o400 >> bit) == 0 { '-' } else { ['r', 'w', 'x'][bit % 3] });
    text.extend(bits);
    text
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::os::unix::fs::{PermissionsExt, symlink};

    use super::*;

    #[test]
    fn a_link_leads_to_no_secret() {
        let dir = tempfile::tempdir().expect("directory");
        let paths = AllocPaths::new(dir.path(), model::AllocId(1));
        let task = paths.root.join("web");
        fs::create_dir_all(task.join("secrets")).expect("directory");
        for file in ["secrets/token", "page"] {
            fs::write(task.join(file), "x").expect("file");
        }
        for (target, link) in [("secrets/token", "file"), ("secrets", "dir"), ("page", "index")] {
            symlink(target, task.join(link)).expect("link");
        }

        let errors = [
            open(&paths, "web/file").err(),
            open(&paths, "web/dir/token").err(),
            stat(&paths, "web/dir/token").err(),
            list(&paths, "web/dir").err(),
        ];
        for error in errors {
            assert_eq!(error.expect("refusal").to_string(), "secrets of a task cannot be read");
        }
        assert!(open(&paths, "web/index").is_ok());
        assert!(stat(&paths, "web/file").expect("link").mode.starts_with('L'));
    }

    #[test]
    fn files_are_shown_as_they_are_and_nothing_outside_or_secret_is() {
        let dir = tempfile::tempdir().expect("directory");
        let paths = AllocPaths::new(dir.path(), model::AllocId(1));
        fs::create_dir_all(paths.root.join("web/secrets")).expect("directory");
        fs::create_dir_all(paths.root.join("alloc/logs")).expect("directory");
        fs::write(dir.path().join("outside"), "x").expect("file");
        fs::write(paths.root.join("web/secrets/token"), "x").expect("file");
        let log = paths.root.join("alloc/logs/web.stdout.0");
        fs::write(&log, "hello").expect("file");
        fs::set_permissions(&log, fs::Permissions::from_mode(0o640)).expect("mode");
        symlink("../../../outside", paths.root.join("alloc/logs/up")).expect("link");

        let names = |path| list(&paths, path).map(|all| all.into_iter().map(|f| f.name).collect::<Vec<_>>());
        assert_eq!(names("/").expect("root"), ["alloc", "web"]);
        assert_eq!(names("alloc/logs").expect("logs"), ["up", "web.stdout.0"]);
        let entry = stat(&paths, "/alloc/logs/web.stdout.0").expect("stat");
        assert_eq!((entry.size, entry.mode.as_str(), entry.is_dir), (5, "-rw-r-----", false));
        assert!(stat(&paths, "").expect("root").is_dir);
        assert!(open(&paths, "alloc/logs/web.stdout.0").is_ok());
        for bad in
            ["../outside", "alloc/logs/up", "web/secrets/token", "alloc/logs", "/web/./secrets/token", "nope"]
        {
            assert!(open(&paths, bad).is_err(), "{bad}");
        }
        assert!(list(&paths, "web/secrets").is_err() && list(&paths, "alloc/../..").is_err());
    }

    #[test]
    fn a_link_to_a_directory_is_described_as_one() {
        let dir = tempfile::tempdir().expect("directory");
        let paths = AllocPaths::new(dir.path(), model::AllocId(1));
        fs::create_dir_all(paths.root.join("web/v1")).expect("directory");
        for (target, link, is_dir) in
            [("v1", "current", true), ("v2", "next", false), ("../..", "out", false)]
        {
            symlink(target, paths.root.join("web").join(link)).expect("link");
            let entry = stat(&paths, &format!("web/{link}")).expect("stat");
            assert_eq!((entry.name.as_str(), entry.is_dir), (link, is_dir));
        }
    }
}
