//! `-secret` and `-parameter`: what plugins want to know.

use std::collections::BTreeMap;

use api::CsiSecrets;
use frontend::CommandError;

/// Secrets that are passed to the plugin.
#[derive(clap::Args, Clone, Debug, Default)]
pub(super) struct SecretArgs {
    /// Secret for the plugin, as key=value; may be repeated
    #[arg(long, value_name = "key=value")]
    secret: Vec<String>,
}

impl SecretArgs {
    pub(super) fn secrets(&self) -> Result<CsiSecrets, CommandError> {
        pairs(&self.secret)
    }
}

/// Splits pairs of a name and a value.
pub(super) fn pairs(given: &[String]) -> Result<BTreeMap<String, String>, CommandError> {
    let pair = |text: &String| {
        let (name, value) = text.split_once('=').filter(|(name, _)| !name.is_empty()).ok_or_else(|| {
            // What is wrong may be a secret.
            CommandError::usage("Secrets and parameters are given as key=value")
        })?;
        Ok((name.to_owned(), value.to_owned()))
    };
    given.iter().map(pair).collect()
}
