//! `config validate`.

use std::path::PathBuf;

use agent_config::{AgentConfig, ConfigError, load};
use frontend::{CommandError, CommandResult, Context, ErrorKind, Exit};
use serde_json::json;

/// Check configuration files of agents
///
/// Files are merged in the order given; the HCL and JSON files of a directory in order of their names. Warnings about
/// settings without effect and about certificates that expire within a month go to stderr.
#[derive(clap::Args, Debug)]
pub(crate) struct ValidateArgs {
    /// Configuration files or folders
    #[arg(value_name = "path", required = true)]
    paths: Vec<PathBuf>,
}

impl ValidateArgs {
    pub(crate) fn run(&self, context: &Context<'_>) -> CommandResult {
        let mut config = AgentConfig::default();
        let mut warnings = Vec::new();
        let mut warn_of =
            |obstacle: &str| warnings.push(format!("{obstacle}, so the agent would not start here"));
        let checked = load(&self.paths, &mut config).and_then(|()| match config.check() {
            // Files are often checked on another host than the one that they are for.
            Err(error @ ConfigError::NoSuchAddress(_)) => {
                warn_of(&error.to_string());
                Ok(())
            }
            checked => checked,
        });
        checked.map_err(|error| CommandError::caused_by(error).of_kind(ErrorKind::Invalid))?;
        for obstacle in config.obstacles() {
            warn_of(&obstacle);
        }
        warnings.extend(config.warnings().iter().chain(&config.notes).cloned());
        let now = std::time::SystemTime::now();
        let expiries = config.expiries();
        let expiring = expiries.iter().filter_map(|expiry| expiry.warning(now.into()));
        warnings.extend(expiring.chain(config.foreign_certificate_warning(now)));

        if !context.ui.is_json() {
            for warning in &warnings {
                context.ui.warn(&format!("WARNING: {warning}"));
            }
        }
        context.ui.report("Configuration is valid!", &json!({ "Valid": true, "Warnings": warnings }));
        Ok(Exit::OK)
    }
}
