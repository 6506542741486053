//! The directory through which an agent runs its resolver, and the files in it.
//!
//! A resolver may be older than its agent. So fields are only ever added, and an incompatible file gets another name.

use std::collections::BTreeMap;
use std::io::{self, BufRead as _, BufReader};
use std::net::{IpAddr, SocketAddr};
use std::os::unix::fs::PermissionsExt as _;
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};
use std::{fs, thread};

use files::DirLock;
use serde::{Deserialize, Serialize};

use crate::SUBCOMMAND;

pub(crate) const SETTINGS_FILE: &str = "settings.json";
pub(crate) const LOCK_FILE: &str = "lock";
/// The line that a resolver prints once it listens.
pub(crate) const READY: &str = "ready";
const ZONE_SUFFIX: &str = ".zone.json";
const STOP_TIMEOUT: Duration = Duration::from_secs(2);

/// Where a resolver listens, and whom it answers.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Settings {
    /// Its address, for UDP and TCP. It is read at the start only.
    pub listen: SocketAddr,
    /// The source addresses of the host's own queries, which are forwarded but see no service.
    pub host: Vec<IpAddr>,
    /// The namespace of each task's address.
    pub askers: BTreeMap<IpAddr, String>,
    /// The servers for all other names; empty means those of the host.
    pub forwarders: Vec<SocketAddr>,
    /// Whether any allocation uses it, even if none has an address at the moment.
    pub is_needed: bool,
}

/// The names that one namespace sees.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Zone {
    /// Whether names below `consul` are answered too, instead of forwarded.
    pub answers_consul: bool,
    /// The healthy instances, by the service's name in lower case.
    pub services: BTreeMap<String, Vec<Instance>>,
}

/// A healthy instance of a service.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Instance {
    /// An IP address or a host name.
    pub address: String,
    /// Its port.
    pub port: u16,
    /// Its tags.
    pub tags: Vec<String>,
    /// The datacenter of its node.
    pub datacenter: String,
}

pub(crate) fn zone_file(namespace: &str) -> String {
    format!("{namespace}{ZONE_SUFFIX}")
}

/// The agent's side of a resolver. Its parent must be private, since the files are readable by the resolver's user.
///
/// Every method blocks.
#[derive(Debug, Clone)]
pub struct Directory(PathBuf);

impl Directory {
    /// Names the directory, which is made when it is first written to.
    #[must_use]
    pub const fn new(path: PathBuf) -> Self {
        Self(path)
    }

    /// Replaces the settings.
    ///
    /// # Errors
    /// They cannot be written.
    pub fn write_settings(&self, settings: &Settings) -> io::Result<()> {
        self.write(SETTINGS_FILE, settings)
    }

    /// Replaces the zone of a namespace.
    ///
    /// # Errors
    /// It cannot be written.
    pub fn write_zone(&self, namespace: &str, zone: &Zone) -> io::Result<()> {
        self.write(&zone_file(namespace), zone)
    }

    /// Removes the zones of all namespaces for which `is_needed` is false.
    ///
    /// # Errors
    /// One cannot be removed.
    pub fn retain_zones(&self, is_needed: impl Fn(&str) -> bool) -> io::Result<()> {
        for entry in fs::read_dir(&self.0).into_iter().flatten().flatten() {
            let name = entry.file_name();
            if name
                .to_str()
                .and_then(|name| name.strip_suffix(ZONE_SUFFIX))
                .is_some_and(|name| !is_needed(name))
            {
                files::remove(&entry.path())?;
            }
        }
        Ok(())
    }

    fn write(&self, name: &str, content: &impl Serialize) -> io::Result<()> {
        fs::create_dir_all(&self.0)?;
        fs::set_permissions(&self.0, fs::Permissions::from_mode(0o755))?;
        let path = self.0.join(name);
        files::write_atomic_unsynced(&path, serde_json::to_vec(content)?, 0o644)?;
        // The agent's umask must not hide it from the resolver.
        fs::set_permissions(&path, fs::Permissions::from_mode(0o644))
    }

    /// Whether a resolver runs for this directory.
    #[must_use]
    pub fn is_served(&self) -> bool {
        self.0.join(LOCK_FILE).exists() && DirLock::acquire(&self.0, LOCK_FILE).is_err()
    }

    /// Starts `program` as the resolver unless one runs, and waits until it listens.
    ///
    /// # Errors
    /// It cannot be started, or says why it cannot serve.
    pub fn start(&self, program: &Path) -> io::Result<()> {
        if self.is_served() {
            return Ok(());
        }

        let mut command = Command::new(program);
        command.arg0("nomadctl").arg(SUBCOMMAND).arg(&self.0).env_clear();
        let mut child = command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::null()).spawn()?;
        let mut line = String::new();
        let read = child.stdout.take().map(|output| BufReader::new(output).read_line(&mut line));
        thread::Builder::new().name("resolver".to_owned()).spawn(move || child.wait())?;

        read.transpose()?;
        match line.trim() {
            READY => Ok(()),
            "" => Err(io::Error::other("the resolver ended at its start")),
            reason => Err(io::Error::other(reason.to_owned())),
        }
    }

    /// Has the resolver end, and waits a moment for that.
    ///
    /// # Errors
    /// The settings cannot be removed.
    pub fn stop(&self) -> io::Result<()> {
        files::remove(&self.0.join(SETTINGS_FILE))?;
        let began = Instant::now();
        while self.is_served() && began.elapsed() < STOP_TIMEOUT {
            thread::sleep(Duration::from_millis(20));
        }
        Ok(())
    }
}
