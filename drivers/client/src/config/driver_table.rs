//! The table of drivers: one row for each.
//!
//! Settings, allow lists and what a node reports follow from it; a test compares the manual with it.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use builtin::{
    Exec, ExecOptions, ExecSettings, Mock, MockOptions, Qemu, QemuOptions, QemuSettings, RawExec,
    RawExecOptions, RawExecSettings, exec, java, mock, qemu, raw_exec,
};
use docker::podman::{self, Podman, PodmanSettings};
use docker::{Docker, DockerSettings};
use driver::config::{ConfigErrors, DriverKeys};
use driver::{ConfigMap, Driver};

use crate::config::{Config, DriverSettings};

/// The condition under which a node offers a driver.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Offered {
    /// Unless it is switched off; the node reports that then.
    Always,
    /// If it is detected or has a `plugin` block. Only for `podman`, whose settings know whether there was a block.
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
    /// The condition under which a node offers it.
    pub offered: Offered,
    /// Reads the `config` of its `plugin` block.
    pub configure: fn(&mut DriverSettings, &ConfigMap) -> Result<(), ConfigErrors>,
    /// Makes it as configured; `None` when it is off.
    pub make: fn(&Config) -> Option<Arc<dyn Driver>>,
    /// Removes what an agent that is gone left outside of executors, given its state directory. Returns what is still there.
    pub remove_leftovers: fn(&Path) -> Vec<String>,
}

/// Every driver of this program.
pub static DRIVERS: &[DriverRow] = &[
    DriverRow {
        keys: docker::KEYS,
        offered: Offered::Always,
        configure: |settings, block| DockerSettings::decode(block).map(|own| settings.set("docker", own)),
        make: |config| {
            let settings = config.drivers.unless_off::<DockerSettings>("docker")?;
            Some(Arc::new(Docker::new(settings, docker_dir(&config.state_dir))))
        },
        remove_leftovers: |state_dir| docker::remove_leftovers(&docker_dir(state_dir)),
    },
    DriverRow {
        keys: exec::KEYS,
        offered: Offered::Always,
        configure: |settings, block| ExecSettings::decode(block).map(|own| settings.set("exec", own)),
        make: |config| Some(Arc::new(Exec::new(exec_options(config, "exec")?))),
        remove_leftovers: |_| Vec::new(),
    },
    DriverRow {
        keys: java::KEYS,
        offered: Offered::Always,
        configure: |settings, block| ExecSettings::decode(block).map(|own| settings.set("java", own)),
        make: |config| Some(Arc::new(java::java(exec_options(config, "java")?))),
        remove_leftovers: |_| Vec::new(),
    },
    DriverRow {
        keys: podman::KEYS,
        offered: Offered::WhenFound,
        configure: |settings, block| PodmanSettings::decode(block).map(|own| settings.set("podman", own)),
        make: |config| {
            let settings = config.drivers.unless_off::<PodmanSettings>("podman")?;
            Some(Arc::new(Podman::new(settings, &podman_dir(&config.state_dir), &config.executor)))
        },
        remove_leftovers: |state_dir| podman::remove_leftovers(&podman_dir(state_dir)),
    },
    DriverRow {
        keys: qemu::KEYS,
        offered: Offered::Always,
        configure: |settings, block| QemuSettings::decode(block).map(|own| settings.set("qemu", own)),
        make: |config| {
            let settings = config.drivers.unless_off::<QemuSettings>("qemu")?;
            let (executor, state_root) = (config.executor.clone(), executors_dir(&config.state_dir));
            Some(Arc::new(Qemu::new(QemuOptions { settings, executor, state_root })))
        },
        remove_leftovers: |_| Vec::new(),
    },
    DriverRow {
        keys: raw_exec::KEYS,
        offered: Offered::OnRequest,
        configure: |settings, block| {
            match RawExecSettings::decode(block)? {
                Some(own) => settings.set("raw_exec", own),
                None => settings.switch_off("raw_exec"),
            }
            Ok(())
        },
        // Also where it is off: the driver reports that, and refuses tasks.
        make: |config| Some(Arc::new(RawExec::new(raw_exec_options(config)))),
        remove_leftovers: |_| Vec::new(),
    },
    DriverRow {
        keys: mock::KEYS,
        offered: Offered::ForTests,
        configure: |settings, block| {
            if block.get("enabled").is_some_and(|on| *on == false || *on == "false") {
                settings.switch_off("mock_driver");
            } else {
                settings.set("mock_driver", MockOptions::default());
            }
            Ok(())
        },
        make: |config| Some(Arc::new(Mock::new(config.drivers.if_set::<MockOptions>("mock_driver")?))),
        remove_leftovers: |_| Vec::new(),
    },
];

/// Gives a driver of containers the settings that its records imply, in place of a block that could not be read. Blocks.
pub(crate) fn use_recorded_settings(config: &mut Config, driver: &str) {
    match driver {
        "docker" => config.drivers.set(driver, DockerSettings::recorded(&docker_dir(&config.state_dir))),
        "podman" => config.drivers.set(driver, PodmanSettings::recorded(&podman_dir(&config.state_dir))),
        _ => {}
    }
}

/// Returns the directory of the executors' state.
pub(crate) fn executors_dir(state_dir: &Path) -> PathBuf {
    state_dir.join("executors")
}

/// Returns the directory that has one for each mesh proxy.
pub(crate) fn proxies_dir(state_dir: &Path) -> PathBuf {
    state_dir.join("proxies")
}

/// Returns the directory in which containers are remembered.
pub(crate) fn docker_dir(state_dir: &Path) -> PathBuf {
    state_dir.join("docker")
}

/// Returns the directory in which Podman's containers are remembered.
fn podman_dir(state_dir: &Path) -> PathBuf {
    state_dir.join("podman")
}

/// Returns the directory for the state of external plugins.
pub(crate) fn external_dir(state_dir: &Path) -> PathBuf {
    state_dir.join("external")
}

fn raw_exec_options(config: &Config) -> RawExecOptions {
    let mut options = RawExecOptions::enabled(config.executor.clone(), executors_dir(&config.state_dir));
    match config.drivers.if_set::<RawExecSettings>("raw_exec") {
        Some(settings) => {
            options.denied_host_uids = settings.denied_host_uids;
            options.denied_host_gids = settings.denied_host_gids;
            options.denied_envvars = settings.denied_envvars;
        }
        None => options.enabled = false,
    }
    options
}

fn exec_options(config: &Config, driver: &str) -> Option<ExecOptions> {
    let mut options = ExecOptions::new(config.executor.clone(), executors_dir(&config.state_dir));
    options.settings = config.drivers.unless_off::<ExecSettings>(driver)?;
    if !config.drivers.chroot_env.is_empty() {
        options.chroot_env.clone_from(&config.drivers.chroot_env);
    }
    options.denied_users.clone_from(&config.drivers.denied_users);
    options.hidden.extend([config.state_dir.clone(), config.alloc_dir.clone()]);
    Some(options)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The row to copy for a new driver, which a `plugin` block switches on. For one that is on by default, take `Offered::Always`, and
    /// `unless_off` in place of `if_set`. That suits only a driver that confines its tasks: `example` does not, so a copy of it that is
    /// on by default lets jobs run on the bare host, and fails the test `by_default_only_raw_exec_is_unconfined…` in `drivers/client/src/drivers.rs`.
    static EXAMPLE: DriverRow = DriverRow {
        keys: builtin::example::KEYS,
        offered: Offered::OnRequest,
        configure: |settings, block| {
            builtin::example::ExampleSettings::decode(block).map(|own| settings.set("example", own))
        },
        make: |config| {
            let settings = config.drivers.if_set("example")?;
            let (executor, state_root) = (config.executor.clone(), executors_dir(&config.state_dir));
            Some(Arc::new(builtin::example::Example::new(settings, executor, state_root)))
        },
        remove_leftovers: |_| Vec::new(),
    };

    #[tokio::test]
    async fn every_row_finds_the_settings_that_it_has_read() {
        let dir = tempfile::tempdir().expect("a directory");
        for row in DRIVERS.iter().chain([&EXAMPLE]) {
            let mut config = Config::new(dir.path().join("state"), dir.path().join("alloc"));
            config.drivers.switch_off(row.keys.driver);
            assert_eq!((row.make)(&config).is_some(), row.keys.driver == "raw_exec", "{}", row.keys.driver);
            (row.configure)(&mut config.drivers, &ConfigMap::new()).expect("an empty block");
            let made = (row.make)(&config).expect(row.keys.driver);
            assert_eq!(made.name(), row.keys.driver);
        }
    }
}
