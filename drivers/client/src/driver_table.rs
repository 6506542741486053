//! The table of drivers: one row for each.
//!
//! Settings, allow lists, documentation and what a node reports follow from it.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use builtin::{Exec, ExecOptions, ExecSettings, Mock, MockOptions, Qemu, QemuOptions, QemuSettings};
use builtin::{RawExec, RawExecOptions, RawExecSettings, exec, java, mock, qemu, raw_exec};
use docker::podman::{self, Podman, PodmanSettings};
use docker::{Docker, DockerSettings};
use driver::config::{ConfigErrors, DriverKeys};
use driver::{ConfigMap, Driver};

use crate::{Config, DriverSettings};

/// When a node has a driver.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Offered {
    /// Unless it is switched off; the node reports that then.
    Always,
    /// If it is detected or has a `plugin` block.
    WhenFound,
    /// If it is switched on.
    OnRequest,
    /// If it is switched on, for tests.
    ForTests,
}

/// One driver of this program.
pub struct DriverRow {
    /// Its name and the keys that it takes.
    pub keys: DriverKeys,
    /// When a node has it.
    pub offered: Offered,
    /// Reads the `config` of its `plugin` block.
    pub configure: fn(&mut DriverSettings, &ConfigMap) -> Result<(), ConfigErrors>,
    /// Switches it off.
    pub switch_off: fn(&mut DriverSettings),
    /// Makes it as configured; `None` when it is off.
    pub(crate) make: fn(&Config) -> Option<Arc<dyn Driver>>,
}

/// Every driver of this program.
pub static DRIVERS: [DriverRow; 7] = [
    DriverRow {
        keys: docker::KEYS,
        offered: Offered::Always,
        configure: |settings, block| {
            settings.docker = Some(DockerSettings::decode(block)?);
            Ok(())
        },
        switch_off: |settings| settings.docker = None,
        make: |config| {
            let settings = config.drivers.docker.clone()?;
            Some(Arc::new(Docker::new(settings, docker_dir(&config.state_dir))))
        },
    },
    DriverRow {
        keys: exec::KEYS,
        offered: Offered::Always,
        configure: |settings, block| {
            settings.exec = Some(ExecSettings::decode(block)?);
            Ok(())
        },
        switch_off: |settings| settings.exec = None,
        make: |config| Some(Arc::new(Exec::new(exec_options(config, config.drivers.exec.as_ref()?)))),
    },
    DriverRow {
        keys: java::KEYS,
        offered: Offered::Always,
        configure: |settings, block| {
            settings.java = Some(ExecSettings::decode(block)?);
            Ok(())
        },
        switch_off: |settings| settings.java = None,
        make: |config| Some(Arc::new(java::java(exec_options(config, config.drivers.java.as_ref()?)))),
    },
    DriverRow {
        keys: podman::KEYS,
        offered: Offered::WhenFound,
        configure: |settings, block| {
            settings.podman = Some(PodmanSettings::decode(block)?);
            Ok(())
        },
        switch_off: |settings| settings.podman = None,
        make: |config| {
            let settings = config.drivers.podman.clone()?;
            Some(Arc::new(Podman::new(settings, &podman_dir(&config.state_dir), &config.executor)))
        },
    },
    DriverRow {
        keys: qemu::KEYS,
        offered: Offered::Always,
        configure: |settings, block| {
            settings.qemu = Some(QemuSettings::decode(block)?);
            Ok(())
        },
        switch_off: |settings| settings.qemu = None,
        make: |config| {
            let (settings, executor) = (config.drivers.qemu.clone()?, config.executor.clone());
            let state_root = executors_dir(&config.state_dir);
            Some(Arc::new(Qemu::new(QemuOptions { settings, executor, state_root })))
        },
    },
    DriverRow {
        keys: raw_exec::KEYS,
        offered: Offered::OnRequest,
        configure: |settings, block| {
            settings.raw_exec = RawExecSettings::decode(block)?;
            Ok(())
        },
        switch_off: |settings| settings.raw_exec = None,
        // Also where it is off: the driver reports that, and refuses tasks.
        make: |config| Some(Arc::new(RawExec::new(raw_exec_options(config)))),
    },
    DriverRow {
        keys: mock::KEYS,
        offered: Offered::ForTests,
        configure: |settings, block| {
            let off = block.get("enabled").is_some_and(|on| *on == false || *on == "false");
            settings.mock = (!off).then(MockOptions::default);
            Ok(())
        },
        switch_off: |settings| settings.mock = None,
        make: |config| Some(Arc::new(Mock::new(config.drivers.mock.clone()?))),
    },
];

/// Returns the directory of the executors' state.
pub(crate) fn executors_dir(state_dir: &Path) -> PathBuf {
    state_dir.join("executors")
}

/// Returns the directory in which containers are remembered.
pub(crate) fn docker_dir(state_dir: &Path) -> PathBuf {
    state_dir.join("docker")
}

/// Returns the directory in which Podman's containers are remembered.
pub(crate) fn podman_dir(state_dir: &Path) -> PathBuf {
    state_dir.join("podman")
}

/// Returns the directory for the state of external plugins.
pub(crate) fn external_dir(state_dir: &Path) -> PathBuf {
    state_dir.join("external")
}

fn raw_exec_options(config: &Config) -> RawExecOptions {
    let mut options = RawExecOptions::enabled(config.executor.clone(), executors_dir(&config.state_dir));
    match &config.drivers.raw_exec {
        Some(settings) => {
            options.denied_host_uids.clone_from(&settings.denied_host_uids);
            options.denied_host_gids.clone_from(&settings.denied_host_gids);
            options.denied_envvars.clone_from(&settings.denied_envvars);
        }
        None => options.enabled = false,
    }
    options
}

fn exec_options(config: &Config, settings: &ExecSettings) -> ExecOptions {
    let mut options = ExecOptions::new(config.executor.clone(), executors_dir(&config.state_dir));
    options.settings = settings.clone();
    if !config.drivers.chroot_env.is_empty() {
        options.chroot_env.clone_from(&config.drivers.chroot_env);
    }
    options.denied_users.clone_from(&config.drivers.denied_users);
    options.hidden.extend([config.state_dir.clone(), config.alloc_dir.clone()]);
    options
}
