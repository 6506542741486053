//! A Podman service for tests, with its own storage, socket, cgroup and network namespace, and no registries.
//!
//! Needs root and Debian's `podman` and `busybox-static`.

use std::fs;
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::process::{Child, Command};
use std::time::{Duration, Instant};

use sandbox::cgroup::{GroupName, Hierarchies};
use sandbox::network;
use tempfile::TempDir;

const DEADLINE: Duration = Duration::from_secs(60);

/// A running service that has [`crate::fixture::IMAGE`]. Its methods panic if Podman fails.
#[derive(Debug)]
pub struct TestPodman {
    dir: TempDir,
    service: Option<Child>,
}

impl TestPodman {
    /// Starts a service.
    #[must_use]
    pub fn start() -> Self {
        let mut podman =
            Self { dir: TempDir::with_prefix("nomad-podman-").expect("directory"), service: None };
        let dir = podman.dir.path().display();
        // Podman's default ulimits are above what some hosts allow.
        let config = format!(
            "[containers]\ndefault_ulimits = ['nofile=1024:1024', 'nproc=4096:4096']\nlog_size_max = 10000\n\
             [engine]\ncgroup_manager = 'cgroupfs'\nevents_logger = 'file'\nlock_type = 'file'\nruntime = 'runc'\n\
             tmp_dir = '{dir}/tmp'\n[network]\nnetwork_config_dir = '{dir}/networks'\n"
        );
        fs::write(podman.path("containers.conf"), config).expect("file");
        fs::write(podman.path("registries.conf"), "").expect("file");
        fs::write(podman.path("image.tar"), crate::fixture::image()).expect("file");
        network::create(&podman.path("netns")).expect("network namespace");
        podman.cli(&["load", "--input", "image.tar"]);
        podman.serve();
        podman
    }

    /// Returns a path in its directory. `netns` is its network namespace.
    #[must_use]
    pub fn path(&self, name: &str) -> PathBuf {
        self.dir.path().join(name)
    }

    /// Returns where it listens.
    #[must_use]
    pub fn endpoint(&self) -> String {
        format!("unix://{}", self.path("podman.sock").display())
    }

    /// Returns a cgroup that is removed with the service.
    #[must_use]
    pub fn cgroup(&self) -> String {
        self.dir.path().file_name().expect("name").to_string_lossy().into_owned()
    }

    /// Returns a command that runs in its network namespace and ends with the calling thread.
    #[must_use]
    pub fn beside(&self, program: impl AsRef<Path>) -> Command {
        let mut command = Command::new("setpriv");
        command
            .args(["--pdeathsig", "KILL", "nsenter", "--net=netns"])
            .arg(program.as_ref())
            .current_dir(&self.dir);
        command
    }

    fn podman(&self, args: &[&str]) -> Command {
        let mut command = self.beside("podman");
        command.env("CONTAINERS_CONF", self.path("containers.conf")).env_remove("CONTAINER_HOST");
        command.env("CONTAINERS_REGISTRIES_CONF", self.path("registries.conf"));
        command.arg("--root").arg(self.path("data")).arg("--runroot").arg(self.path("run")).args(args);
        command
    }

    /// Runs `podman` and returns what it printed.
    pub fn cli(&self, args: &[&str]) -> String {
        let output = self.podman(args).output().expect("podman");
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        String::from_utf8_lossy(&output.stdout).into_owned()
    }

    /// Starts the service again after [`TestPodman::kill`].
    pub fn serve(&mut self) {
        let mut command = self.podman(&["system", "service", "--time=0", &self.endpoint()]);
        self.service =
            Some(command.stderr(fs::File::create(self.path("log")).expect("log")).spawn().expect("podman"));
        let start = Instant::now();
        while UnixStream::connect(self.path("podman.sock")).is_err() {
            assert!(
                start.elapsed() < DEADLINE,
                "Podman does not start: {:?}",
                fs::read_to_string(self.path("log"))
            );
            std::thread::sleep(Duration::from_millis(20));
        }
    }

    /// Kills the service. Its containers keep running.
    pub fn kill(&mut self) {
        if let Some(mut service) = self.service.take() {
            service.kill().and_then(|()| service.wait()).expect("kill");
        }
    }
}

impl Drop for TestPodman {
    fn drop(&mut self) {
        self.kill();
        let _ = self.podman(&["rm", "--all", "--force", "--time=0"]).output();
        if let (Ok(hierarchies), Ok(name)) = (Hierarchies::detect(), GroupName::new(&self.cgroup())) {
            let _ = sandbox::cgroup::sweep(&hierarchies, &name, |_| false, DEADLINE);
        }
        crate::fixture::clean_up(self.dir.path(), &self.cgroup());
    }
}
