//! `config validate`.

use std::path::PathBuf;

use agent_config::{AgentConfig, ConfigError, load};
use frontend::{CommandError, CommandResult, Context, Exit};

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
        let warn_of = |obstacle: &str| {
            context.ui.warn(&format!("WARNING: {obstacle}, so the agent would not start here"))
        };
        let checked = load(&self.paths, &mut config).and_then(|()| match config.check() {
            // Files are often checked on another host than the one that they are for.
            Err(error @ ConfigError::NoSuchAddress(_)) => {
                warn_of(&error.to_string());
                Ok(())
            }
            checked => checked,
        });
        checked.map_err(CommandError::caused_by)?;
        for obstacle in config.obstacles() {
            warn_of(&obstacle);
        }
        for note in config.warnings().iter().chain(&config.notes) {
            context.ui.warn(&format!("WARNING: {note}"));
        }
        let now = std::time::SystemTime::now();
        let expiries = config.expiries();
        let expiring = expiries.iter().filter_map(|expiry| expiry.warning(now.into()));
        for warning in expiring.chain(config.foreign_certificate_warning(now)) {
            context.ui.warn(&format!("WARNING: {warning}"));
        }
        context.ui.print("Configuration is valid!");
        Ok(Exit::OK)
    }
}
