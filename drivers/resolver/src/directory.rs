//! The directory through which an agent runs its resolver, and the files in it.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};
use std::{fs, io, thread};

use files::DirLock;
use serde::{Deserialize, Serialize};

use crate::SUBCOMMAND;

pub(crate) const SETTINGS_FILE: &str = "settings.json";
pub(crate) const LOCK_FILE: &str = "lock";
const LOG_FILE: &str = "log";
const ZONE_SUFFIX: &str = ".zone.json";
const START_TIMEOUT: Duration = Duration::from_secs(30);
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

/// The agent's side of a resolver. Every method blocks.
#[derive(Debug, Clone)]
pub struct Directory(dataplane::Directory);

impl Directory {
    /// Names the directory, which is made when it is first written to.
    #[must_use]
    pub const fn new(path: PathBuf) -> Self {
        Self(dataplane::Directory::new(path))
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
        for entry in fs::read_dir(self.0.path()).into_iter().flatten().flatten() {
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
        self.0.create()?;
        self.0.write(name, content)
    }

    /// Returns the counters of the resolver that ran last.
    #[must_use]
    pub fn counts(&self) -> Option<dataplane::Counts> {
        self.0.counts()
    }

    /// Whether a resolver runs for this directory.
    #[must_use]
    pub fn is_served(&self) -> bool {
        self.0.path().join(LOCK_FILE).exists() && DirLock::acquire(self.0.path(), LOCK_FILE).is_err()
    }

    /// Starts `program` as the resolver unless one runs, and waits until it listens.
    ///
    /// # Errors
    /// It cannot be started, or says why it cannot serve.
    pub fn start(&self, program: &Path) -> io::Result<()> {
        if self.is_served() {
            return Ok(());
        }

        self.0.reset()?;
        let log_path = self.0.path().join(LOG_FILE);
        // That of the last one may say why it has ended.
        fs::rename(&log_path, log_path.with_extension("old")).ok();
        let log = fs::File::options().create(true).append(true).open(&log_path)?;
        let mut command = Command::new(program);
        command.arg0("nomadctl").arg(SUBCOMMAND).arg(self.0.path()).env_clear();
        let mut child = command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(log).spawn()?;
        let ended = thread::Builder::new().name("resolver".to_owned()).spawn(move || child.wait())?;

        let began = Instant::now();
        while !self.0.is_ready() {
            if ended.is_finished() || began.elapsed() > START_TIMEOUT {
                let log = fs::read_to_string(&log_path)?;
                return Err(io::Error::other(log.lines().last().unwrap_or("it did not start")));
            }
            thread::sleep(Duration::from_millis(2));
        }
        Ok(())
    }

    /// Has the resolver end, and waits a moment for that.
    ///
    /// # Errors
    /// The settings cannot be removed.
    pub fn stop(&self) -> io::Result<()> {
        files::remove(&self.0.path().join(SETTINGS_FILE))?;
        let began = Instant::now();
        while self.is_served() && began.elapsed() < STOP_TIMEOUT {
            thread::sleep(Duration::from_millis(20));
        }
        Ok(())
    }
}
