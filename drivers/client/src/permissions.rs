//! Access of the host's users to the directories of allocations and dynamic host volumes.
//!
//! Both are closed to everybody but the agent. Isolated tasks get their parts mounted and need no way in. Only who uses the
//! host's paths is admitted: the user of a task without isolation, and the owner of a rootless container service.

use std::cell::LazyCell;
use std::fs;
use std::io;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

use driver::{Driver, FsIsolation, TaskConfig, TaskDirs};
use model::{AllocId, TaskEventKind, TaskGroup, VolumeType};
use sandbox::acl::{self, User};
use sandbox::proc_stat::ProcStat;

use crate::Config;
use crate::alloc_dir::AllocPaths;
use crate::drivers::Drivers;
use crate::notes::Notes;
use crate::shared::Shared;
use crate::state_db::Recorded;
use crate::task::AllocContext;

/// Admits the user who needs the host's paths of a task that is about to start.
pub(crate) async fn admit(
    shared: &Shared,
    context: &AllocContext,
    driver: &dyn Driver,
    task: &TaskConfig,
    notes: &Notes,
) -> io::Result<()> {
    let is_isolated = driver.capabilities().fs_isolation != FsIsolation::None;
    let owned_by_user = match driver.service_socket(task) {
        Some(socket) => socket.to_owned(),
        None if !is_isolated && task.user.is_some() => task.dirs.secrets.clone(),
        None => return Ok(()),
    };
    let alloc_dir = task.dirs.alloc.clone();
    let volumes_dir =
        context.task_group().is_some_and(has_host_volumes).then(|| shared.config.volumes.dir.clone());

    let admitted = shared.block(move || -> io::Result<Option<String>> {
        let Some(user) = User::owner_of(&owned_by_user).filter(|user| user.uid != 0) else { return Ok(None) };
        acl::admit(&alloc_dir, user)?;
        if let Some(dir) = volumes_dir.filter(|dir| dir.exists()) {
            acl::admit(&dir, user)?;
        }
        Ok(warning(&alloc_dir, user))
    });
    if let Some(warning) = admitted.await.transpose()?.flatten() {
        notes.note(TaskEventKind::Setup { message: warning.into() }).await;
    }
    Ok(())
}

/// Explains why an allocation's directory is out of its user's reach, or within everybody's.
fn warning(alloc_dir: &Path, user: User) -> Option<String> {
    let is_closed =
        |dir: &&Path| dir.metadata().is_ok_and(|dir| dir.uid() != user.uid && dir.mode() & 0o011 == 0);
    if let Some(closed) = alloc_dir.ancestors().find(is_closed) {
        let (uid, closed) = (user.uid, closed.display());
        return Some(format!(
            "User {uid} cannot use the absolute paths of the task's directories: run `chmod o+x {closed}` on this node"
        ));
    }
    let open = "The allocation's directory is open to all users of this node: check that its file system has POSIX ACLs";
    (mode(alloc_dir) & 0o001 != 0).then(|| open.to_owned())
}

/// Closes the directories that earlier versions left open, without locking out the tasks that run in them. Blocks.
pub(crate) fn close_directories(config: &Config, drivers: &Drivers, recorded: &[Recorded]) {
    let mut volume_users = Vec::new();
    let processes = LazyCell::new(sandbox::proc_stat::read_all);
    for name in names_in(&config.alloc_dir) {
        let Ok(id) = name.parse::<AllocId>() else { continue };
        let paths = AllocPaths::new(&config.alloc_dir, id);
        // They were readable. One that can only be passed through was opened on purpose.
        if mode(&paths.root) & 0o004 == 0 {
            continue;
        }

        let record = recorded.iter().find(|record| record.assignment.id == id);
        let group = record.and_then(|record| record.job.group(&record.assignment.group));
        let isolation =
            |task: &str| Some(drivers.get(&group?.task(task)?.driver)?.capabilities().fs_isolation);
        let users: Vec<User> = names_in(&paths.root)
            .filter_map(|task| present_user(&paths.task(&task), isolation(&task)))
            .chain(users_working_in(&paths.root, &processes))
            .collect();
        log_failure(&paths.root, acl::restrict(&paths.root, &users));
        if group.is_some_and(has_host_volumes) {
            volume_users.extend(users);
        }
    }
    log_failure(&config.volumes.dir, close_volumes(&config.volumes.dir, &volume_users));
}

/// Returns who uses the host's paths of a task, by the directory that its start has given away.
fn present_user(dirs: &TaskDirs, isolation: Option<FsIsolation>) -> Option<User> {
    match isolation {
        Some(FsIsolation::Chroot) => None,
        Some(FsIsolation::Image) => User::owner_of(&dirs.task),
        Some(FsIsolation::None) | None => User::owner_of(&dirs.secrets),
    }
}

/// Returns the users of the processes that have their working directory below `dir`, such as the workers of an nginx started as root.
fn users_working_in(dir: &Path, processes: &[ProcStat]) -> Vec<User> {
    let Ok(dir) = dir.canonicalize() else { return Vec::new() };
    processes
        .iter()
        .map(|process| PathBuf::from(format!("/proc/{}", process.pid)))
        .filter(|process| process.join("cwd").read_link().is_ok_and(|cwd| cwd.starts_with(&dir)))
        .filter_map(|process| User::owner_of(&process))
        .collect()
}

/// Closes the directory of dynamic volumes, unless an administrator has made it: it may then hold other things too.
fn close_volumes(dir: &Path, users: &[User]) -> io::Result<()> {
    if !dir.exists() {
        os::fs::create_passable_dir(dir)?;
        return acl::restrict(dir, users);
    }
    let is_ours = mode(dir) == 0o711 || (mode(dir) == 0o755 && dir.ends_with("host_volumes"));
    if is_ours { acl::restrict(dir, users) } else { Ok(()) }
}

fn has_host_volumes(group: &TaskGroup) -> bool {
    group.volumes.values().any(|volume| volume.volume_type != VolumeType::Csi)
}

fn names_in(dir: &Path) -> impl Iterator<Item = String> {
    fs::read_dir(dir).into_iter().flatten().flatten().filter_map(|entry| entry.file_name().into_string().ok())
}

fn mode(path: &Path) -> u32 {
    path.metadata().map_or(0, |file| file.mode() & 0o777)
}

fn log_failure(dir: &Path, result: io::Result<()>) {
    if let Err(error) = result {
        tracing::warn!(dir = %dir.display(), %error, "cannot close a directory to other users");
    }
}
