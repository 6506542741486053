//! Requirements that a test places on its host.

use std::path::Path;
use std::process::Command;

use sandbox::cgroup::Hierarchies;

/// Something without which a test cannot run.
#[derive(Clone, Copy, Debug)]
pub enum Need {
    /// Root, with the capabilities to mount and to create networks.
    Root,
    /// Root, and cgroups that limit CPU, memory and processes.
    Cgroups,
    /// Everything that the `exec` driver needs: root, cgroups, namespaces and seccomp.
    Isolation,
    /// A program on the `PATH`, or at an absolute path. Its package belongs in `xtask/src/install.rs`.
    Program(&'static str),
    /// Anything else that `cargo xtask test --install` provides: its name, and a check for it.
    Installed(&'static str, fn() -> bool),
    /// A feature of the kernel or the hardware: its name, and a check for it.
    Host(&'static str, fn() -> bool),
    /// The setup of a part of `cargo xtask nightly`: that part's name, and a check for the setup.
    Nightly(&'static str, fn() -> bool),
    /// Several needs under one name.
    All(&'static [Need]),
}

/// A Docker daemon of the test's own.
pub const DOCKER: Need = Need::All(&[
    if os::IS_LINUX { Need::Cgroups } else { Need::Root },
    Need::Program("dockerd"),
    STATIC_BUSYBOX,
]);

/// A Podman service of the test's own.
pub const PODMAN: Need = Need::All(&[
    Need::Cgroups,
    Need::Program("podman"),
    Need::Program("runc"),
    Need::Program("iptables"),
    STATIC_BUSYBOX,
]);

/// A PostgreSQL server, as Debian installs it, that runs as another user.
pub const POSTGRES: Need = Need::All(&[
    Need::Root,
    Need::Installed("postgresql", || {
        let mut versions = std::fs::read_dir("/usr/lib/postgresql").into_iter().flatten().flatten();
        versions.any(|version| version.path().join("bin/initdb").exists())
    }),
]);

/// A kernel with IPv6.
pub const IPV6: Need = Need::Host("IPv6", || Path::new("/proc/sys/net/ipv6").exists());

/// Test images hold this program and no libraries.
const STATIC_BUSYBOX: Need = Need::Installed("busybox-static", || {
    let program = Path::new("/bin/busybox");
    program.is_file() && !Command::new("ldd").arg(program).output().is_ok_and(|ldd| ldd.status.success())
});

/// A need that this host does not meet.
#[derive(Debug)]
pub(crate) struct Unmet {
    pub(crate) reason: String,
    /// Whether running as root or installing something would meet it.
    pub(crate) is_avoidable: bool,
}

impl Need {
    /// Whether this host meets the need.
    #[must_use]
    pub fn is_met(&self) -> bool {
        self.unmet().is_none()
    }

    pub(crate) fn unmet(&self) -> Option<Unmet> {
        let avoidable = |what: &str| Unmet { reason: format!("needs {what}"), is_avoidable: true };
        let unavoidable = |what: &str| Unmet { is_avoidable: false, ..avoidable(what) };

        match *self {
            Self::Root => (!is_privileged()).then(|| avoidable("root")),
            Self::Cgroups => {
                Self::Root.unmet().or_else(|| Some(unavoidable(&format!("cgroups: {}", cgroup_obstacle()?))))
            }
            Self::Isolation => Self::Cgroups
                .unmet()
                .or_else(|| Some(unavoidable(&format!("isolation: {}", sandbox::isolate::missing()?)))),
            Self::Program(name) => (!is_installed(name)).then(|| avoidable(name)),
            Self::Installed(name, check) => (!check()).then(|| avoidable(name)),
            Self::Host(feature, check) => (!check()).then(|| unavoidable(feature)),
            Self::Nightly(part, check) => {
                (!check()).then(|| unavoidable(&format!("`cargo xtask nightly {part}`")))
            }
            Self::All(needs) => needs.iter().find_map(Self::unmet),
        }
    }
}

/// Root in an ordinary container has the user ID, but not the capabilities.
fn is_privileged() -> bool {
    sandbox::user::current().uid == 0 && (!os::IS_LINUX || sandbox::network::missing().is_none())
}

fn cgroup_obstacle() -> Option<String> {
    match Hierarchies::detect() {
        Ok(hierarchies) => hierarchies.obstacle(),
        Err(error) => Some(error.to_string()),
    }
}

fn is_installed(program: &str) -> bool {
    let path = std::env::var_os("PATH").unwrap_or_default();
    std::env::split_paths(&path).any(|dir| dir.join(program).is_file())
}
