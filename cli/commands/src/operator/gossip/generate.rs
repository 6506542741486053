//! `operator gossip keyring generate`.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use frontend::Context;
use frontend::{CommandError, CommandResult, Exit};
use serde_json::json;

/// Size of a key in bytes.
const KEY_BYTES: usize = 32;

/// Print a new random key for the encrypt setting of servers
#[derive(clap::Args, Debug)]
pub(crate) struct GenerateArgs {}

impl GenerateArgs {
    pub(crate) fn run(&self, context: &Context<'_>) -> CommandResult {
        let mut key = [0; KEY_BYTES];
        aws_lc_rs::rand::fill(&mut key).map_err(|_| CommandError::failed("Error generating a key"))?;
        let key = STANDARD.encode(key);
        context.ui.report(&key, &json!({ "Key": key }));
        Ok(Exit::OK)
    }
}
