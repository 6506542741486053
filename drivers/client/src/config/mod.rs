//! Configuration of a client.

mod network;
mod sim;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use builtin::{ExecSettings, MockOptions, QemuSettings, RawExecSettings};
use docker::DockerSettings;
use docker::podman::PodmanSettings;
use executor::link::Program;
use fingerprint::gpu::GpuSettings;
use lifecycle::gc::GcOptions;
use model::{HostNetwork, HostVolume, PortRange, Reserved};
use plugin::PluginConfig;

pub use network::NetworkSettings;
pub use sim::SimNode;

use crate::{ConsulSettings, RetryPolicy, VaultSettings};

/// The configuration of a client.
#[derive(Clone, Debug)]
pub struct Config {
    /// Name of the node; the host's name when empty.
    pub name: String,
    /// Region of the servers.
    pub region: String,
    /// Datacenter.
    pub datacenter: String,
    /// Class that operators give; may be empty.
    pub class: String,
    /// Pool.
    pub pool: String,
    /// What operators say of the node.
    pub meta: BTreeMap<String, String>,
    /// Address of the agent's HTTP API, `host:port`.
    pub http_addr: String,
    /// Whether that API speaks TLS.
    pub tls_enabled: bool,
    /// Where the client keeps its state and the executors theirs; only root may read it.
    pub state_dir: PathBuf,
    /// Where the directories of allocations are.
    pub alloc_dir: PathBuf,
    /// Cgroup below which tasks get theirs, such as `nomad.slice`; `None` runs them without.
    pub cgroup_parent: Option<String>,
    /// Dynamic ports are taken from this range.
    pub dynamic_ports: PortRange,
    /// What is kept for the host.
    pub reserved: Reserved,
    /// CPU of the node in MHz, instead of the cores'.
    pub cpu_total_mhz: Option<u64>,
    /// Memory of the node in MiB, instead of the host's.
    pub memory_total_mb: Option<u64>,
    /// Disk of the node in MiB, instead of the file system's.
    pub disk_total_mb: Option<u64>,
    /// Disk that is free for allocations in MiB, instead of all of it.
    pub disk_free_mb: Option<u64>,
    /// The cores of the node, instead of all.
    pub cores: Option<Vec<u16>>,
    /// Most allocations at a time; 0 means no limit.
    pub max_allocs: u32,
    /// Directories that groups may mount.
    pub host_volumes: BTreeMap<String, HostVolume>,
    /// Where dynamic volumes are made.
    pub host_volumes_dir: PathBuf,
    /// Programs that make dynamic volumes.
    pub host_volume_plugin_dir: PathBuf,
    /// Device that tasks are reached by; `None` is the default route's.
    pub network_interface: Option<String>,
    /// Networks of the host that groups can ask for by name.
    pub host_networks: Vec<HostNetwork>,
    /// Speed of that device in Mbit/s, instead of what it says.
    pub network_mbits: Option<u32>,
    /// Which of its addresses comes first.
    pub address_family: Option<AddressFamily>,
    /// Networks of allocations.
    pub network: NetworkSettings,
    /// The Consul agent that is told of services; none without one.
    pub consul: Option<ConsulSettings>,
    /// The Vault that tasks log in to; none unless it is enabled.
    pub vault: Option<VaultSettings>,
    /// Programs that fetch secrets.
    pub secret_plugin_dir: PathBuf,
    /// The drivers.
    pub drivers: DriverSettings,
    /// Which of the [`FINGERPRINTS`](crate::FINGERPRINTS) are taken.
    pub fingerprints: NameFilter,
    /// GPUs of NVIDIA.
    pub nvidia: GpuSettings,
    /// GPUs of AMD.
    pub amd: GpuSettings,
    /// Longest kill timeout that a job may ask for.
    pub max_kill_timeout: Duration,
    /// The program that is an executor.
    pub executor: Program,
    /// How artifacts are fetched.
    pub artifacts: ArtifactSettings,
    /// How templates are rendered.
    pub templates: TemplateSettings,
    /// Finds an address of the host by a template of go-sockaddr, such as `{{ GetPrivateIP }}`.
    pub expand_address: fn(&str) -> Result<String, String>,
    /// Which directories of ended allocations are kept.
    pub gc: GcOptions,
    /// Has the servers forget the node's dynamic volumes once they forget the node.
    pub gc_volumes: bool,
    /// What the node is not there for.
    pub withheld: Withheld,
    /// Kills and removes at the start whatever an earlier agent left.
    pub sweep_on_start: bool,
    /// Removes everything when the client leaves.
    pub ephemeral: bool,
    /// Makes it a simulated node: no files, no processes, no fingerprint.
    pub sim: Option<SimNode>,
}

impl Config {
    /// A configuration with the documented defaults: `exec` and `java` where the host can, `raw_exec` off.
    #[must_use]
    pub fn new(state_dir: PathBuf, alloc_dir: PathBuf) -> Self {
        let host_volumes_dir = state_dir.join("host_volumes");
        let host_volume_plugin_dir = state_dir.join("host_volume_plugins");
        let secret_plugin_dir = state_dir.join("common_plugins/secrets");
        Self {
            name: String::new(),
            region: "global".to_owned(),
            datacenter: "dc1".to_owned(),
            class: String::new(),
            pool: "default".to_owned(),
            meta: BTreeMap::new(),
            http_addr: String::new(),
            tls_enabled: false,
            state_dir,
            alloc_dir,
            cgroup_parent: Some("nomad.slice".to_owned()),
            dynamic_ports: PortRange::default(),
            reserved: Reserved::default(),
            cpu_total_mhz: None,
            memory_total_mb: None,
            disk_total_mb: None,
            disk_free_mb: None,
            cores: None,
            max_allocs: 0,
            host_volumes: BTreeMap::new(),
            host_volumes_dir,
            host_volume_plugin_dir,
            network_interface: None,
            host_networks: Vec::new(),
            network_mbits: None,
            address_family: None,
            network: NetworkSettings::default(),
            consul: None,
            vault: None,
            secret_plugin_dir,
            drivers: DriverSettings::default(),
            fingerprints: NameFilter::default(),
            nvidia: GpuSettings::default(),
            amd: GpuSettings::default(),
            max_kill_timeout: Duration::from_secs(30),
            executor: Program::current(),
            artifacts: ArtifactSettings::default(),
            templates: TemplateSettings::default(),
            expand_address: |_| Err("this client looks up no addresses".to_owned()),
            gc: GcOptions::default(),
            gc_volumes: false,
            withheld: Withheld::default(),
            sweep_on_start: false,
            ephemeral: false,
            sim: None,
        }
    }

    /// The configuration of a simulated node.
    #[must_use]
    pub fn simulated(sim: SimNode) -> Self {
        Self { sim: Some(sim), cgroup_parent: None, ..Self::new(PathBuf::new(), PathBuf::new()) }
    }
}

/// What a node is not there for; by default, for everything.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Withheld {
    /// Nobody runs commands in its tasks.
    pub exec: bool,
    /// Groups whose services are registered with the servers go elsewhere.
    pub service_discovery: bool,
    /// While it is new: allocations, until an operator makes it eligible.
    pub allocations: bool,
}

/// A kind of addresses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AddressFamily {
    /// Such as 10.0.0.1.
    Ipv4,
    /// Such as fd00::1.
    Ipv6,
}

/// How artifacts are fetched.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ArtifactSettings {
    /// Budgets.
    pub limits: artifact::Limits,
    /// Who downloads when the agent is root.
    pub user: String,
    /// Leaves Landlock out.
    pub unconfined: bool,
    /// Further paths of the host that artifacts may read.
    pub extra_paths: Vec<PathBuf>,
    /// Variables of the agent that the downloading process gets, such as `HTTPS_PROXY`.
    pub environment: Vec<String>,
}

impl Default for ArtifactSettings {
    fn default() -> Self {
        Self {
            limits: artifact::Limits::default(),
            user: "nobody".to_owned(),
            unconfined: false,
            extra_paths: Vec::new(),
            environment: Vec::new(),
        }
    }
}

/// How templates are rendered.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TemplateSettings {
    /// Functions that no template may call.
    pub denied_functions: Vec<String>,
    /// Lets templates read any file of the host.
    pub open_files: bool,
    /// How long a change is given to settle: shortest and longest time, unless a template says otherwise.
    pub wait: (Duration, Duration),
    /// Bounds of what templates may say.
    pub wait_bounds: Option<(Duration, Duration)>,
    /// How long a query of Consul blocks.
    pub block_query_wait: Duration,
    /// How far behind its leader an answering Consul server may be; with 0 only the leader answers.
    pub max_stale: Duration,
    /// Retries of queries of Consul.
    pub consul_retry: RetryPolicy,
    /// Retries of requests to Vault.
    pub vault_retry: RetryPolicy,
    /// The life of a secret that states none.
    pub default_lease: Duration,
    /// Lets templates of tasks without a Consul token use the agent's.
    pub use_client_consul_token: bool,
}

impl Default for TemplateSettings {
    fn default() -> Self {
        Self {
            denied_functions: ["executeTemplate", "plugin", "writeToFile"].map(str::to_owned).to_vec(),
            open_files: false,
            wait: (Duration::from_secs(5), Duration::from_mins(4)),
            wait_bounds: None,
            block_query_wait: Duration::from_mins(5),
            max_stale: Duration::from_hours(87_600),
            consul_retry: RetryPolicy::default(),
            vault_retry: RetryPolicy::default(),
            default_lease: Duration::from_mins(5),
            use_client_consul_token: false,
        }
    }
}

/// Which drivers there are.
#[derive(Clone, Debug)]
pub struct DriverSettings {
    /// `exec`; `None` switches it off.
    pub exec: Option<ExecSettings>,
    /// `java`, which runs in the world of `exec`; `None` switches it off.
    pub java: Option<ExecSettings>,
    /// `docker`, where a daemon answers; `None` switches it off.
    pub docker: Option<DockerSettings>,
    /// `podman`, where its service answers; `None` switches it off.
    pub podman: Option<PodmanSettings>,
    /// Driver and device plugins that are separate programs.
    pub external: Vec<PluginConfig>,
    /// The drivers that may be used. Plugins reveal their names only when they run.
    pub filter: NameFilter,
    /// `qemu`, where it is installed; `None` switches it off.
    pub qemu: Option<QemuSettings>,
    /// What of the host is in the root of an isolated task, host path to path in the root; empty is the default.
    pub chroot_env: BTreeMap<String, String>,
    /// Variables of the agent that no task gets to see, besides those that usually hold secrets.
    pub denied_environment: Vec<String>,
    /// Users that no isolated task runs as.
    pub denied_users: Vec<String>,
    /// `raw_exec`; `None` switches it off.
    pub raw_exec: Option<RawExecSettings>,
    /// `mock_driver`; `None` leaves it out.
    pub mock: Option<MockOptions>,
    /// What is configured and left out, by name, with the reason: the node says it, and goes on without.
    pub left_out: BTreeMap<String, String>,
}

/// An allowlist and a denylist, of drivers or of fingerprints.
#[derive(Clone, Debug, Default)]
pub struct NameFilter {
    /// `None` allows all.
    pub allowed: Option<Vec<String>>,
    /// Wins over `allowed`.
    pub denied: Vec<String>,
}

impl NameFilter {
    /// Whether a name passes both lists.
    #[must_use]
    pub fn allows(&self, name: &str) -> bool {
        let listed = |names: &Vec<String>| names.iter().any(|listed| listed == name);
        !listed(&self.denied) && self.allowed.as_ref().is_none_or(listed)
    }
}

impl Default for DriverSettings {
    fn default() -> Self {
        Self {
            exec: Some(ExecSettings::default()),
            java: Some(ExecSettings::default()),
            docker: Some(DockerSettings::default()),
            podman: Some(PodmanSettings::default()),
            external: Vec::new(),
            filter: NameFilter::default(),
            qemu: Some(QemuSettings::default()),
            chroot_env: BTreeMap::new(),
            denied_environment: Vec::new(),
            denied_users: vec!["root".to_owned()],
            raw_exec: None,
            mock: None,
            left_out: BTreeMap::new(),
        }
    }
}
