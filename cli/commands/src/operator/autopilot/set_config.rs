//! `operator autopilot set-config`.

use frontend::Context;
use frontend::GlobalArgs;
use frontend::{CommandError, CommandResult, Exit};
use serde_json::Value;

/// Change the autopilot configuration
///
/// Settings that you leave out keep their values.
#[derive(clap::Args, Debug)]
pub(crate) struct SetConfigArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Remove dead servers automatically
    #[arg(long, value_name = "true|false")]
    cleanup_dead_servers: Option<bool>,

    /// Maximum time without contact to the leader before a server is unhealthy
    #[arg(long, value_name = "duration")]
    last_contact_threshold: Option<String>,

    /// Maximum number of log entries that a healthy server may lag behind
    #[arg(long, value_name = "entries")]
    max_trailing_logs: Option<u64>,

    /// Minimum number of voters to keep when dead servers are removed
    #[arg(long, value_name = "voters")]
    min_quorum: Option<u64>,

    /// Minimum time that a new server must be healthy before it becomes a voter
    #[arg(long, value_name = "duration")]
    server_stabilization_time: Option<String>,

    /// Accepted for compatibility; has no effect
    #[arg(long, value_name = "true|false")]
    enable_redundancy_zones: Option<bool>,

    /// Accepted for compatibility; has no effect
    #[arg(long, value_name = "true|false")]
    disable_upgrade_migration: Option<bool>,

    /// Accepted for compatibility; has no effect
    #[arg(long, value_name = "true|false")]
    enable_custom_upgrades: Option<bool>,
}

impl SetConfigArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let client = context.client(&self.global)?;
        let response = client.operator().autopilot().await;
        let known =
            response.map_err(|error| CommandError::request("querying Autopilot configuration", &error))?;
        let mut config = known.raw;
        self.change(&mut config);
        // Between reading and writing nobody else may change it unseen.
        let response = client.operator().set_autopilot(config.clone(), known.value.modify_index).await;
        let reply =
            response.map_err(|error| CommandError::request("setting Autopilot configuration", &error))?;
        if !reply.value {
            let text = "Autopilot configuration could not be atomically updated, please try again";
            return Err(CommandError::conflict(text));
        }

        // The answer does not have the new index, and the old one would mislead.
        if let Some(fields) = config.as_object_mut() {
            fields.shift_remove("ModifyIndex");
        }
        context.ui.report("Configuration updated!", &config);
        Ok(Exit::OK)
    }

    fn change(&self, config: &mut Value) {
        let flag = |flag: Option<bool>| flag.map(Value::from);
        let number = |number: Option<u64>| number.map(Value::from);
        let text = |text: &Option<String>| text.clone().map(Value::from);
        for (name, value) in [
            ("CleanupDeadServers", flag(self.cleanup_dead_servers)),
            ("LastContactThreshold", text(&self.last_contact_threshold)),
            ("MaxTrailingLogs", number(self.max_trailing_logs)),
            ("MinQuorum", number(self.min_quorum)),
            ("ServerStabilizationTime", text(&self.server_stabilization_time)),
            ("EnableRedundancyZones", flag(self.enable_redundancy_zones)),
            ("DisableUpgradeMigration", flag(self.disable_upgrade_migration)),
            ("EnableCustomUpgrades", flag(self.enable_custom_upgrades)),
        ] {
            if let Some(value) = value {
                config[name] = value;
            }
        }
    }
}
