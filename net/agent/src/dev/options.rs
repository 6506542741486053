//! Options of a dev cluster.

use std::path::PathBuf;
use std::sync::Arc;

use agent_config::{AgentConfig, ConfigError};
use client::SimMachine;

/// Regions of a dev cluster.
pub const MAX_REGIONS: usize = 4;
/// Servers or clients of a dev cluster, in all regions together.
pub const MAX_AGENTS: usize = 32;
/// Simulated nodes of a dev cluster.
pub const MAX_SIM_NODES: usize = 20_000;

/// The composition of a dev cluster.
#[derive(Debug, Clone, PartialEq)]
pub struct DevOptions {
    /// Regions.
    pub regions: usize,
    /// Servers of each region.
    pub servers: usize,
    /// Clients of each region that run real tasks.
    pub clients: usize,
    /// Simulated nodes of the first region, which run tasks of `mock_driver` only.
    pub sim_nodes: usize,
    /// The machines of further simulated nodes, from [`load_fleet`](super::load_fleet).
    pub sim_fleet: Vec<Arc<SimMachine>>,
    /// Port of the first server's HTTP API.
    pub http_port: u16,
    /// Directory that outlives the cluster; a temporary one without.
    pub persist: Option<PathBuf>,
    /// The settings that all agents share, from [`load_config`](super::load_config).
    pub config: AgentConfig,
}

impl DevOptions {
    /// The names of the regions: `global` for a single one.
    #[must_use]
    pub fn region_names(&self) -> Vec<&'static str> {
        const SEVERAL: [&str; MAX_REGIONS] = ["east", "west", "north", "south"];
        if self.regions == 1 { vec!["global"] } else { SEVERAL.into_iter().take(self.regions).collect() }
    }

    /// Returns the number of all simulated nodes.
    pub(super) const fn simulated(&self) -> usize {
        self.sim_nodes.saturating_add(self.sim_fleet.len())
    }

    /// Checks the numbers.
    ///
    /// # Errors
    /// There would be no server, or too much of something.
    pub fn check(&self) -> Result<(), ConfigError> {
        let invalid = |text: String| Err(ConfigError::Invalid(text));
        if !(1..=MAX_REGIONS).contains(&self.regions) {
            return invalid(format!("a dev cluster has 1 to {MAX_REGIONS} regions, not {}", self.regions));
        }
        let all = |each: usize| each.saturating_mul(self.regions);
        if !(1..=MAX_AGENTS).contains(&all(self.servers)) {
            return invalid(format!(
                "a dev cluster has 1 to {MAX_AGENTS} servers, not {}",
                all(self.servers)
            ));
        }
        if all(self.clients) > MAX_AGENTS {
            return invalid(format!(
                "a dev cluster has at most {MAX_AGENTS} clients, not {}",
                all(self.clients)
            ));
        }
        if self.simulated() > MAX_SIM_NODES {
            return invalid(format!(
                "a dev cluster has at most {MAX_SIM_NODES} simulated nodes, not {}",
                self.simulated()
            ));
        }
        Ok(())
    }
}
