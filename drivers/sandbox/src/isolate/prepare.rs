//! From a plan to what the child only has to attach: opened sources, detached mounts, a filter.

use std::ffi::CString;
use std::os::fd::{AsFd, OwnedFd};
use std::path::{Component, Path};
use std::{fs, io};

use rustix::mount::MountAttrFlags;

use super::filter;
use super::merge::{HostEntry, Merger};
use super::mounts::{self, MountPoint, NO_DEVICES, NO_SUID, READ_ONLY};
use super::plan::{Bind, Plan, PrepareError, Rights, Share};
use crate::beneath::Root;

/// Hidden in every task: what tells of the kernel or of other tasks.
const HIDDEN: [&str; 12] = [
    "proc/acpi",
    "proc/asound",
    "proc/kcore",
    "proc/key-users",
    "proc/keys",
    "proc/latency_stats",
    "proc/sched_debug",
    "proc/scsi",
    "proc/timer_list",
    "proc/timer_stats",
    "sys/devices/virtual/powercap",
    "sys/firmware",
];
/// Read-only in every task: what changes the host.
const READ_ONLY_PATHS: [&str; 5] = ["proc/bus", "proc/fs", "proc/irq", "proc/sys", "proc/sysrq-trigger"];

/// A mount that is not attached yet.
#[derive(Debug)]
pub(super) struct Mount {
    pub(super) tree: OwnedFd,
    /// Path within the root.
    pub(super) target: CString,
}

/// A world that is ready to be entered by one process.
#[derive(Debug)]
pub struct Prepared {
    pub(super) root: OwnedFd,
    /// The mount point of the root before it replaces `/`.
    pub(super) root_path: CString,
    /// Attached before `mounts`.
    pub(super) host_entries: Vec<HostEntry>,
    pub(super) mounts: Vec<Mount>,
    pub(super) hidden: Vec<CString>,
    pub(super) read_only: Vec<CString>,
    pub(super) pid: Share,
    pub(super) ipc: Share,
    pub(super) no_pivot_root: bool,
    pub(super) rights: Rights,
    pub(super) filter: Vec<libc::sock_filter>,
}

/// Opens and copies everything that a plan names. Nothing of it shows on the host but empty mount points in the root;
/// dropping the result undoes the rest.
///
/// # Errors
/// The first path or mount that cannot be had, by name.
pub fn prepare(plan: &Plan) -> Result<Prepared, PrepareError> {
    let root_dir = Path::new(&plan.root);
    let failed = |what: &str| {
        let what = what.to_owned();
        move |source| PrepareError::Mount { what, source }
    };
    let root = Root::open(root_dir).map_err(failed(&plan.root))?;
    for place in ["dev", "proc", "sys"] {
        root.create_dir(Path::new(place), 0o755).map_err(no_mount_point(&plan.root, place))?;
    }
    let mut mounts = Vec::with_capacity(plan.binds.len() + 4);
    // Each device file of the host, and where it appears. One that is the source of a bind appears at its target only.
    let unbound = plan.devices.iter().filter(|file| plan.binds.iter().all(|bind| bind.source != **file));
    let mut devices: Vec<(&str, &str)> = unbound.map(|file| (file.as_str(), file.as_str())).collect();
    let mut binds = Vec::with_capacity(plan.binds.len());
    for bind in &plan.binds {
        if plan.devices.contains(&bind.source) && bind.target.starts_with("/dev/") {
            devices.push((&bind.source, &bind.target));
        } else {
            mount_point(plan, &root, bind, &binds)?;
            binds.push(bind);
        }
    }

    // All mount points exist by now, and count as files of the root.
    let mut merger = Merger::new(plan, &root);
    let (mut in_dev, mut points) = (Vec::new(), Vec::new());
    for bind in binds {
        let target = Path::new(relative(&bind.target)?);
        let is_in_dev = mounts::is_free_in_dev(target, &devices);
        if bind.merge
            && !is_in_dev
            && merger.merge(Path::new(&bind.source), target).map_err(failed(&bind.source))?
        {
            continue;
        }
        let is_device = plan.devices.contains(&bind.source);
        let restrictions =
            NO_SUID | if is_device { 0 } else { NO_DEVICES } | if bind.read_only { READ_ONLY } else { 0 };
        let tree =
            mounts::copy(Path::new(&bind.source), restrictions, bind.spread).map_err(failed(&bind.source))?;
        let mount = Mount { tree, target: path(relative(&bind.target)?)? };
        if is_in_dev {
            points.push(MountPoint { target: target.to_owned(), is_dir: Path::new(&bind.source).is_dir() });
            in_dev.push(mount);
        } else {
            mounts.push(mount);
        }
    }
    for (target, tree) in fresh_mounts(&devices, &points)? {
        mounts.push(Mount { tree, target: path(target)? });
    }
    mounts.extend(in_dev);
    let hidden = HIDDEN.into_iter().map(path);
    let hidden = hidden.chain(plan.hidden.iter().map(|hidden| path(relative(hidden)?)));
    Ok(Prepared {
        root: mounts::copy_of(root.as_fd(), NO_SUID | NO_DEVICES).map_err(failed(&plan.root))?,
        root_path: path(&plan.root)?,
        host_entries: merger.entries,
        mounts,
        hidden: hidden.collect::<Result<_, _>>()?,
        read_only: READ_ONLY_PATHS.into_iter().map(path).collect::<Result<_, _>>()?,
        pid: plan.pid,
        ipc: plan.ipc,
        no_pivot_root: plan.no_pivot_root,
        rights: plan.rights,
        filter: filter::program(plan.rights.most),
    })
}

/// File systems that depend on no namespace of the task.
fn fresh_mounts(
    devices: &[(&str, &str)],
    points: &[MountPoint],
) -> Result<[(&'static str, OwnedFd); 4], PrepareError> {
    let failed = |what: &'static str| move |source| PrepareError::Mount { what: what.to_owned(), source };
    let quiet = MountAttrFlags::MOUNT_ATTR_NOSUID | MountAttrFlags::MOUNT_ATTR_NOEXEC;
    let closed = quiet | MountAttrFlags::MOUNT_ATTR_NODEV;
    let terminals = [(c"mode", c"0620"), (c"ptmxmode", c"0666"), (c"gid", c"5")];
    let sys =
        mounts::fresh(c"sysfs", &[], closed | MountAttrFlags::MOUNT_ATTR_RDONLY).map_err(failed("sysfs"))?;
    let pts = mounts::fresh(c"devpts", &terminals, quiet).map_err(failed("devpts"))?;
    let shm = mounts::fresh(c"tmpfs", &[(c"mode", c"1777")], closed).map_err(failed("tmpfs"))?;
    mounts::create_mount_points(&shm, "dev/shm", points).map_err(failed("/dev/shm"))?;
    let dev = mounts::devices(devices, points).map_err(failed("/dev"))?;
    Ok([("dev", dev), ("dev/pts", pts), ("dev/shm", shm), ("sys", sys)])
}

/// Makes the directory or the empty file that a bind is mounted on: in the root, or in the earlier bind that covers its target.
fn mount_point(plan: &Plan, root: &Root, bind: &Bind, earlier: &[&Bind]) -> Result<(), PrepareError> {
    let target = Path::new(relative(&bind.target)?);
    let metadata = fs::metadata(&bind.source)
        .map_err(|source| PrepareError::Mount { what: bind.source.clone(), source })?;
    let create = |root: &Root, path: &Path| {
        if metadata.is_dir() {
            return root.create_dir(path, 0o755).map(drop);
        }
        root.create_dir(path.parent().unwrap_or(Path::new("")), 0o755)?;
        root.append_file(path, 0o644).map(drop)
    };

    let covering = earlier.iter().rev().filter(|outer| !outer.merge).find_map(|outer| {
        let inner = target.strip_prefix(outer.target.trim_start_matches('/')).ok()?;
        (!inner.as_os_str().is_empty()).then_some((outer, inner))
    });
    let Some((outer, inner)) = covering else {
        return create(root, target).map_err(no_mount_point(&plan.root, &bind.target));
    };

    let volume = fs::canonicalize(&outer.source).and_then(|path| Root::open(&path));
    let created = volume.and_then(|volume| match volume.resolves(inner) {
        Ok(()) => Ok(()),
        Err(_) if outer.read_only => Err(io::ErrorKind::ReadOnlyFilesystem.into()),
        Err(_) => create(&volume, inner),
    });
    created.map_err(no_mount_point(&outer.source, &bind.target))
}

fn no_mount_point(root: &str, target: &str) -> impl FnOnce(io::Error) -> PrepareError {
    move |source| PrepareError::MountPoint { root: root.into(), target: target.to_owned(), source }
}

/// Returns a path of a plan without its leading slash.
fn relative(text: &str) -> Result<&str, PrepareError> {
    let inner = text.trim_start_matches('/');
    let plain = Path::new(inner).components().all(|part| matches!(part, Component::Normal(_)));
    if plain && !inner.is_empty() { Ok(inner) } else { Err(PrepareError::Path(text.to_owned())) }
}

fn path(text: &str) -> Result<CString, PrepareError> {
    CString::new(text).map_err(|_| PrepareError::Path(text.to_owned()))
}
