//! One task as the client gives it to a driver: everything is resolved, nothing is interpolated any more.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::path::PathBuf;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::signal::Signal;

/// The `config` block of a task.
pub type ConfigMap = driver_config::ConfigMap;

/// Names one task of one allocation.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct TaskId {
    /// Id of the allocation.
    pub alloc: String,
    /// Name of the task in its group.
    pub task: String,
}

impl fmt::Display for TaskId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.alloc, self.task)
    }
}

/// A task to start.
#[derive(Clone, Debug, PartialEq)]
pub struct TaskConfig {
    /// The id of the task.
    pub id: TaskId,
    /// The driver's own block.
    pub config: ConfigMap,
    /// The whole environment.
    pub env: BTreeMap<String, String>,
    /// User to run as; `None` leaves it to the driver.
    pub user: Option<String>,
    /// Its resource limits.
    pub resources: Resources,
    /// Its directories.
    pub dirs: TaskDirs,
    /// The destination of its output.
    pub logs: LogConfig,
    /// Its stop signal; `None` leaves the choice to the driver.
    pub kill_signal: Option<Signal>,
    /// The time that it has to end when the host shuts down; a request to stop it names its own.
    pub kill_timeout: Duration,
    /// The ports of its allocation.
    pub ports: Vec<TaskPort>,
    /// Identifying labels, for drivers that label what they run: `job_name`, `task_group_name`, `node_id` …
    pub labels: BTreeMap<String, String>,
    /// Cgroup below which the driver makes one for the task, relative to the hierarchies; `None` makes none.
    pub cgroup_parent: Option<String>,
    /// Volumes of the host that it sees. Only for drivers whose tasks have a root of their own.
    pub mounts: Vec<Mount>,
    /// Files below `/dev` of the host that lead to devices of its own. Drivers whose tasks see all of the host need not
    /// look at them.
    pub devices: Vec<Device>,
    /// The network that it joins; `None` is the host's as it is.
    pub network: Option<TaskNetwork>,
    /// False if a pull of its image could be led into an isolated namespace.
    pub may_pull: bool,
}

/// The network of an allocation, as its tasks join it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TaskNetwork {
    /// Path of its namespace; `None` is the host's.
    pub namespace: Option<PathBuf>,
    /// Host name; `None` keeps the one that there is.
    pub hostname: Option<String>,
    /// File that stands in the place of `/etc/hosts`.
    pub hosts: Option<PathBuf>,
    /// File that stands in the place of `/etc/resolv.conf`.
    pub resolv_conf: Option<PathBuf>,
    /// Whether that file comes from the group's `dns` block, which also applies to a task in another network.
    pub has_dns_block: bool,
    /// The allocation's address in it.
    pub address: Option<std::net::IpAddr>,
    /// The client's DNS server, for a container that has a network of its engine and no DNS settings.
    pub resolver: Option<std::net::IpAddr>,
    /// Set for a container of a dev cluster without root.
    pub dev: Option<DevEndpoint>,
}

/// A container's place in the Docker network of a dev cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DevEndpoint {
    /// The name of the network.
    pub network: String,
    /// Whether it shares the pause container of its group, which then has its ports and names.
    pub is_shared: bool,
    /// The services whose names resolve to it.
    pub services: BTreeSet<String>,
    /// The address at which it reaches the host.
    pub host: std::net::Ipv4Addr,
    /// The services whose names resolve to the host.
    pub host_services: BTreeSet<String>,
    /// The `dns` block of its group.
    pub dns: GroupDns,
}

/// The settings of a `dns` block, for a container engine whose own DNS server stays in front.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct GroupDns {
    /// The servers for all other names.
    pub servers: Vec<String>,
    /// Search domains.
    pub searches: Vec<String>,
    /// Options of the resolver.
    pub options: Vec<String>,
}

impl TaskNetwork {
    /// Whether all tasks of the allocation are in one network of their own.
    #[must_use]
    pub fn is_shared(&self) -> bool {
        self.namespace.is_some() || self.dev.as_ref().is_some_and(|endpoint| endpoint.is_shared)
    }

    /// Returns the host name of an allocation's containers if their job sets none. It has the form of a container's short id.
    #[must_use]
    pub fn default_hostname(alloc: &str) -> String {
        alloc.chars().filter(char::is_ascii_alphanumeric).take(12).collect()
    }
}

/// A device file of the host in a task.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Device {
    /// Its path on the host.
    pub host_path: String,
    /// Its path in the task.
    pub task_path: String,
    /// The task's access to it: letters of `rwm`.
    pub permissions: String,
}

impl Device {
    /// Returns a device with full access and the same path on both sides.
    #[must_use]
    pub fn at(path: &str) -> Self {
        Self { host_path: path.to_owned(), task_path: path.to_owned(), permissions: "rwm".to_owned() }
    }
}

/// A volume of the host in a task.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mount {
    /// Directory or file of the host.
    pub source: PathBuf,
    /// Absolute path in the task.
    pub target: String,
    /// Whether the task may only read it.
    pub read_only: bool,
    /// Whether what is mounted below it later is seen on the other side.
    pub propagation: Propagation,
    /// `z`, `Z` or empty: how SELinux is to label it.
    pub selinux_label: String,
}

/// The propagation of later mounts below a volume.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Propagation {
    /// Only where they are made.
    #[default]
    Private,
    /// Those of the host also in the task.
    HostToTask,
    /// On both sides.
    Bidirectional,
}

/// A port that an allocation has on the host.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TaskPort {
    /// Label in the job.
    pub label: String,
    /// Address on the host.
    pub host_ip: String,
    /// Port on the host.
    pub value: u16,
    /// Port inside; 0 means the same.
    pub to: u16,
}

/// The resource limits of a task.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Resources {
    /// CPU in MHz.
    pub cpu_mhz: u64,
    /// Cores reserved for this task alone, as a list (`0-2,5`).
    pub cores: Option<String>,
    /// MHz of one core of this node, for hard limits; 0 when it is not known.
    pub core_mhz: u64,
    /// Memory in MiB.
    pub memory_mb: u64,
    /// Memory that it may grow to, in MiB.
    pub memory_max_mb: Option<u64>,
    /// Whether it has been assigned cards of NVIDIA.
    pub has_nvidia_gpus: bool,
}

/// The cores for tasks that have none of their own, in the kernel's notation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SharedCores {
    /// The host cannot confine tasks to cores.
    Unknown,
    /// No task has reserved any.
    All(String),
    /// Those that no task has reserved.
    Rest(String),
}

impl SharedCores {
    /// Returns the cores to set for a task. One that never was confined need not be given all.
    #[must_use]
    pub fn to_set(&self, is_confined: bool) -> Option<&str> {
        match self {
            Self::Unknown => None,
            Self::All(cores) => is_confined.then_some(cores),
            Self::Rest(cores) => Some(cores),
        }
    }
}

/// Directories of a task. They exist.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TaskDirs {
    /// Directory of the allocation.
    pub alloc: PathBuf,
    /// Shared by the tasks of the allocation.
    pub shared: PathBuf,
    /// The task's own directory: its working directory unless the driver says otherwise.
    pub task: PathBuf,
    /// `local` in it.
    pub local: PathBuf,
    /// `secrets` in it.
    pub secrets: PathBuf,
}

/// The log files of a task: `<dir>/<task>.stdout.<n>` and `<dir>/<task>.stderr.<n>`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogConfig {
    /// Whether output is thrown away.
    pub disabled: bool,
    /// Directory of the files.
    pub dir: PathBuf,
    /// Files kept per stream.
    pub max_files: u32,
    /// Size of one file, in MiB.
    pub max_file_size_mb: u32,
}

impl LogConfig {
    /// Returns the size of one file in bytes.
    #[must_use]
    pub fn max_bytes(&self) -> u64 {
        u64::from(self.max_file_size_mb.max(1)) << 20
    }
}
