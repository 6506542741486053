//! Options of a dev cluster.

use std::path::PathBuf;

use agent_config::ConfigError;

/// Regions of a dev cluster.
pub const MAX_REGIONS: usize = 4;
/// Servers or clients of a dev cluster, in all regions together.
pub const MAX_AGENTS: usize = 32;
/// Simulated nodes of a dev cluster.
pub const MAX_SIM_NODES: usize = 20_000;

/// The composition of a dev cluster.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DevOptions {
    /// Regions.
    pub regions: usize,
    /// Servers of each region.
    pub servers: usize,
    /// Clients of each region that run real tasks.
    pub clients: usize,
    /// Simulated nodes of the first region, which run tasks of `mock_driver` only.
    pub sim_nodes: usize,
    /// Port of the first server's HTTP API.
    pub http_port: u16,
    /// Directory that outlives the cluster; a temporary one without.
    pub persist: Option<PathBuf>,
}

impl Default for DevOptions {
    fn default() -> Self {
        Self { regions: 1, servers: 3, clients: 3, sim_nodes: 0, http_port: 4646, persist: None }
    }
}

impl DevOptions {
    /// The names of the regions: `global` for a single one.
    #[must_use]
    pub fn region_names(&self) -> Vec<&'static str> {
        const SEVERAL: [&str; MAX_REGIONS] = ["east", "west", "north", "south"];
        if self.regions == 1 { vec!["global"] } else { SEVERAL.into_iter().take(self.regions).collect() }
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
        if self.sim_nodes > MAX_SIM_NODES {
            return invalid(format!(
                "a dev cluster has at most {MAX_SIM_NODES} simulated nodes, not {}",
                self.sim_nodes
            ));
        }
        Ok(())
    }
}
