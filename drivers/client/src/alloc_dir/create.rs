//! Making the directories of an allocation and of its tasks. Existing ones are kept. Everything here blocks.
//!
//! Once a task has run, what is below the allocation may have been prepared by it: every step goes through a
//! [`Root`], and no link is followed.

use std::io::{self, Write};
use std::os::unix::fs::DirBuilderExt;
use std::path::{Component, Path};

use rustix::fs::{AtFlags, FileType, Gid, Mode, Uid, fchmod, fchown, fstat, statat};
use sandbox::beneath::{Links, Root};
use sandbox::secrets;

use super::layout::{AllocPaths, BadTaskName, SHARED, check_task_name};

/// Failure to make directories or files of an allocation.
#[derive(Debug, thiserror::Error)]
pub(crate) enum CreateError {
    /// The name of a task cannot be used.
    #[error(transparent)]
    TaskName(#[from] BadTaskName),
    /// A path of the job leaves the directory that it is relative to.
    #[error("path {0:?} must be relative and stay within the task's directory")]
    Path(String),
    /// The user of a task.
    #[error(transparent)]
    User(#[from] sandbox::user::UserError),
    /// The system refuses.
    #[error("cannot make {what}")]
    Io {
        /// Directory or file.
        what: String,
        /// The system's answer.
        source: io::Error,
    },
}

fn io_error(what: &str) -> impl FnOnce(io::Error) -> CreateError + use<'_> {
    move |source| CreateError::Io { what: what.to_owned(), source }
}

/// Makes the directory of an allocation. Its mode alone keeps the host's users away from everything below.
pub(super) fn create_root(paths: &AllocPaths) -> io::Result<()> {
    std::fs::DirBuilder::new().recursive(true).mode(0o700).create(&paths.root)
}

/// Makes the shared directories of an allocation.
pub(crate) fn create_alloc(paths: &AllocPaths) -> Result<(), CreateError> {
    create_root(paths).map_err(io_error("the allocation's directory"))?;
    let root = open(paths)?;
    // Tasks of any user write here.
    let shared = open_to_all(&root, SHARED)?;
    for name in ["data", "logs", "tmp"] {
        create_once(&shared, name)?;
    }
    Ok(())
}

/// Makes the directories of a task, its secrets on a tmpfs of `secrets_mb` MB. The user of the task gets the secrets,
/// whose directory is returned.
pub(crate) fn create_task(
    paths: &AllocPaths,
    task: &str,
    user: Option<&str>,
    secrets_mb: u32,
) -> Result<Root, CreateError> {
    check_task_name(task)?;
    let root = open(paths)?;
    // It is where the task begins, and many programs write to where they are.
    let own = open_to_all(&root, task)?;
    for name in ["local", "tmp"] {
        create_once(&own, name)?;
    }
    secrets::create(&paths.task(task).secrets, secrets_mb).map_err(io_error("secrets"))?;
    let secrets = own.open_dir(Path::new("secrets"), Links::Refused).map_err(io_error("secrets"))?;
    if let Some(user) = user {
        let user = sandbox::user::lookup(user)?;
        let owner = (Some(Uid::from_raw(user.uid)), Some(Gid::from_raw(user.gid)));
        fchown(&secrets, owner.0, owner.1).map_err(|error| io_error("secrets")(error.into()))?;
    }
    Ok(secrets)
}

/// The directory whose mode keeps the host's users away from the secrets of a container.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Barrier {
    /// The allocation's, so that any user of the container can read a mount of the task's directory.
    AllocDir,
    /// The task's, because another task may let users into the allocation's.
    TaskDir,
}

/// Opens the secrets of a task to the users of its image, whom the host does not know. The container has them mounted.
pub(crate) fn open_inside(paths: &AllocPaths, task: &str, barrier: Barrier) -> Result<(), CreateError> {
    check_task_name(task)?;
    let root = open(paths)?;
    let own = root.open_dir(Path::new(task), Links::Refused).map_err(io_error(task))?;

    let is_closed = fstat(&root).is_ok_and(|stat| stat.st_mode & 0o011 == 0);
    if barrier == Barrier::TaskDir || !is_closed {
        fchmod(&own, Mode::from_raw_mode(0o700)).map_err(|error| io_error(task)(error.into()))?;
    }

    let secrets = own.open_dir(Path::new("secrets"), Links::Refused).map_err(io_error("secrets"))?;
    fchmod(&secrets, Mode::from_raw_mode(0o777)).map_err(|error| io_error("secrets")(error.into()))
}

/// Writes the payload of a dispatch to `file` below the task's `local`.
pub(crate) fn write_payload(
    paths: &AllocPaths,
    task: &str,
    file: &str,
    payload: &[u8],
) -> Result<(), CreateError> {
    check_task_name(task)?;
    // As from the root of the directory that it is relative to.
    let path = Path::new(file.trim_start_matches('/'));
    let inside = path.components().all(|part| matches!(part, Component::Normal(_) | Component::CurDir));
    let name = path.file_name().and_then(|name| name.to_str());
    let (true, Some(name)) = (inside, name) else { return Err(CreateError::Path(file.to_owned())) };
    let local =
        open(paths)?.open_dir(&Path::new(task).join("local"), Links::Refused).map_err(io_error("local"))?;
    let dir = local.create_dir(path.parent().unwrap_or(Path::new("")), 0o755).map_err(io_error(file))?;
    // A payload may be the script that the task runs.
    let mut written = dir.replace_file(name, 0o755).map_err(io_error(file))?;
    written.write_all(payload).map_err(io_error(file))
}

fn open(paths: &AllocPaths) -> Result<Root, CreateError> {
    Root::open(&paths.root).map_err(io_error("the allocation's directory"))
}

/// As [`open_to_all`], but an existing directory keeps the owner and mode that a task gave it. Databases insist on theirs.
fn create_once(parent: &Root, name: &str) -> Result<(), CreateError> {
    let found = statat(parent, name, AtFlags::SYMLINK_NOFOLLOW);
    if found.is_ok_and(|found| FileType::from_raw_mode(found.st_mode) == FileType::Directory) {
        return Ok(());
    }
    open_to_all(parent, name).map(drop)
}

/// Makes a directory that every user may write to, whatever our umask.
fn open_to_all(parent: &Root, name: &str) -> Result<Root, CreateError> {
    let dir = parent.create_dir(Path::new(name), 0o777).map_err(io_error(name))?;
    fchmod(&dir, Mode::from_raw_mode(0o777)).map_err(|error| io_error(name)(error.into()))?;
    Ok(dir)
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::os::unix::fs::{MetadataExt, symlink};

    use super::super::{remove_alloc, remove_secrets};
    use super::*;

    fn paths(dir: &Path) -> AllocPaths {
        AllocPaths::new(dir, model::AllocId(7))
    }

    #[test]
    #[ignore = "needs root"]
    fn directories_are_made_twice_and_leave_nothing_behind() {
        let dir = tempfile::tempdir().expect("directory");
        let paths = paths(dir.path());
        for _ in 0..2 {
            create_alloc(&paths).expect("alloc");
            create_task(&paths, "web", Some("65534"), 1).expect("task");
        }
        let mode = |path: &str| fs::metadata(paths.root.join(path)).expect(path).mode() & 0o777;
        assert_eq!(["alloc", "alloc/logs", "web", "web/local"].map(mode), [0o777; 4]);
        assert_eq!(mode("web/secrets"), 0o700);
        assert_eq!(fs::metadata(paths.root.join("web/secrets")).expect("secrets").uid(), 65_534);
        open_inside(&paths, "web", Barrier::AllocDir).expect("opened");
        assert_eq!(["", "web", "web/secrets"].map(mode), [0o700, 0o777, 0o777]);
        open_inside(&paths, "web", Barrier::TaskDir).expect("opened");
        assert_eq!(["web", "web/local", "web/secrets"].map(mode), [0o700, 0o777, 0o777]);
        remove_secrets(&paths, &["web".into()]);
        assert!(!paths.root.join("web/secrets").exists() && paths.root.join("web/local").exists());
        create_task(&paths, "web", None, 1).expect("task");
        fs::create_dir_all(paths.downloads().join("web")).expect("an interrupted download");
        remove_alloc(&paths).expect("removed");
        assert!(fs::read_dir(dir.path()).expect("list").next().is_none());
    }

    #[test]
    fn a_failure_says_its_cause_once() {
        let error = io_error("web")(rustix::io::Errno::ACCESS.into());
        assert_eq!(text::with_causes(&error), "cannot make web: Permission denied (os error 13)");
    }

    #[test]
    fn a_payload_stays_below_local() {
        let dir = tempfile::tempdir().expect("directory");
        let paths = paths(dir.path());
        create_alloc(&paths).expect("alloc");
        create_task(&paths, "web", None, 1).expect("task");
        write_payload(&paths, "web", "in/put.txt", b"hello").expect("payload");
        write_payload(&paths, "web", "/at/root.txt", b"hello").expect("payload");
        for file in ["in/put.txt", "at/root.txt"] {
            let read = fs::read_to_string(paths.root.join("web/local").join(file)).expect("file");
            assert_eq!(read, "hello");
        }
        symlink("/tmp", paths.root.join("web/local/out")).expect("link");
        for bad in ["../x", "/../x", "/out/x", "out/x", "..", "/", ""] {
            assert!(write_payload(&paths, "web", bad, b"x").is_err(), "{bad:?}");
        }
        remove_alloc(&paths).expect("removed");
    }
}
