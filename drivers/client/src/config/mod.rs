//! The configuration of a client, and the table of its drivers.
//!
//! Must never do: read a configuration file; know a job.

mod dev_networks;
pub(crate) mod driver_table;
mod drivers;
mod fingerprints;
mod network;
mod node;
mod resources;
mod shared_host;
mod sim;
mod start_gate;
mod volumes;

use std::path::PathBuf;
use std::time::Duration;

pub use dev_networks::DevNetworks;
pub(crate) use dev_networks::Presence;
pub use drivers::DriverSettings;
use executor::link::Program;
pub use fingerprints::FINGERPRINTS;
use integrations::{ConsulSettings, RetryPolicy, VaultSettings};
use model::ClientGcOptions;
pub use network::{DnsSettings, NetworkSettings};
pub use node::NodeSettings;
pub use resources::{AddressFamily, DeviceSettings, ResourceSettings, parse_network};
pub use shared_host::SharedHost;
pub use sim::{SimGpus, SimMachine, SimNode};
pub use start_gate::StartGate;
pub use volumes::VolumeSettings;

use crate::disk_store::DiskStore;

/// The configuration of a client.
#[derive(Clone, Debug)]
pub struct Config {
    /// Name, place and address of the node.
    pub node: NodeSettings,
    /// Region of the servers.
    pub region: String,
    /// The directory for the state of the client and its executors; only root may read it.
    pub state_dir: PathBuf,
    /// The parent of the allocation directories.
    pub alloc_dir: PathBuf,
    /// Cgroup below which tasks get theirs, such as `nomad.slice`; `None` runs them without.
    pub cgroup_parent: Option<String>,
    /// CPU, memory, disk and addresses that the node offers.
    pub resources: ResourceSettings,
    /// GPUs.
    pub devices: DeviceSettings,
    /// Host volumes.
    pub volumes: VolumeSettings,
    /// Networks of allocations.
    pub network: NetworkSettings,
    /// The DNS server for tasks.
    pub dns: DnsSettings,
    /// The Consul agent that is told of services; none without one.
    pub consul: Option<ConsulSettings>,
    /// The Vault that tasks log in to; none unless it is enabled.
    pub vault: Option<VaultSettings>,
    /// Programs that fetch secrets.
    pub secret_plugin_dir: PathBuf,
    /// The drivers.
    pub drivers: DriverSettings,
    /// The filter that selects among the [`FINGERPRINTS`].
    pub fingerprints: NameFilter,
    /// Longest kill timeout that a job may ask for.
    pub max_kill_timeout: Duration,
    /// The program that is an executor.
    pub executor: Program,
    /// The settings for fetching artifacts.
    pub artifacts: ArtifactSettings,
    /// The settings for rendering templates.
    pub templates: TemplateSettings,
    /// Finds an address of the host by a template of go-sockaddr, such as `{{ GetPrivateIP }}`.
    pub expand_address: fn(&str) -> Result<String, String>,
    /// The limits on keeping the directories of ended allocations.
    pub gc: ClientGcOptions,
    /// The functions that the node does not offer.
    pub withheld: Withheld,
    /// Kills and removes at the start whatever an earlier agent left.
    pub sweep_on_start: bool,
    /// Removes everything when the client leaves.
    pub ephemeral: bool,
    /// Repeats the check of a starting task as soon as its port opens, instead of after the interval.
    pub eager_checks: bool,
    /// Set if other clients run in this process.
    pub shared_host: Option<SharedHost>,
    /// Set in a dev cluster, which starts jobs in the order of their files.
    pub start_gate: Option<StartGate>,
    /// Set in a dev cluster, whose clients share their sticky disks.
    pub disks: Option<DiskStore>,
    /// Set in a dev cluster. Containers use these networks if the client cannot make a bridge.
    pub dev_networks: Option<DevNetworks>,
    /// Makes it a simulated node: no files, no processes, no fingerprint.
    pub sim: Option<SimNode>,
}

impl Config {
    /// A configuration with the documented defaults: `exec` and `java` where the host can, `raw_exec` off.
    #[must_use]
    pub fn new(state_dir: PathBuf, alloc_dir: PathBuf) -> Self {
        let volumes = VolumeSettings::below(&state_dir);
        let secret_plugin_dir = state_dir.join("common_plugins/secrets");
        Self {
            node: NodeSettings::default(),
            region: "global".to_owned(),
            state_dir,
            alloc_dir,
            cgroup_parent: Some("nomad.slice".to_owned()),
            resources: ResourceSettings::default(),
            devices: DeviceSettings::default(),
            volumes,
            network: NetworkSettings::default(),
            dns: DnsSettings { enabled: Some(false), forwarders: Vec::new() },
            consul: None,
            vault: None,
            secret_plugin_dir,
            drivers: DriverSettings::default(),
            fingerprints: NameFilter::default(),
            max_kill_timeout: Duration::from_secs(30),
            executor: Program::current(),
            artifacts: ArtifactSettings::default(),
            templates: TemplateSettings::default(),
            expand_address: |_| Err("this client looks up no addresses".to_owned()),
            gc: ClientGcOptions::default(),
            withheld: Withheld::default(),
            sweep_on_start: false,
            ephemeral: false,
            eager_checks: false,
            shared_host: None,
            start_gate: None,
            disks: None,
            dev_networks: None,
            sim: None,
        }
    }

    /// The configuration of a simulated node.
    #[must_use]
    pub fn simulated(sim: SimNode) -> Self {
        Self { sim: Some(sim), cgroup_parent: None, ..Self::new(PathBuf::new(), PathBuf::new()) }
    }
}

/// The functions that a node does not offer; by default it offers all.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Withheld {
    /// Nobody runs commands in its tasks.
    pub exec: bool,
    /// Groups whose services are registered with the servers go elsewhere.
    pub service_discovery: bool,
    /// While it is new: allocations, until an operator makes it eligible.
    pub allocations: bool,
}

/// The settings for fetching artifacts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ArtifactSettings {
    /// Budgets.
    pub limits: artifact::Limits,
    /// The user that downloads run as when the agent is root.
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

/// The settings for rendering templates.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TemplateSettings {
    /// Functions that no template may call.
    pub denied_functions: Vec<String>,
    /// Lets templates read any file of the host.
    pub open_files: bool,
    /// The minimum and maximum time for a change to settle, unless a template sets its own.
    pub wait: (Duration, Duration),
    /// Bounds of what templates may say.
    pub wait_bounds: Option<(Duration, Duration)>,
    /// The wait time of a blocking Consul query.
    pub block_query_wait: Duration,
    /// The maximum lag of an answering Consul server behind its leader; with 0 only the leader answers.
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
