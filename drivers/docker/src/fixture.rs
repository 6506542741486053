//! A daemon for tests: its own files, socket, control groups and network; nothing is pulled.
//!
//! Needs root and Debian's `docker.io` and `busybox-static`. It ends with the thread that started it at the latest, and
//! removes what it has made.

use std::fs;
use std::io::{Read, Write};
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use sandbox::pidfd::PidFd;
use sha2::{Digest, Sha256};
use tempfile::TempDir;

/// The one image that the daemon has: a shell and its tools.
pub const IMAGE: &str = "busybox:test";

const STARTED: Duration = Duration::from_secs(60);
const SIGTERM: i32 = 15;
const BUSYBOX: &str = "/bin/busybox";

/// A running daemon.
#[derive(Debug)]
pub struct TestDaemon {
    dir: TempDir,
    process: Option<Child>,
}

impl TestDaemon {
    /// Starts a daemon and gives it its image.
    ///
    /// # Panics
    /// When it does not come up.
    #[must_use]
    pub fn start() -> Self {
        let mut daemon = Self { dir: tempfile::tempdir().expect("directory"), process: None };
        fs::write(daemon.path("config.json"), "{}").expect("file");
        daemon.run();
        daemon.load();
        daemon
    }

    /// Returns where it listens.
    #[must_use]
    pub fn endpoint(&self) -> String {
        format!("unix://{}", self.path("docker.sock").display())
    }

    /// Returns the control group below which containers are that ask for none.
    #[must_use]
    pub fn group(&self) -> String {
        let unique = self.dir.path().file_name().expect("name").to_string_lossy().replace('.', "");
        format!("nomad-docker-{unique}")
    }

    /// Returns the pid of the daemon, in whose network namespace its ports are.
    ///
    /// # Panics
    /// When it was stopped.
    #[must_use]
    pub fn pid(&self) -> i32 {
        i32::try_from(self.process.as_ref().expect("a running daemon").id()).expect("pid")
    }

    /// Returns what the daemon has written down of each of its containers.
    #[must_use]
    pub fn containers(&self) -> Vec<String> {
        let entries = fs::read_dir(self.path("data/containers")).into_iter().flatten().flatten();
        entries.filter_map(|entry| fs::read_to_string(entry.path().join("config.v2.json")).ok()).collect()
    }

    /// Starts the daemon again after [`TestDaemon::stop`].
    ///
    /// # Panics
    /// When it does not come up.
    pub fn run(&mut self) {
        let text = |name: &str| self.path(name).display().to_string();
        let script = "busybox ip link set lo up && exec dockerd \"$@\"";
        let mut command = Command::new("setpriv");
        command.args(["--pdeathsig", "TERM", "unshare", "--net", "sh", "-c", script, "dockerd"]);
        command.args(["--config-file", &text("config.json"), "--data-root", &text("data")]);
        command.args(["--exec-root", &text("exec"), "--pidfile", &text("pid"), "--host", &self.endpoint()]);
        command.args(["--storage-driver", "overlay2", "--cgroup-parent", &format!("/{}", self.group())]);
        command.args(["--exec-opt", "native.cgroupdriver=cgroupfs", "--iptables=false", "--ip6tables=false"]);
        command.args(["--bip", "172.31.255.1/24"]);
        let log = fs::File::create(self.path("log")).expect("log");
        command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(log);
        self.process = Some(command.spawn().expect("setpriv"));
        let start = Instant::now();
        while !self.answers() {
            let log = || fs::read_to_string(self.path("log")).unwrap_or_default();
            assert!(start.elapsed() < STARTED, "the daemon does not start: {}", log());
            std::thread::sleep(Duration::from_millis(20));
        }
    }

    /// Stops the daemon and its containers.
    ///
    /// # Panics
    /// When it does not end.
    pub fn stop(&mut self) {
        let Some(mut process) = self.process.take() else { return };
        let pidfd = PidFd::open(i32::try_from(process.id()).expect("pid"));
        if pidfd.and_then(|pidfd| pidfd.signal(SIGTERM).and_then(|()| pidfd.wait_ended(STARTED))).is_err() {
            process.kill().expect("kill");
        }
        process.wait().expect("end");
    }

    /// Asks whether the daemon is there; it listens some time before it answers.
    fn answers(&self) -> bool {
        let asked = UnixStream::connect(self.path("docker.sock")).and_then(|mut socket| {
            socket.write_all(b"GET /_ping HTTP/1.0\r\n\r\n")?;
            socket.set_read_timeout(Some(STARTED))?;
            socket.read(&mut [0; 16])
        });
        asked.is_ok_and(|read| read > 0)
    }

    fn path(&self, name: &str) -> PathBuf {
        self.dir.path().join(name)
    }

    fn load(&self) {
        let archive = image();
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("runtime");
        runtime.block_on(async {
            let daemon = crate::daemon::Daemon::new(crate::address::Address::without_tls(&self.endpoint()));
            let connection = daemon.connect().await.expect("daemon");
            let call = crate::api::Call::new("POST", "/images/load").bytes(archive);
            connection.api.open(call).await.expect("answer").last_words().await.expect("image");
        });
    }
}

impl Drop for TestDaemon {
    fn drop(&mut self) {
        self.stop();
        clean_up(self.dir.path(), &self.group());
    }
}

/// Removes the mounts and the cgroup that an engine leaves.
pub(crate) fn clean_up(dir: &Path, group: &str) {
    let root = dir.display().to_string();
    let mounts = fs::read_to_string("/proc/self/mountinfo").unwrap_or_default();
    for mount in mounts.lines().rev().filter_map(|line| line.split(' ').nth(4)) {
        if mount.starts_with(&root) {
            let _ = Command::new("umount").args(["--lazy", mount]).status();
        }
    }
    for hierarchy in fs::read_dir("/sys/fs/cgroup").into_iter().flatten().flatten() {
        let _ = fs::remove_dir(hierarchy.path().join(group).join("conmon"));
        let _ = fs::remove_dir(hierarchy.path().join(group));
    }
}

/// Returns an archive as `docker save` writes it: one layer with busybox under all its names.
///
/// # Panics
/// Without busybox.
#[must_use]
pub fn image() -> Vec<u8> {
    let layer = layer();
    let config = config(&layer, "a file");
    let name = format!("{}.json", sha256(&config));
    let manifest = serde_json::json!([{ "Config": name, "RepoTags": [IMAGE], "Layers": ["layer.tar"] }]);
    let mut archive = tar::Builder::new(Vec::new());
    for (name, bytes) in [
        (name.as_str(), &config),
        ("layer.tar", &layer),
        ("manifest.json", &manifest.to_string().into_bytes()),
    ] {
        add(&mut archive, name, bytes, 0o644);
    }
    archive.into_inner().expect("memory")
}

/// Returns the description of an image of one layer, whose containers find `from` in their environment.
#[must_use]
pub fn config(layer: &[u8], from: &str) -> Vec<u8> {
    let config = serde_json::json!({
        "architecture": if cfg!(target_arch = "aarch64") { "arm64" } else { "amd64" },
        "os": "linux",
        "config": { "Env": ["PATH=/bin", format!("FROM={from}")], "Cmd": ["sh"] },
        "rootfs": { "type": "layers", "diff_ids": [format!("sha256:{}", sha256(layer))] },
    });
    config.to_string().into_bytes()
}

/// Returns the layer: busybox and two users.
///
/// # Panics
/// Without busybox.
#[must_use]
pub fn layer() -> Vec<u8> {
    let mut layer = tar::Builder::new(Vec::new());
    let busybox = fs::read(BUSYBOX).expect("busybox");
    add(&mut layer, "bin/busybox", &busybox, 0o755);
    add(&mut layer, "etc/passwd", b"root:x:0:0::/:/bin/sh\nweb:x:1234:1234::/:/bin/sh\n", 0o644);
    let names = Command::new(BUSYBOX).arg("--list").output().expect("busybox").stdout;
    for name in String::from_utf8_lossy(&names).lines().filter(|name| *name != "busybox") {
        let mut header = tar::Header::new_gnu();
        header.set_entry_type(tar::EntryType::Symlink);
        header.set_size(0);
        header.set_mode(0o777);
        layer.append_link(&mut header, format!("bin/{name}"), "busybox").expect("memory");
    }
    layer.into_inner().expect("memory")
}

/// Returns the digest by which registries name bytes.
#[must_use]
pub fn sha256(bytes: &[u8]) -> String {
    Sha256::digest(bytes).iter().map(|byte| format!("{byte:02x}")).collect()
}

fn add(archive: &mut tar::Builder<Vec<u8>>, name: &str, bytes: &[u8], mode: u32) {
    let mut header = tar::Header::new_gnu();
    header.set_size(bytes.len() as u64);
    header.set_mode(mode);
    archive.append_data(&mut header, name, bytes).expect("memory");
}

/// Records a container of the daemon at `endpoint`, as an earlier agent would have.
///
/// # Panics
/// If the record cannot be written.
pub fn record_container(state_dir: &std::path::Path, endpoint: &str) {
    let records = crate::record::Records::new(state_dir.to_owned());
    records.put(&crate::pause::record(endpoint, "a1")).expect("a record");
}
