//! The settings of an agent, with their defaults.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use client::{ArtifactSettings, TemplateSettings};
use ipnet::IpNet;
use model::{AutopilotConfig, ClientGcOptions, Enforcement, IntroductionRules};
use primitives::{Nanos, Secret};

use super::{
    AuditSection, ConsulSection, JoinSection, LogSection, NetworkSection, ServerLimits, TelemetrySection,
    UiSection, VaultSection, WrittenKeys,
};

/// The settings of an agent.
#[derive(Debug, Clone, PartialEq)]
pub struct AgentConfig {
    /// Region it belongs to.
    pub region: String,
    /// Datacenter it belongs to.
    pub datacenter: String,
    /// Name; the host's name when empty.
    pub name: String,
    /// The directory for all its data.
    pub data_dir: Option<PathBuf>,
    /// Address that listeners bind; empty means every address, and loopback where no other agent is meant to come.
    pub bind_addr: String,
    /// `TRACE`, `DEBUG`, `INFO`, `WARN`, `ERROR` or `OFF`.
    pub log_level: String,
    /// Writes logs as JSON.
    pub log_json: bool,
    /// Additional destinations of the log.
    pub log: LogSection,
    /// The audit log of requests.
    pub audit: AuditSection,
    /// The Consul agent that is told of services; none without the block.
    pub consul: Option<ConsulSection>,
    /// The Vault that tasks log in to.
    pub vault: VaultSection,
    /// The selection of metrics to publish.
    pub telemetry: TelemetrySection,
    /// Settings for clients that have their own web interface.
    pub ui: UiSection,
    /// Lets anybody look into the process and its host.
    pub enable_debug: bool,
    /// Headers put on every answer of the API.
    pub http_api_response_headers: BTreeMap<String, String>,
    /// Files that were read, in order.
    pub files: Vec<PathBuf>,
    /// Those of them that hold secrets and that every user of the host can read.
    pub open_files: Vec<PathBuf>,
    /// The keys that the files set.
    pub written: WrittenKeys,
    /// Notes on settings that were given but have no effect, with the reason.
    pub notes: Vec<String>,
    /// Ports.
    pub ports: PortsSection,
    /// Addresses that others are told, by `http` and `rpc`.
    pub advertise: BTreeMap<String, String>,
    /// Addresses that listeners bind, by `http` and `rpc`.
    pub addresses: BTreeMap<String, String>,
    /// The server part.
    pub server: ServerSection,
    /// The client part.
    pub client: ClientSection,
    /// Certificates.
    pub tls: TlsSection,
    /// Access control.
    pub acl: AclSection,
    /// Settings of drivers by name.
    pub plugins: BTreeMap<String, serde_json::Value>,
    /// Arguments of external plugins.
    pub plugin_args: BTreeMap<String, Vec<String>>,
    /// Directory of external plugins; `<data_dir>/plugins` without one.
    pub plugin_dir: Option<PathBuf>,
    /// Connections of one address to the HTTP API; 0 for no cap.
    pub http_max_conns_per_client: usize,
    /// Connections of one address to the port for agents; 0 for no cap.
    pub rpc_max_conns_per_client: usize,
    /// The only way in which it dials other agents; `None` for UDP, with TCP as the fallback.
    pub rpc_transport: Option<wire::Carrier>,
    /// The time limit for a TLS handshake of the HTTP API.
    pub https_handshake_timeout: Nanos,
    /// The time limit for a handshake on the port for agents.
    pub rpc_handshake_timeout: Nanos,
    /// The autopilot settings with which a new cluster's servers start.
    pub autopilot: AutopilotConfig,
    /// Leaves the cluster on an interrupt.
    pub leave_on_interrupt: bool,
    /// Leaves the cluster when told to terminate.
    pub leave_on_terminate: bool,
    /// Whether tasks end with the agent, and nothing of it stays: it is one for trying things out.
    pub ephemeral: bool,
    /// Whether it is an agent of `dev` or `agent -dev`, where DNS and the mesh need no setting.
    pub is_dev: bool,
}

impl Default for AgentConfig {
    fn default() -> Self {
        Self {
            region: "global".to_owned(),
            datacenter: "dc1".to_owned(),
            name: String::new(),
            data_dir: None,
            bind_addr: String::new(),
            log_level: "INFO".to_owned(),
            log_json: false,
            log: LogSection::default(),
            audit: AuditSection::default(),
            consul: None,
            vault: VaultSection::default(),
            telemetry: TelemetrySection::default(),
            ui: UiSection::default(),
            enable_debug: false,
            http_api_response_headers: BTreeMap::new(),
            files: Vec::new(),
            open_files: Vec::new(),
            written: WrittenKeys::default(),
            notes: Vec::new(),
            ports: PortsSection::default(),
            advertise: BTreeMap::new(),
            addresses: BTreeMap::new(),
            server: ServerSection::default(),
            client: ClientSection::default(),
            tls: TlsSection::default(),
            acl: AclSection::default(),
            plugins: BTreeMap::new(),
            plugin_args: BTreeMap::new(),
            plugin_dir: None,
            http_max_conns_per_client: 100,
            rpc_max_conns_per_client: 100,
            rpc_transport: None,
            https_handshake_timeout: Nanos::from_secs(5),
            rpc_handshake_timeout: Nanos::from_secs(5),
            autopilot: AutopilotConfig::default(),
            leave_on_interrupt: false,
            leave_on_terminate: false,
            ephemeral: false,
            is_dev: false,
        }
    }
}

/// Ports; 0 takes a free one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PortsSection {
    /// The HTTP API, over TCP.
    pub http: u16,
    /// Everything else, over QUIC.
    pub rpc: u16,
    /// Nomad's gossip port. A server also accepts agents there; a join address with this port is contacted at the `rpc` port.
    pub serf: u16,
}

impl Default for PortsSection {
    fn default() -> Self {
        Self { http: 4646, rpc: 4647, serf: 4648 }
    }
}

/// The server part of an agent.
#[derive(Debug, Clone, PartialEq)]
pub struct ServerSection {
    /// Whether the agent is a server.
    pub enabled: bool,
    /// Servers that found the cluster together.
    pub bootstrap_expect: usize,
    /// Other servers.
    pub join: JoinSection,
    /// Region that decides about namespaces and node pools; the own one when empty.
    pub authoritative_region: String,
    /// The ID of a rebuilt authoritative region that may replace the copies here.
    pub authoritative_cluster_id: String,
    /// Key that gossip is sealed with, in base64; none when empty.
    pub encrypt: String,
    /// The time that a silent node has to come back before its allocations are replaced.
    pub heartbeat_grace: Nanos,
    /// Silence after which a node is noticed, and on top of which the grace comes; 0 means the default.
    pub min_heartbeat_ttl: Nanos,
    /// The time that a new leader waits for a node's first heartbeat; 0 means five minutes, or the grace if that is longer.
    pub failover_heartbeat_ttl: Nanos,
    /// Evaluations scheduled at a time; 0 means one for each core.
    pub num_schedulers: usize,
    /// Stretches heartbeats and elections of the servers, for slow networks; 1 to 10.
    pub raft_multiplier: u32,
    /// Entries of the log between two snapshots; 0 means the default.
    pub raft_snapshot_threshold: u64,
    /// Entries behind a snapshot that stay in the log; 0 means the default.
    pub raft_trailing_logs: u64,
    /// URL under which others find the keys that check identities of tasks; empty publishes none.
    pub oidc_issuer: String,
    /// The rules for introducing new clients.
    pub introductions: IntroductionRules,
    /// The directory for the server's log; `<data_dir>/server` by default.
    pub data_dir: Option<PathBuf>,
    /// Its retention times and limits.
    pub limits: ServerLimits,
}

impl Default for ServerSection {
    fn default() -> Self {
        Self {
            enabled: false,
            bootstrap_expect: 0,
            join: JoinSection::default(),
            authoritative_region: String::new(),
            authoritative_cluster_id: String::new(),
            encrypt: String::new(),
            heartbeat_grace: Nanos::from_secs(10),
            min_heartbeat_ttl: Nanos::ZERO,
            failover_heartbeat_ttl: Nanos::ZERO,
            num_schedulers: 0,
            raft_multiplier: 1,
            raft_snapshot_threshold: 0,
            raft_trailing_logs: 0,
            oidc_issuer: String::new(),
            introductions: IntroductionRules::default(),
            data_dir: None,
            limits: ServerLimits::default(),
        }
    }
}

/// The client part of an agent.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct ClientSection {
    /// Whether the agent is a client.
    pub enabled: bool,
    /// Addresses of servers, beside those of `join`.
    pub servers: Vec<String>,
    /// More servers, and how patiently they are tried.
    pub join: JoinSection,
    /// Token by which an operator introduces the client to them; may be empty.
    pub introduction: Secret,
    /// Class that operators give.
    pub node_class: String,
    /// Pool; `default` when empty.
    pub node_pool: String,
    /// Metadata.
    pub meta: BTreeMap<String, String>,
    /// Interface whose address tasks get; that of the default route when empty.
    pub network_interface: String,
    /// The address family of the interface that tasks get first, `ipv4` or `ipv6`; empty keeps the host's order.
    pub preferred_address_family: String,
    /// Speed of the interface in Mbit/s instead of what was found; 0 means what was found.
    pub network_speed: u32,
    /// CPU in MHz instead of what was found; 0 means what was found.
    pub cpu_total_compute: u32,
    /// Memory in MB instead of what was found; 0 means what was found.
    pub memory_total_mb: u64,
    /// Lowest dynamic port; 0 means 20000.
    pub min_dynamic_port: u16,
    /// Highest dynamic port; 0 means 32000.
    pub max_dynamic_port: u16,
    /// Kept for the host.
    pub reserved: ReservedSection,
    /// Directories that groups may mount, by name.
    pub host_volumes: BTreeMap<String, HostVolumeSection>,
    /// The directory for dynamic volumes; `<data_dir>/host_volumes` by default.
    pub host_volumes_dir: Option<PathBuf>,
    /// Plugins that make dynamic volumes; `<data_dir>/host_volume_plugins` without one.
    pub host_volume_plugin_dir: Option<PathBuf>,
    /// Has the plugins that fetch secrets in `secrets`; `<data_dir>/common_plugins` without one.
    pub common_plugin_dir: Option<PathBuf>,
    /// Networks of the host that groups can ask for, by name.
    pub host_networks: BTreeMap<String, HostNetworkSection>,
    /// Networks of allocations.
    pub network: NetworkSection,
    /// The directory for allocations; `<data_dir>/alloc` by default.
    pub alloc_dir: Option<PathBuf>,
    /// The directory for the client's state; `<data_dir>/client` by default.
    pub state_dir: Option<PathBuf>,
    /// Parent of all control groups; `nomad` when empty.
    pub cgroup_parent: String,
    /// The host paths that appear in the root of an isolated task, each mapped to its path there; empty means the default.
    pub chroot_env: BTreeMap<String, String>,
    /// Settings for fetching artifacts.
    pub artifact: ArtifactSettings,
    /// Settings for rendering templates.
    pub template: TemplateSettings,
    /// Rules by name that have no block of their own.
    pub options: BTreeMap<String, String>,
    /// Disk in MB instead of what was found; 0 means what was found.
    pub disk_total_mb: u64,
    /// Disk in MB that is free for allocations, instead of all; 0 means all.
    pub disk_free_mb: u64,
    /// Cores that tasks may have to themselves, such as `0-3,8`; all when empty.
    pub reservable_cores: String,
    /// Longest kill timeout that a job may ask for.
    pub max_kill_timeout: Option<Nanos>,
    /// Most allocations at a time; 0 for no limit.
    pub node_max_allocs: u32,
    /// The limits on keeping the directories of ended allocations.
    pub gc: ClientGcOptions,
    /// Dynamic volumes of this node are forgotten with it.
    pub gc_volumes_on_node_gc: bool,
    /// Nobody runs commands in tasks of this node.
    pub disable_remote_exec: bool,
    /// Groups whose services are registered with the servers go elsewhere.
    pub no_service_discovery: bool,
    /// A new node takes allocations only once an operator says so.
    pub default_ineligible: bool,
    /// The drain that moves allocations away before the agent leaves; without one they are just stopped.
    pub drain_on_shutdown: Option<DrainSection>,
}

impl ClientSection {
    /// Addresses of all servers that the client may talk to.
    #[must_use]
    pub fn all_servers(&self) -> Vec<String> {
        let listed = self.servers.iter().filter(|entry| crate::join_section::is_address(entry));
        listed.chain(self.join.addresses()).cloned().collect()
    }
}

/// The drain that moves allocations away before an agent leaves.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct DrainSection {
    /// Time allowed; what is left then is stopped.
    pub deadline: Nanos,
    /// Stops everything at once.
    pub force: bool,
    /// System jobs run until the end.
    pub ignore_system_jobs: bool,
}

impl Default for DrainSection {
    fn default() -> Self {
        Self { deadline: Nanos::from_mins(60), force: false, ignore_system_jobs: false }
    }
}

/// The resources of a node that are reserved for the host.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct ReservedSection {
    /// CPU in MHz.
    pub cpu: u32,
    /// Memory in MB.
    pub memory: u64,
    /// Disk in MB.
    pub disk: u64,
    /// Cores that no task gets, such as `0,2-3`.
    pub cores: String,
    /// Ports and ranges, such as `22,80,8500-8600`.
    pub reserved_ports: String,
}

/// A network of the host that groups can ask for.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct HostNetworkSection {
    /// Its addresses, such as `10.0.0.0/8`; all when empty.
    pub cidr: String,
    /// Its device; any when empty.
    pub interface: String,
    /// Ports and ranges that groups do not get.
    pub reserved_ports: String,
}

/// A directory that groups may mount.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct HostVolumeSection {
    /// Path on the host.
    pub path: String,
    /// Whether it may only be read.
    pub read_only: bool,
}

/// Certificates of an agent.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct TlsSection {
    /// The HTTP API over TCP speaks TLS.
    pub http: bool,
    /// Servers and clients use these certificates among themselves.
    pub rpc: bool,
    /// Certificates of the authorities, PEM.
    pub ca_file: String,
    /// Certificate of the agent, PEM.
    pub cert_file: String,
    /// Its key, PEM.
    pub key_file: String,
    /// Only certificates of servers may act as servers; always so here.
    pub verify_server_hostname: bool,
    /// Oldest version of TLS that the HTTP API speaks; `tls12` when empty.
    pub min_version: String,
    /// The HTTP API asks for a client certificate.
    pub verify_https_client: bool,
    /// There are no certificates, and anybody may join: for networks that only friends can reach.
    pub insecure: bool,
    /// Key of the authority, PEM, if this server may sign certificates of new hosts.
    pub ca_key_file: String,
    /// Networks from which hosts get a certificate like those of private networks, if the agent has no `ca_file`.
    pub admit: Vec<IpNet>,
    /// Files with the authorities of other regions, PEM, each of which is trusted for its region.
    pub regions: BTreeMap<String, String>,
}

/// Whether tokens are asked for, and how long they are valid.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AclSection {
    /// Whether tokens are asked for.
    pub enabled: bool,
    /// The time for which a client agent caches a resolved token.
    pub token_ttl: Nanos,
    /// The time for which it caches policies.
    pub policy_ttl: Nanos,
    /// The time for which it caches the policies of a role.
    pub role_ttl: Nanos,
    /// Management token of the authoritative region, with which its namespaces and node pools are read.
    pub replication_token: Secret,
    /// Shortest time that a token may be valid, if it ends.
    pub token_min_expiration_ttl: Nanos,
    /// Longest time that a token may be valid, if it ends.
    pub token_max_expiration_ttl: Nanos,
}

impl Default for AclSection {
    fn default() -> Self {
        let half_a_minute = Nanos::from_secs(30);
        Self {
            enabled: false,
            token_ttl: half_a_minute,
            policy_ttl: half_a_minute,
            role_ttl: half_a_minute,
            replication_token: Secret::default(),
            token_min_expiration_ttl: Nanos::from_mins(1),
            token_max_expiration_ttl: Nanos::from_mins(24 * 60),
        }
    }
}

impl AgentConfig {
    /// The settings of a server and a client for trying things out, which keep everything in `dir`.
    #[must_use]
    pub fn dev(dir: &Path) -> Self {
        let mut config = Self { data_dir: Some(dir.to_owned()), enable_debug: true, ..Self::default() };
        config.is_dev = true;
        config.bind_addr = "127.0.0.1".to_owned();
        config.log_level = "DEBUG".to_owned();
        (config.server.enabled, config.server.bootstrap_expect) = (true, 1);
        config.client.enabled = true;
        config.client.network_interface = os::host::LOOPBACK.to_owned();
        (config.client.gc.disk_percent, config.client.gc.inode_percent) = (99, 99);
        (config.leave_on_interrupt, config.leave_on_terminate, config.ephemeral) = (true, true, true);
        config.server.introductions.enforcement = Enforcement::None;
        config.telemetry.prometheus_metrics = true;
        config.telemetry.publish_allocation_metrics = true;
        config.telemetry.publish_node_metrics = true;
        config.plugins.insert("raw_exec".to_owned(), serde_json::json!({ "enabled": true }));
        config.plugins.insert("mock_driver".to_owned(), serde_json::json!({}));
        config
    }

    /// Whether the configuration names certificates.
    #[must_use]
    pub fn has_certificates(&self) -> bool {
        !self.tls.ca_file.is_empty() && !self.tls.cert_file.is_empty() && !self.tls.key_file.is_empty()
    }

    /// Address that listeners bind unless `addresses` says otherwise.
    #[must_use]
    pub fn bind_address(&self) -> &str {
        if self.bind_addr.is_empty() { "0.0.0.0" } else { &self.bind_addr }
    }
}
