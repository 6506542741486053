//! `agent`: its flags, and the configuration that they lead to.

use std::path::PathBuf;

use agent_config::{AgentConfig, ConfigError, load};
use frontend::Environment;

use super::consul::ConsulFlags;
use super::ignored_flags::IgnoredFlags;
use super::overlay;
use super::vault::VaultFlags;

/// Run an agent: a server, a client, or both
///
/// Configuration files are HCL or JSON; the files of a directory are read in order of their names. Flags override
/// files. Without a tls block, agents on private networks may join: see 'nomadctl help production'. The exit code is 0
/// after a graceful leave and 1 otherwise.
#[derive(clap::Args, Clone, Debug)]
#[group(id = frontend::WITHOUT_JSON)]
pub(crate) struct AgentArgs {
    /// Configuration file or folder; may be repeated
    #[arg(long, value_name = "path")]
    config: Vec<PathBuf>,

    /// Run a server and a client for development: on loopback, with raw_exec enabled, and with no state kept after
    /// Ctrl-C
    #[arg(long)]
    dev: bool,

    /// Stop the tasks of a stopped agent if the host is shutting down, and exit. For the unit nomad-tasks
    #[arg(long, hide = true)]
    pub(super) halt_tasks: bool,

    /// Run as a server
    #[arg(long)]
    server: bool,

    /// Run as a client
    #[arg(long)]
    client: bool,

    /// Address to listen on
    #[arg(long, value_name = "address")]
    bind: Option<String>,

    /// Region of the agent
    #[arg(long, value_name = "name")]
    region: Option<String>,

    /// Datacenter of the agent
    #[arg(long, value_name = "name")]
    dc: Option<String>,

    /// Name of the agent
    #[arg(long, value_name = "name")]
    node: Option<String>,

    /// Directory for the agent's state and data
    #[arg(long, value_name = "dir")]
    data_dir: Option<PathBuf>,

    /// Directory of driver and device plugins
    #[arg(long, value_name = "dir")]
    plugin_dir: Option<PathBuf>,

    /// Number of servers to wait for before starting a new cluster
    #[arg(long, value_name = "count")]
    bootstrap_expect: Option<usize>,

    /// Address of another server to join; may be repeated
    #[arg(long, value_name = "address")]
    retry_join: Vec<String>,

    /// The same as -retry-join
    #[arg(long, value_name = "address")]
    join: Vec<String>,

    /// Rejoin the cluster after having left it; accepted for compatibility, as agents always do
    #[arg(long)]
    rejoin: bool,

    /// Maximum number of attempts to join; 0 means no limit
    #[arg(long, value_name = "count")]
    retry_max: Option<u32>,

    /// Gossip encryption key of the servers, in base64
    #[arg(long, value_name = "key")]
    encrypt: Option<String>,

    /// Time between attempts to join
    #[arg(long, value_name = "duration")]
    retry_interval: Option<String>,

    /// Directory of the client's state
    #[arg(long, value_name = "dir")]
    state_dir: Option<PathBuf>,

    /// Directory of allocations
    #[arg(long, value_name = "dir")]
    alloc_dir: Option<PathBuf>,

    /// Directory of dynamic volumes
    #[arg(long, value_name = "dir")]
    host_volumes_dir: Option<PathBuf>,

    /// Directory of plugins that create dynamic host volumes
    #[arg(long, value_name = "dir")]
    host_volume_plugin_dir: Option<PathBuf>,

    /// Network interface whose addresses are given to tasks
    #[arg(long, value_name = "interface")]
    network_interface: Option<String>,

    /// Address family to prefer when the interface has several addresses
    #[arg(long, value_name = "ipv4|ipv6", value_parser = ["ipv4", "ipv6"])]
    preferred_address_family: Option<String>,

    /// Speed of the interface in Mbit/s; overrides the detected speed
    #[arg(long, value_name = "speed")]
    network_speed: Option<u32>,

    /// Addresses of the servers that the client connects to, separated by commas
    #[arg(long, value_name = "addresses", value_delimiter = ',')]
    servers: Vec<String>,

    /// Class of the node
    #[arg(long, value_name = "class")]
    node_class: Option<String>,

    /// Pool of the node
    #[arg(long, value_name = "pool")]
    node_pool: Option<String>,

    /// Introduction token of a new client: see node intro create. NOMAD_CLIENT_INTRO_TOKEN overrides it
    #[arg(long, value_name = "token")]
    client_intro_token: Option<String>,

    /// Metadata of the node as key=value; may be repeated
    #[arg(long, value_name = "key=value")]
    meta: Vec<String>,

    /// Enable ACLs
    #[arg(long)]
    acl_enabled: bool,

    /// Management token of the authoritative region
    #[arg(long, value_name = "token")]
    acl_replication_token: Option<String>,

    /// Level of the log: trace, debug, info, warn, error or off
    #[arg(long, value_name = "level")]
    log_level: Option<String>,

    /// Write the log as JSON
    #[arg(long)]
    log_json: bool,

    /// Include the source location in each log line
    #[arg(long)]
    log_include_location: bool,

    #[command(flatten)]
    consul: ConsulFlags,
    #[command(flatten)]
    vault: VaultFlags,
    #[command(flatten)]
    ignored_flags: IgnoredFlags,
}

impl AgentArgs {
    /// Returns the flags with what the environment overrides.
    #[must_use]
    pub(crate) fn with_environment(&self, env: &Environment) -> Self {
        let mut args = self.clone();
        if let Some(token) = env.get("NOMAD_CLIENT_INTRO_TOKEN") {
            args.client_intro_token = Some(token.to_owned());
        }
        args
    }

    /// Returns a note for each flag that was given and has no effect.
    pub(crate) fn notes(&self) -> impl Iterator<Item = String> {
        self.ignored_flags.notes()
    }

    /// Returns the temporary data directory, if this is a development agent.
    #[must_use]
    pub(crate) fn dev_dir(&self) -> Option<PathBuf> {
        self.dev.then(|| std::env::temp_dir().join(format!("nomadctl-agent-{}", std::process::id())))
    }

    /// Reads the configuration files, and applies the flags.
    ///
    /// # Errors
    /// A file or a flag is wrong.
    pub(crate) fn configuration(&self) -> Result<AgentConfig, ConfigError> {
        let mut config = self.dev_dir().map_or_else(AgentConfig::default, |dir| AgentConfig::dev(&dir));
        load(&self.config, &mut config)?;
        overlay(&mut config.bind_addr, self.bind.as_ref());
        overlay(&mut config.region, self.region.as_ref());
        overlay(&mut config.datacenter, self.dc.as_ref());
        overlay(&mut config.name, self.node.as_ref());
        overlay(&mut config.log_level, self.log_level.as_ref());
        overlay(&mut config.client.node_class, self.node_class.as_ref());
        overlay(&mut config.client.node_pool, self.node_pool.as_ref());
        overlay(&mut config.client.network_interface, self.network_interface.as_ref());
        config.log_json |= self.log_json;
        config.log.include_location |= self.log_include_location;
        overlay(&mut config.client.preferred_address_family, self.preferred_address_family.as_ref());
        overlay(&mut config.server.encrypt, self.encrypt.as_ref());
        let client = &mut config.client;
        for (dir, given) in [
            (&mut config.plugin_dir, &self.plugin_dir),
            (&mut client.state_dir, &self.state_dir),
            (&mut client.alloc_dir, &self.alloc_dir),
            (&mut client.host_volumes_dir, &self.host_volumes_dir),
            (&mut client.host_volume_plugin_dir, &self.host_volume_plugin_dir),
        ] {
            overlay(dir, given.as_ref());
        }
        overlay(&mut client.network_speed, self.network_speed.as_ref());
        config.acl.enabled |= self.acl_enabled;
        if let Some(token) = &self.acl_replication_token {
            config.acl.replication_token = primitives::Secret::new(token.clone());
        }
        if let Some(text) = &self.retry_interval {
            let wrong =
                |_| ConfigError::Invalid(format!("-retry-interval: {text:?} is not a valid duration"));
            config.server.join.retry_interval = text.parse().map_err(wrong)?;
        }
        if let Some(token) = &self.client_intro_token {
            config.client.introduction = primitives::Secret::new(token.clone());
        }
        self.vault.apply(&mut config.vault);
        self.consul.apply(&mut config.consul);
        config.server.enabled |= self.server;
        config.client.enabled |= self.client;
        overlay(&mut config.data_dir, self.data_dir.as_ref());
        overlay(&mut config.server.bootstrap_expect, self.bootstrap_expect.as_ref());
        let join = &mut config.server.join;
        overlay(&mut join.retry_max, self.retry_max.as_ref());
        for (addresses, given) in
            [(&mut join.start_join, &self.join), (&mut join.retry_join, &self.retry_join)]
        {
            if !given.is_empty() {
                addresses.clone_from(given);
            }
        }
        config.client.servers.extend(self.servers.iter().cloned());
        for meta in &self.meta {
            let (key, value) = meta.split_once('=').unwrap_or((meta, ""));
            config.client.meta.insert(key.to_owned(), value.to_owned());
        }
        Ok(config)
    }
}

#[cfg(test)]
mod tests {
    use clap::{Args, Command, FromArgMatches};

    use super::*;

    #[test]
    fn flags_of_nomads_agent_take_effect_or_are_named() {
        let words =
            ["agent", "--plugin-dir=/plugins", "--vault-address=http://127.0.0.1:8200", "--dev-connect"];
        let matches = AgentArgs::augment_args(Command::new("agent")).try_get_matches_from(words).unwrap();
        let args = AgentArgs::from_arg_matches(&matches).unwrap();
        let config = args.configuration().unwrap();
        assert_eq!(config.plugin_dir, Some(PathBuf::from("/plugins")));
        assert_eq!(config.vault.settings.address, "http://127.0.0.1:8200");
        let notes: Vec<String> = args.notes().collect();
        assert_eq!(notes, ["-dev-connect has no effect: the service mesh is always on with -dev"]);
    }
}
